import { useSignal } from '@preact/signals'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { rowAfterKey } from '../logic/row-keys.ts'
import { scrollToShow, virtualWindow } from '../logic/virtual-window.ts'
import { type TableColumn, TableHead } from './table-head.tsx'

interface VirtualTableProps<Row> {
  readonly label: string
  /** The suffix of the CSS class that sets this table's column widths. */
  readonly kind: string
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string
  readonly columns: readonly TableColumn<Row>[]
  /** The row whose details are shown. */
  readonly selected?: string | undefined
  readonly onOpen?: (row: Row) => void
  readonly rowClass?: (row: Row) => string
}

/** The height of a row in pixels. It must match table.css. */
const rowHeight = 32
const overscan = 8

/**
 * A table of any length that renders only the rows in and near the viewport, and the focused row.
 * The rows form a single tab stop. The arrow keys, Page Up, Page Down, Home and End move between
 * rows, and Enter opens the focused row.
 */
export function VirtualTable<Row>(props: VirtualTableProps<Row>) {
  const { label, kind, rows, keyOf, columns, selected, onOpen, rowClass } = props
  const box = useRef<HTMLDivElement>(null)
  const size = useSignal({ scrollTop: 0, viewportHeight: 600 })
  const active = useSignal<string | undefined>(undefined)
  const takesFocus = useRef(false)

  const found = usePlace(rows, keyOf, active.value ?? selected)
  const activeIndex = found === -1 && rows.length > 0 ? 0 : found
  const pinned = found
  const segments = virtualWindow({ ...size.value, count: rows.length, rowHeight, overscan, pinned })

  useLayoutEffect(() => {
    const element = box.current
    if (element === null) return
    const measure = () => {
      const viewportHeight = Math.max(rowHeight, element.clientHeight - rowHeight)
      size.value = { scrollTop: element.scrollTop, viewportHeight }
    }
    const observer = new ResizeObserver(measure)
    observer.observe(element)
    element.addEventListener('scroll', measure, { passive: true })
    return () => {
      observer.disconnect()
      element.removeEventListener('scroll', measure)
    }
  }, [size])

  useLayoutEffect(() => {
    if (!takesFocus.current) return
    takesFocus.current = false
    box.current?.querySelector<HTMLElement>('tr[tabindex="0"]')?.focus({ preventScroll: true })
  })

  const moveTo = (index: number): void => {
    const bounded = Math.max(0, Math.min(rows.length - 1, index))
    const row = rows[bounded]
    if (row === undefined) return
    takesFocus.current = true
    active.value = keyOf(row)
    const scrollTop = scrollToShow(bounded, { ...size.value, rowHeight })
    box.current?.scrollTo({ top: scrollTop })
  }
  const page = Math.max(1, Math.floor(size.value.viewportHeight / rowHeight) - 1)
  const onKeyDown = (event: KeyboardEvent): void => {
    const row = rows[activeIndex]
    const target = rowAfterKey(event.key, activeIndex, page, rows.length)
    if (target !== undefined) moveTo(target)
    else if ((event.key === 'Enter' || event.key === ' ') && row !== undefined) onOpen?.(row)
    else return
    event.preventDefault()
  }

  return (
    <div class="table-box" ref={box}>
      <table
        // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: its rows are walked with the arrow keys
        role="grid"
        class={`table table-${kind}`}
        aria-label={label}
        aria-rowcount={rows.length + 1}
        aria-colcount={columns.length}
      >
        <TableHead columns={columns} />
        <tbody onKeyDown={onKeyDown}>
          {segments.map((segment) => {
            if (segment.kind === 'gap') {
              const { before, height } = segment
              return <Gap key={`gap ${before}`} height={height} />
            }
            const row = rows[segment.index]
            if (row === undefined) return null
            const key = keyOf(row)
            return (
              <tr
                key={`row ${key}`}
                class={rowClass?.(row)}
                tabindex={segment.index === activeIndex ? 0 : -1}
                aria-rowindex={segment.index + 2}
                aria-selected={onOpen === undefined ? undefined : key === selected}
                onFocus={() => {
                  active.value = key
                }}
                onClick={() => onOpen?.(row)}
              >
                {columns.map(({ id, cell }) => (
                  <td key={id} class={`column-${id}`}>
                    {cell(row)}
                  </td>
                ))}
              </tr>
            )
          })}
        </tbody>
      </table>
    </div>
  )
}

/** Returns the index of the wanted row, or of a former neighbour if that row is gone, or else -1. */
function usePlace<Row>(rows: readonly Row[], keyOf: (row: Row) => string, wanted?: string): number {
  const nearby = useRef<readonly string[]>([])
  for (const key of wanted === undefined ? nearby.current : [wanted, ...nearby.current]) {
    const index = rows.findIndex((row) => keyOf(row) === key)
    if (index === -1) continue
    nearby.current = [index, index + 1, index - 1]
      .filter((each) => each in rows)
      .map((each) => keyOf(rows[each]))
    return index
  }
  return -1
}

/**
 * A spacer for rows that are not rendered. It has one plain cell, because a cell that spans all
 * columns would bring back the columns that are hidden on narrow screens.
 */
function Gap({ height }: { readonly height: number }) {
  return (
    // biome-ignore lint/a11y/noAriaHiddenOnFocusable: it has no tabindex
    <tr class="gap" aria-hidden="true">
      <td style={{ height: `${height}px` }} />
    </tr>
  )
}

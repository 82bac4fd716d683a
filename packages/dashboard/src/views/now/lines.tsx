import { useSignal } from '@preact/signals'
import { useId } from 'preact/hooks'
import { t } from '../../i18n/index.ts'
import { spanText } from '../../i18n/span.ts'
import type { BoardRow } from '../../logic/board.ts'
import type { Band } from '../../logic/past.ts'
import { shortName } from '../../parts/member-name.tsx'
import { past } from '../../state/matrix.ts'
import { begin, end, moment } from '../../state/moment.ts'
import { go } from '../../state/route.ts'
import { isReporting } from './cells.ts'
import { troubleOf } from './lane.tsx'

interface LinesProps {
  readonly row: BoardRow
  readonly columns: readonly BoardRow[]
}

const width = 1_000
const x = (at: number): number =>
  Math.round(((at - begin.value) / (end.value - begin.value)) * width * 10) / 10

/**
 * The row for a group of members. Each member gets a thin timeline, followed by a line of dots.
 * Each dot shows how one observer sees that member.
 */
export function Lines({ row, columns }: LinesProps) {
  const { members, name } = row
  const pointed = useSignal<string | undefined>(undefined)
  const point = (event: MouseEvent): string | undefined => {
    const { currentTarget: box } = event
    if (!(box instanceof HTMLElement)) return undefined
    const { height, top } = box.getBoundingClientRect()
    return members[Math.floor(((event.clientY - top) / height) * members.length)]
  }
  const pointing = {
    onPointerMove: (event: PointerEvent) => {
      pointed.value = point(event)
    },
    onPointerLeave: () => {
      pointed.value = undefined
    },
    onClick: (event: MouseEvent) => {
      const member = point(event)
      if (member !== undefined) go('members', member)
    },
  }
  const at = moment.value ?? end.value
  const lost = members.filter((member) => kindAt(member, at) === 'lost')
  const trouble = lost.length === 0 ? undefined : lostText(row, lost.length)
  return (
    <tr class={`row lines ${trouble === undefined ? '' : 'bad'}`} style={{ '--k': members.length }}>
      <th class="name" scope="row">
        <b>{name}</b>
        <small>
          <span>
            {pointed.value === undefined ? (trouble ?? row.about) : shortName(pointed.value)}
          </span>
        </small>
        <span class="says">{trouble ?? row.about}</span>
      </th>
      <td class="lane">
        <div {...pointing}>
          <Lanes members={members} />
        </div>
        {lost.length > members.length / 2 && <Plate row={row} lost={lost} />}
      </td>
      <td class="cells">
        <div {...pointing}>
          <Points members={members} columns={columns} at={at} />
        </div>
        <span class="hidden">{trouble ?? t('heardByAll')}</span>
      </td>
    </tr>
  )
}

function kindAt(member: string, at: number): Band['kind'] | undefined {
  return past.value?.bands(member, at, at + 1)[0]?.kind
}

function lostText({ members }: BoardRow, count: number): string {
  return t(count === members.length ? 'allLost' : 'someLost', { count, total: members.length })
}

/** The label that is drawn over a group's timelines when most of its members have failed. */
function Plate({ row, lost }: { readonly row: BoardRow; readonly lost: readonly string[] }) {
  const from = Math.min(
    ...lost.map((name) => past.value?.bands(name, 0, end.value).at(-1)?.from ?? end.value),
  )
  // If the failure is so recent that its bar is too narrow for the label, align the label with the
  // right edge.
  const part = x(Math.max(from, begin.value)) / 10
  const isNarrow = part > 55
  return (
    <span
      class={isNarrow ? 'plate end' : 'plate'}
      style={isNarrow ? {} : { left: `calc(${part}% + 12px)` }}
    >
      {troubleOf(row) ?? t('bandLost')}, {spanText(end.value - from)}
    </span>
  )
}

function Lanes({ members }: { readonly members: readonly string[] }) {
  const calm: string[] = []
  const marks = members.flatMap((name, index) =>
    (past.value?.bands(name, begin.value, end.value) ?? []).flatMap(({ from, kind, to }) => {
      if (kind === 'heard') calm.push(`M${x(from)} ${index + 0.5}H${x(to)}`)
      return kind === 'lost' || kind === 'doubted' ? [{ from, index, kind, to }] : []
    }),
  )
  return (
    <svg viewBox={`0 0 ${width} ${members.length}`} preserveAspectRatio="none" aria-hidden="true">
      <path d={calm.join('')} />
      {marks.map(({ from, index, kind, to }) => (
        <rect
          key={`${index} ${from}`}
          class={kind}
          x={x(from)}
          y={index + 0.08}
          width={Math.max(3, x(to) - x(from))}
          height={0.84}
        />
      ))}
    </svg>
  )
}

interface PointsProps extends Omit<LinesProps, 'row'> {
  readonly members: readonly string[]
  readonly at: number
}

/**
 * Draws a grid of which members can reach which, with a column for each member. A member that does
 * not report has an empty column.
 */
function Points({ members, columns, at }: PointsProps) {
  const witnesses = columns.flatMap((column) => column.members)
  const reporting = witnesses.map(isReporting)
  const marks = members.flatMap((member, index) => {
    const seen = witnesses.map((witness, column) =>
      reporting[column] && witness !== member ? past.value?.seen(witness, member, at) : undefined,
    )
    const isLost = kindAt(member, at) === 'lost'
    return runs(seen.map((state) => (state === 'failed' && !isLost ? 'one' : state))).map(
      (run) => ({ ...run, index }),
    )
  })
  const heard = runs(reporting.map((is) => (is ? 'heard' : undefined)))
  const id = useId()
  return (
    <svg
      viewBox={`0 0 ${witnesses.length} ${members.length}`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      <pattern id={id} width="1" height="1" patternUnits="userSpaceOnUse">
        <circle cx="0.5" cy="0.5" r="0.17" />
      </pattern>
      {heard.map(({ from, to }) => {
        const place = { x: from, width: to - from, height: members.length }
        return (
          <g key={from}>
            <rect class="heard" {...place} />
            <rect fill={`url(#${id})`} {...place} />
          </g>
        )
      })}
      {marks.map(({ from, index, state, to }) => (
        <rect
          key={`${index} ${from}`}
          class={state}
          x={from}
          y={index + 0.08}
          width={to - from}
          height={0.84}
        />
      ))}
    </svg>
  )
}

const marked = new Set(['suspect', 'failed', 'one', 'heard'])

interface Run {
  readonly state: string
  readonly from: number
  readonly to: number
}

/**
 * Merges adjacent cells with the same state into one run. Cells that need no mark, such as alive
 * members, are left out.
 */
function runs(states: readonly (string | undefined)[]): Run[] {
  const found: Run[] = []
  for (const [index, state] of states.entries()) {
    const last = found.at(-1)
    if (state === undefined || !marked.has(state)) continue
    if (last?.to === index && last.state === state)
      found[found.length - 1] = { ...last, to: index + 1 }
    else found.push({ state, from: index, to: index + 1 })
  }
  return found
}

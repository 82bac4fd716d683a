import { shortNames } from '@hearsay/input/short-names'
import { type Hue, type Paint, plain } from './color.ts'
import { fit, pad, printable, textWidth, wrapped } from './printable.ts'

export type Cell = string | { readonly text: string; readonly hue: Hue }

export interface TableOptions {
  readonly paint?: Paint
  /**
   * The maximum width of the table, unlimited by default. The widest columns are narrowed first. If
   * that would make them unreadable, columns are dropped from the right.
   */
  readonly width?: number
  /** Whether text in the last column wraps onto further lines instead of being cut off. */
  readonly wraps?: boolean
}

const gap = 2
/** The minimum width at which a truncated column is still readable. */
const readable = 8
const more = ' …'
/**
 * The headings of the columns that hold names. Names such as those of pods often differ only near
 * their end, so these columns are shortened with `shortNames` instead of being cut off.
 */
const nameHeadings = ['NAME', 'MEMBER', 'HOLDER', 'FROM', 'RUNS AT']

/** Renders a table with a heading row and aligned columns, no wider than `options.width`. */
export function tableLines(
  titles: readonly string[],
  rows: readonly (readonly Cell[])[],
  options: TableOptions = {},
): string[] {
  const { paint = plain, width = Number.POSITIVE_INFINITY, wraps = false } = options
  const headings = titles.map(printable)
  const texts = rows.map((row) => headings.map((_, column) => cellText(row[column] ?? '')))
  const widths = headings.map((heading, column) =>
    Math.max(textWidth(heading), ...texts.map((row) => textWidth(row[column] ?? ''))),
  )
  const shown = headings.slice(0, countFitting(widths, width))
  widths.length = shown.length
  const isCut = shown.length < headings.length
  shrink(widths, isCut ? width - more.length : width)
  for (const [column, heading] of shown.entries()) {
    if (nameHeadings.includes(heading)) shortenNames(texts, column, widths[column] ?? 0)
  }
  const last = shown.length - 1
  const place = (text: string, column: number) => {
    const fitted = fit(text, widths[column] ?? 0)
    return column === last ? fitted : pad(fitted, (widths[column] ?? 0) + gap)
  }
  const lines = [paint('dim', `${shown.map(place).join('').trimEnd()}${isCut ? more : ''}`)]
  rows.forEach((row, index) => {
    const tail = texts[index]?.[last] ?? ''
    const [first = '', ...others] = wraps ? wrapped(tail, widths[last] ?? 0) : [tail]
    const cells = shown.map((_, column) => {
      const cell = row[column] ?? ''
      const text = place(column === last ? first : (texts[index]?.[column] ?? ''), column)
      return typeof cell === 'string' ? text : paint(cell.hue, text)
    })
    lines.push(cells.join('').trimEnd())
    const before = shown.map((_, column) => (column === last ? '' : place('', column))).join('')
    for (const text of others) lines.push(`${before}${place(text, last)}`)
  })
  return lines
}

function shortenNames(rows: readonly string[][], column: number, width: number): void {
  const names = rows.map((row) => row[column] ?? '')
  if (names.every((name) => textWidth(name) <= width)) return
  const short = shortNames(names, width)
  for (const row of rows) row[column] = short.get(row[column] ?? '') ?? ''
}

function cellText(cell: Cell): string {
  return printable(typeof cell === 'string' ? cell : cell.text)
}

/**
 * Returns how many columns, counted from the left, fit into `total` at a readable width. The result
 * is at least 1.
 */
function countFitting(widths: readonly number[], total: number): number {
  const needs = widths.map((width) => Math.min(width, readable) + gap)
  const sum = (count: number) => needs.slice(0, count).reduce((all, each) => all + each, -gap)
  if (sum(widths.length) <= total) return widths.length
  let count = widths.length - 1
  while (count > 1 && sum(count) + more.length > total) count--
  return Math.max(1, count)
}

/**
 * Narrows the widest column by one character at a time, until the table fits or no column can be
 * narrowed further.
 */
function shrink(widths: number[], total: number): void {
  if (Number.isFinite(total))
    widths.forEach((width, at) => {
      widths[at] = Math.min(width, total)
    })
  const taken = () => widths.reduce((sum, width) => sum + width, 0) + gap * (widths.length - 1)
  while (taken() > total) {
    const widest = Math.max(...widths)
    if (widest <= 1) return
    widths[widths.lastIndexOf(widest)] = widest - 1
  }
}

import { type ColorChoice, choosePaint, type Paint } from './color.ts'
import { jsonText, printable } from './printable.ts'
import { type Sink, type Surroundings, sizeOf } from './streams.ts'
import { type Cell, type TableOptions, tableLines } from './table.ts'

export const formats = ['table', 'json', 'ndjson'] as const
export type Format = (typeof formats)[number]

export class Output {
  readonly format: Format
  readonly isTerminal: boolean
  readonly paint: Paint
  readonly narrationPaint: Paint
  private readonly stdout: Sink
  private readonly stderr: Sink

  /** @param given without a format: a table on a terminal, else json, or ndjson for a stream */
  constructor(
    surroundings: Surroundings,
    given: { readonly output: Format | undefined; readonly color: ColorChoice },
    kind: 'answer' | 'stream',
  ) {
    const { stdout, stderr, environment } = surroundings
    this.stdout = stdout
    this.stderr = stderr
    const isTerminal = stdout.isTTY === true
    this.isTerminal = isTerminal
    const piped: Format = kind === 'stream' ? 'ndjson' : 'json'
    this.format = given.output ?? (isTerminal ? 'table' : piped)
    this.paint = choosePaint(given.color, isTerminal, environment)
    this.narrationPaint = choosePaint(given.color, stderr.isTTY === true, environment)
  }

  line(text: string): void {
    this.stdout.write(`${text}\n`)
  }

  bytes(bytes: Uint8Array): void {
    this.stdout.write(bytes)
  }

  lines(texts: readonly string[]): void {
    for (const text of texts) this.line(text)
  }

  /** One answer, or one object of a stream, as JSON on a line of its own. */
  json(value: unknown): void {
    this.line(jsonText(value))
  }

  /** JSON, but text without quotes. On a terminal, control characters are shown as escapes. */
  data(value: unknown): void {
    if (typeof value !== 'string') this.json(value)
    else this.line(this.isTerminal ? value.split('\n').map(printable).join('\n') : value)
  }

  /** Writes one line to stderr, with control characters as escapes. */
  narrate(text: string): void {
    this.narratePainted(printable(text))
  }

  /** For a line with colours, whose names the caller has made printable. */
  narratePainted(text: string): void {
    this.stderr.write(`${text}\n`)
  }

  table(
    headings: readonly string[],
    rows: readonly (readonly Cell[])[],
    more: Pick<TableOptions, 'wraps'> = {},
  ): void {
    const width = this.stdout.isTTY === true ? sizeOf(this.stdout).columns : undefined
    const options = { ...more, paint: this.paint, ...(width !== undefined && { width }) }
    this.lines(tableLines(headings, rows, options))
  }

  /** A list in each of the formats: a table, one JSON array, or an object a line. */
  list<Item>(
    items: readonly Item[],
    headings: readonly string[],
    cells: (item: Item) => readonly Cell[],
    more: Pick<TableOptions, 'wraps'> = {},
  ): void {
    if (this.format === 'json') this.line(jsonText(items, 2))
    else if (this.format === 'ndjson') for (const item of items) this.json(item)
    else this.table(headings, items.map(cells), more)
  }

  answer(value: object, lines: readonly string[]): void {
    if (this.format === 'json') this.line(jsonText(value, 2))
    else if (this.format === 'ndjson') this.json(value)
    else this.lines(lines)
  }
}

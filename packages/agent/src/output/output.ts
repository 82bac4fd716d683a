import { type ColorChoice, choosePaint, type Paint } from './color.ts'
import { jsonText, printable } from './printable.ts'
import { type ProcessIo, type Sink, sizeOf } from './streams.ts'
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

  /**
   * @param given the values of `--output` and `--color`. The default format is a table on a
   * terminal. Otherwise it is JSON, or NDJSON for a streaming command.
   */
  constructor(
    io: ProcessIo,
    given: { readonly output: Format | undefined; readonly color: ColorChoice },
    kind: 'answer' | 'stream',
  ) {
    const { stdout, stderr, environment } = io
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

  /** Prints a value as one line of JSON. */
  json(value: unknown): void {
    this.line(jsonText(value))
  }

  /**
   * Prints a string without quotes, and any other value as JSON. On a terminal, control characters
   * are escaped.
   */
  data(value: unknown): void {
    if (typeof value !== 'string') this.json(value)
    else this.line(this.isTerminal ? value.split('\n').map(printable).join('\n') : value)
  }

  /** Writes one line to stderr, with control characters escaped. */
  narrate(text: string): void {
    this.narratePainted(printable(text))
  }

  /**
   * Writes one line to stderr without escaping, so that it can contain colours. The caller must
   * escape any untrusted text in it.
   */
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

  /** Prints a list in the selected format: a table, a JSON array, or one JSON object per line. */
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

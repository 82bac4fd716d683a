import { stripVTControlCharacters } from 'node:util'
import { textWidth } from './printable.ts'
import { type Sink, sizeOf } from './streams.ts'

const control = '\u001b['
/**
 * Starts a synchronized update: the terminal shows all output up to `endSynchronizedUpdate` in
 * one step. Terminals without this feature ignore the sequence.
 */
const beginSynchronizedUpdate = `${control}?2026h`
const endSynchronizedUpdate = `${control}?2026l`
const hideCursor = `${control}?25l`
const showCursor = `${control}?25h`
const clearLineEnd = `${control}K`
const clearBelow = `${control}J`
const clearAll = `${control}2J${control}H`

/**
 * Redraws a block of lines in place on a terminal. It moves the cursor up and overwrites the
 * previous frame in a single write, which avoids flicker. Earlier output stays above the block.
 */
export class Screen {
  private readonly sink: Sink
  private drawn = 0
  private wasResized = false
  private readonly onResize = () => {
    this.wasResized = true
  }

  constructor(sink: Sink) {
    this.sink = sink
    sink.on('resize', this.onResize)
    sink.write(hideCursor)
  }

  get size(): { readonly columns: number; readonly rows: number } {
    const { columns = 80, rows = 24 } = sizeOf(this.sink)
    return { columns, rows }
  }

  draw(lines: readonly string[]): void {
    // After a resize, clear the whole screen, because lines may have wrapped and the previous
    // frame's height is unknown.
    const back = this.wasResized ? clearAll : this.drawn > 0 ? `\r${control}${this.drawn}A` : '\r'
    const { columns, rows } = this.size
    // The cursor cannot return to a row that has scrolled away. It needs the last row itself.
    const shown = linesWithin(lines, columns, rows - 1)
    const body = shown.map((line) => `${line}${lineEnd(line, columns)}`).join('')
    this.sink.write(`${beginSynchronizedUpdate}${back}${body}${clearBelow}${endSynchronizedUpdate}`)
    this.drawn = heightOf(shown, columns)
    this.wasResized = false
  }

  close(): void {
    this.sink.off('resize', this.onResize)
    this.sink.write(showCursor)
  }
}

/** Returns how many rows the lines take on a terminal, which wraps the long ones. */
export function heightOf(lines: readonly string[], columns: number): number {
  return lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(widthOf(line) / columns)), 0)
}

/** Returns as many of the first lines as fit into the rows. */
export function linesWithin(lines: readonly string[], columns: number, rows: number): string[] {
  let height = 0
  return lines.filter((line) => {
    height += heightOf([line], columns)
    return height <= rows
  })
}

/** In a full row, the cursor stays on the last character, and clearing would erase that character. */
function lineEnd(line: string, columns: number): string {
  const width = widthOf(line)
  return width > 0 && width % columns === 0 ? '\n' : `${clearLineEnd}\n`
}

function widthOf(line: string): number {
  return textWidth(stripVTControlCharacters(line))
}

import { type Sink, sizeOf } from './streams.ts'

const control = '\u001b['
/**
 * Starts a synchronized update: the terminal shows all output up to `endSynchronizedUpdate` in one step.
 * Terminals without this feature ignore the sequence.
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
    const body = lines.map((line) => `${line}${clearLineEnd}\n`).join('')
    this.sink.write(`${beginSynchronizedUpdate}${back}${body}${clearBelow}${endSynchronizedUpdate}`)
    this.drawn = lines.length
    this.wasResized = false
  }

  close(): void {
    this.sink.off('resize', this.onResize)
    this.sink.write(showCursor)
  }
}

import { fit } from './printable.ts'
import { type ProcessIo, type Sink, sizeOf } from './streams.ts'

const quietMs = 300
const redrawMs = 200
const clearLine = '\r\u001b[K'

/**
 * A status line that is redrawn in place on a terminal. It prints nothing if the output is not a
 * terminal.
 */
export class ProgressLine {
  private readonly sink: Sink
  private drawnAt = Number.NEGATIVE_INFINITY

  constructor(sink: Sink) {
    this.sink = sink
  }

  /** Redraws the line, at most five times a second. Calls in between are ignored. */
  show(text: string): void {
    const now = performance.now()
    if (this.sink.isTTY !== true || now - this.drawnAt < redrawMs) return
    this.drawnAt = now
    this.sink.write(`${clearLine}${fit(text, (sizeOf(this.sink).columns ?? 80) - 1)}`)
  }

  clear(): void {
    if (this.drawnAt > 0) this.sink.write(clearLine)
    this.drawnAt = Number.NEGATIVE_INFINITY
  }
}

export interface Progress {
  /**
   * Sets the progress text. For frequent updates, pass a function, which is called only when the
   * line is drawn.
   */
  update(text: string | (() => string)): void
}

/**
 * Shows a progress line on stderr while `run` is pending, and clears it afterwards. Nothing is
 * shown if `run` finishes quickly, or if stderr is not a terminal that can redraw a line.
 */
export async function withProgress<Result>(
  { stderr, environment }: Pick<ProcessIo, 'stderr' | 'environment'>,
  text: string,
  run: (progress: Progress) => Promise<Result>,
): Promise<Result> {
  const line = new ProgressLine(stderr)
  const startedAt = performance.now()
  let current: string | (() => string) = text
  const draw = () => {
    const forMs = performance.now() - startedAt
    if (forMs < quietMs) return
    line.show(
      `${typeof current === 'string' ? current : current()} … ${Math.floor(forMs / 1_000)} s`,
    )
  }
  const timer = environment['TERM'] === 'dumb' ? undefined : setInterval(draw, redrawMs)
  const update = (next: typeof current) => {
    current = next
  }
  return await run({ update }).finally(() => {
    clearInterval(timer)
    line.clear()
  })
}

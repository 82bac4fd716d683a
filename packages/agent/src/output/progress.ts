import { fit } from './printable.ts'
import { type Sink, type Surroundings, sizeOf } from './streams.ts'

const quietMs = 300
const redrawMs = 200
const clearLine = '\r\u001b[K'

/** One line on a terminal that is written over again and again; elsewhere nothing. */
export class ProgressLine {
  private readonly sink: Sink
  private drawnAt = Number.NEGATIVE_INFINITY

  constructor(sink: Sink) {
    this.sink = sink
  }

  /** Not for every call: five times a second is enough. */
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
  /** A function is called only when the line is drawn, which suits frequent updates. */
  update(text: string | (() => string)): void
}

/**
 * Shows on stderr that something takes its time, and takes the line away when it is over. Only on
 * a terminal that can go back in a line; nothing is shown for what is over at once.
 */
export async function withProgress<Result>(
  { stderr, environment }: Pick<Surroundings, 'stderr' | 'environment'>,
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

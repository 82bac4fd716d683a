import { detached } from '@hearsay/memberlist/internal'
import { Condition } from '../common/timing.ts'
import type { Clock } from '../runtime/runtime.ts'
import {
  type Chunk,
  type End,
  LARGE_CHUNK_BYTES,
  memoryOf,
  PAGE_BYTES,
  type Page,
  POLL_MS,
  type Pull,
  type StreamId,
  sizeOf,
  streamLimits,
} from './protocol.ts'

const PAGE_CHUNKS = 2_000
/** The memory that a stream without any chunks uses. */
export const LOG_BYTES = 2_048

/** The chunks of one stream, and how it ended. */
export class StreamLog implements StreamId {
  readonly key: string
  readonly generation: string
  readonly keepMs: number
  readonly chunks: Chunk[] = []
  /**
   * The encoded size of the chunks, plus a fixed overhead for each. It decides whether the stream
   * counts as small. The memory limits use `memoryBytes` instead.
   */
  bytes = 0
  memoryBytes = LOG_BYTES
  end: End | undefined
  expiresAt = Number.POSITIVE_INFINITY
  /**
   * True once another process has taken over a copy of the stream. This log still serves its
   * readers afterwards.
   */
  isHandedOver = false
  private readonly grown: Condition
  private readonly controller = new AbortController()

  constructor(clock: Clock, { key, generation }: StreamId, keepMs: number) {
    this.key = key
    this.generation = generation
    this.keepMs = keepMs
    this.grown = new Condition(clock)
  }

  /** Aborts when the producer should stop. */
  get signal(): AbortSignal {
    return this.controller.signal
  }

  append(chunk: Chunk): void {
    this.chunks.push(chunk)
    this.bytes += sizeOf(chunk) + streamLimits.chunkOverheadBytes
    this.memoryBytes += memoryOf(chunk)
    this.grown.notify()
  }

  finish(end: End): void {
    this.end = end
    this.grown.notify()
    if (end !== 'done') detached(() => this.controller.abort())
  }

  /**
   * Returns the requested page. If the stream is still running and has no new chunks, it first
   * waits up to `POLL_MS` for one.
   */
  page(pull: Pull): Page | Promise<Page> {
    const hasNews = (): boolean => pull.from < this.chunks.length || this.end !== undefined
    return hasNews()
      ? this.cut(pull)
      : this.grown.until(hasNews, POLL_MS).then(() => this.cut(pull))
  }

  private cut({ from, maxBytes = PAGE_BYTES }: Pull): Page {
    const { chunks } = this
    const pageBytes = maxBytes > 0 ? Math.min(maxBytes, PAGE_BYTES) : PAGE_BYTES
    const last = Math.min(chunks.length, from + PAGE_CHUNKS)
    let to = from
    for (let bytes = 0; to < last && bytes < pageBytes; to++) {
      const size = sizeOf(chunks[to])
      // Send a large chunk alone, because the reply could otherwise become too large. Even the
      // stream's end waits for the next page, since it may contain an error with a stack trace.
      if (size > LARGE_CHUNK_BYTES && to === from) return { chunks: [chunks[to]] }
      if (size > LARGE_CHUNK_BYTES) break
      bytes += size
    }
    const isCurrent = to >= chunks.length
    return { chunks: chunks.slice(from, to), end: isCurrent ? this.end : undefined, isCurrent }
  }
}

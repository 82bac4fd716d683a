import { detached } from '@hearsay/memberlist/internal'
import { Condition } from '../common/timing.ts'
import type { Clock } from '../runtime/runtime.ts'
import { type Chunk, type End, type Page, POLL_MS, type StreamId, sizeOf } from './protocol.ts'

const PAGE_BYTES = 256 * 1024
const PAGE_CHUNKS = 2_000

/** The chunks of one stream, and how it ended. */
export class StreamLog implements StreamId {
  readonly key: string
  readonly generation: string
  readonly keepMs: number
  readonly chunks: Chunk[] = []
  bytes = 0
  end: End | undefined
  expiresAt = Number.POSITIVE_INFINITY
  /** A successor has a copy. This one serves its readers until the process ends. */
  isHandedOver = false
  private readonly grown: Condition
  private readonly controller = new AbortController()

  constructor(clock: Clock, { key, generation }: StreamId, keepMs: number) {
    this.key = key
    this.generation = generation
    this.keepMs = keepMs
    this.grown = new Condition(clock)
  }

  /** Tells the producer to stop. */
  get signal(): AbortSignal {
    return this.controller.signal
  }

  append(chunk: Chunk, bytes: number): void {
    this.chunks.push(chunk)
    this.bytes += bytes
    this.grown.notify()
  }

  finish(end: End): void {
    this.end = end
    this.grown.notify()
    if (end !== 'done') detached(() => this.controller.abort())
  }

  /** Waits a while if there is nothing new. */
  async page(from: number): Promise<Page> {
    const { chunks } = this
    await this.grown.until(() => from < chunks.length || this.end !== undefined, POLL_MS)
    const last = Math.min(chunks.length, from + PAGE_CHUNKS)
    let to = from
    for (let bytes = 0; to < last && bytes < PAGE_BYTES; to++) bytes += sizeOf(chunks[to])
    return { chunks: chunks.slice(from, to), end: to >= chunks.length ? this.end : undefined }
  }
}

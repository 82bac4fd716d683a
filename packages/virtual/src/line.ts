export interface LineOptions {
  readonly kbitPerSecond: number
  /** How much data busy connections keep in the router's queue, as a delay. Default: 100. */
  readonly queueMs?: number
  /** How many bytes the kernel accepts for each connection before writes wait. Default: 256 KiB. */
  readonly sendBufferBytes?: number
  /**
   * The reader gets a long write in pieces of this size. Default: one TCP segment. TLS holds bytes
   * back until a record of 16 KiB is complete.
   */
  readonly recordBytes?: number
}

const SEGMENT_BYTES = 1_448

/** One direction of a bottleneck. All traffic on it shares one rate and one queue. */
export class Line {
  readonly sendBufferBytes: number
  readonly recordBytes: number
  /** The connections that have bytes in the queue. */
  readonly flows = new Set<{ readonly bytes: number }>()
  /** The rate, which a test may change at any time. */
  kbitPerSecond: number
  carriedBytes = 0
  private readonly queueMs: number
  private freeAt = 0

  constructor(options: LineOptions) {
    this.kbitPerSecond = options.kbitPerSecond
    this.queueMs = options.queueMs ?? 100
    this.sendBufferBytes = options.sendBufferBytes ?? 256 * 1_024
    this.recordBytes = options.recordBytes ?? SEGMENT_BYTES
  }

  /** Whether some connection has more than one segment left to send. */
  get hasBacklog(): boolean {
    return [...this.flows].some(({ bytes }) => bytes > SEGMENT_BYTES)
  }

  /** How much a connection queues at once. On a fast line, several segments share one event. */
  get burstBytes(): number {
    return Math.max(SEGMENT_BYTES, Math.floor(this.bytesPerMs))
  }

  /** Each connection's part of the queue, on which TCP's congestion control settles. */
  get shareBytes(): number {
    return (this.queueMs * this.bytesPerMs) / Math.max(1, this.flows.size)
  }

  /** Queues the bytes, and returns the time in ms until the last of them has crossed. */
  carry(now: number, bytes: number): number {
    this.carriedBytes += bytes
    this.freeAt = Math.max(now, this.freeAt) + bytes / this.bytesPerMs
    return this.freeAt - now
  }

  private get bytesPerMs(): number {
    return this.kbitPerSecond / 8
  }
}

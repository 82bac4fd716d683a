import type { Pipe } from './lanes.ts'
import type { LinkLimits } from './limits.ts'

/**
 * Notices that the bytes of an incomplete frame keep arriving. A frame can take many seconds if the
 * line has suddenly become slow.
 *
 * The pipe is polled, because TLS reports nothing until a whole record has arrived.
 */
export class Arrivals {
  /** Whether a frame has arrived since the last poll. */
  hasFrame = true
  private polledBytes = 0
  /** The pipe's count and the time at the first poll after the latest frame. */
  private start = { bytes: 0, at: 0 }
  private readonly pipe: Pipe
  private readonly limits: LinkLimits

  constructor(pipe: Pipe, limits: LinkLimits) {
    this.pipe = pipe
    this.limits = limits
  }

  /** Returns whether more of the same frame has arrived since the last poll. */
  poll(now: number): boolean {
    const bytes = this.pipe.arrivedBytes ?? 0
    if (this.hasFrame || bytes === this.start.bytes) this.start = { bytes, at: now }
    const hasGrown = !this.hasFrame && bytes > this.polledBytes
    this.hasFrame = false
    this.polledBytes = bytes
    return hasGrown && !isTrickle(bytes - this.start.bytes, now - this.start.at, this.limits)
  }
}

/** Whether a frame arrives so slowly that we no longer keep memory for it. */
export function isTrickle(bytes: number, elapsedMs: number, limits: LinkLimits): boolean {
  return 8 * bytes < (elapsedMs - limits.trickleAfterMs) * limits.trickleKbitPerSecond
}

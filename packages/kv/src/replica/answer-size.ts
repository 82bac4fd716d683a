import { kvLimits } from '../limits.ts'

/** An answer that is delivered sooner has lost no time to distance. */
const NEAR_MS = 40
/** Answers grow while they are delivered within this time, and shrink if they take twice as long. */
const TARGET_MS = 750
const MAX_BYTES = 8 * kvLimits.messageBytes

/**
 * Chooses the size of our answers to one peer. The peer asks again only when it has an answer, so
 * the line is idle for a round trip each time. Larger answers make up for that on a fast line to a
 * distant peer. Elsewhere they would only hold memory, and block the peer's event loop.
 */
export class AnswerSize {
  bytes: number = kvLimits.messageBytes
  private filledAt: number | undefined

  /** Records that the current answer has no room for all the requested writes. */
  filled(now: number): void {
    this.filledAt = now
  }

  finished(now: number): void {
    if (this.filledAt === undefined) return
    const tookMs = now - this.filledAt
    this.filledAt = undefined
    if (tookMs < NEAR_MS || tookMs > 2 * TARGET_MS) {
      this.bytes = Math.max(this.bytes / 2, kvLimits.messageBytes)
    } else if (tookMs < TARGET_MS) this.bytes = Math.min(2 * this.bytes, MAX_BYTES)
  }
}

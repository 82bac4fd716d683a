import { kvLimits } from '../limits.ts'

/** A peer that has ever got an answer this quickly is nearby, so it is late only when it is busy. */
const NEAR_MS = 40
/** The answers in flight may hold as much as the line delivers in this time. */
const TARGET_MS = 2_000
const MAX_BYTES = 16 * kvLimits.messageBytes
/** Fetched values travel in up to this many messages. With fewer, the line is idle between them. */
const MAX_SHARES = 4

/** An answer in flight, as far as it measures the line. */
export interface TimedAnswer {
  readonly bytes: number
  readonly startedAt: number
  /** The value of `AnswerSize.finishedBytes` when the answer started. */
  readonly finishedBefore: number
}

/**
 * Limits the total size of our answers in flight to one peer. The peer asks again only when it has
 * an answer, so a fast line to a distant peer needs several round trips' worth of data to stay busy.
 * Elsewhere that data would only hold memory.
 */
export class AnswerSize {
  bytes: number = kvLimits.messageBytes
  finishedBytes = 0
  private isNear = false

  /** The size of one message of fetched values. */
  get shareBytes(): number {
    return this.bytes / Math.min(Math.floor(this.bytes / kvLimits.messageBytes), MAX_SHARES)
  }

  finished(now: number, answer: TimedAnswer, isDelivered: boolean): void {
    const { bytes, startedAt, finishedBefore } = answer
    // A send can fail at once, however distant or slow the line is.
    const tookMs = isDelivered ? now - startedAt : Number.POSITIVE_INFINITY
    this.finishedBytes += bytes
    this.isNear ||= tookMs < NEAR_MS
    // The delivery of a short answer measures the distance, and not the rate.
    if (bytes < kvLimits.messageBytes / 2) return
    const bytesPerMs = this.isNear ? 0 : (this.finishedBytes - finishedBefore) / tookMs
    this.bytes = Math.min(Math.max(bytesPerMs * TARGET_MS, kvLimits.messageBytes), MAX_BYTES)
  }
}

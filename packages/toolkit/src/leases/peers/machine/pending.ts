import { Tally } from './tally.ts'

const FIRST_RETRY_MS = 300
const LONGEST_RETRY_MS = 1_000

/** Tracks the votes and the retry timer of a request, which is repeated until it has a quorum. */
export class Pending {
  readonly calledAt: number
  tally = new Tally()
  /** Whether the request has been sent before. */
  isRetry = false
  sentAt = Number.NEGATIVE_INFINITY
  private dueAt = Number.NEGATIVE_INFINITY

  constructor(now: number) {
    this.calledAt = now
  }

  isDue(now: number): boolean {
    return now >= this.dueAt
  }

  sent(now: number): void {
    this.isRetry = true
    this.sentAt = now
    this.dueAt = now + Math.min(LONGEST_RETRY_MS, Math.max(FIRST_RETRY_MS, now - this.calledAt))
  }
}

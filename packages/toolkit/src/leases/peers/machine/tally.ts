/** Counts the votes for one thing. A vote for something else starts the count anew. */
export class Tally {
  private subject: unknown
  /** The stamp that each voter has confirmed. */
  private readonly stamps = new Map<number, number>()

  /** Returns the latest stamp that a quorum has confirmed, if there is one. */
  add(subject: unknown, voters: readonly number[], quorum: number, stamp = 0): number | undefined {
    const { stamps } = this
    if (subject !== this.subject) stamps.clear()
    this.subject = subject
    for (const voter of voters) stamps.set(voter, Math.max(stamp, stamps.get(voter) ?? stamp))
    return [...stamps.values()].sort((one, other) => other - one)[Math.max(1, quorum) - 1]
  }
}

const FIRST_RETRY_MS = 300
const LONGEST_RETRY_MS = 1_000

/** A request that is repeated until it has its votes. */
export class Pending {
  readonly calledAt: number
  tally = new Tally()
  /** Whether it has been sent before. */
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

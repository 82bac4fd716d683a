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

  stampOf(voter: number): number {
    return this.stamps.get(voter) ?? Number.NEGATIVE_INFINITY
  }
}

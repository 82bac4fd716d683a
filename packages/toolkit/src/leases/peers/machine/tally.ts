/**
 * Counts the acceptors' votes for one subject, such as a holder or a token. A vote for a different
 * subject restarts the count.
 */
export class Tally {
  private subject: unknown
  /** The latest request time (stamp) that each voter has confirmed. */
  private readonly stamps = new Map<number, number>()

  /**
   * Records votes. Returns the latest stamp that a quorum has confirmed, or undefined if there is
   * no quorum yet.
   */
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

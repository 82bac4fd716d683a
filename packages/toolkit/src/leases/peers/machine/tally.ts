/**
 * Counts the acceptors' votes for one subject, such as a claim's holder or a lease's token. Each
 * acceptor counts once. A vote for a different subject restarts the count.
 */
export class Tally {
  private subject: unknown
  /** For each voter, the send time (stamp) of the latest request that the voter has confirmed. */
  private readonly stamps = new Map<number, number>()

  /**
   * Records the votes for a request that was sent at the time `stamp`. Returns the latest send time
   * that has a quorum, or undefined if there are too few voters yet. A vote also counts for earlier
   * send times. For example, if three voters have confirmed the times 10, 20 and 30, a quorum of
   * two gives 20.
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

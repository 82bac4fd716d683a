import { durationText } from '@hearsay/input/duration'
import type { Instant } from './effects.ts'

/**
 * The time that this replica uses for its stamps and for expiry.
 *
 * This is the machine's own clock, as long as that agrees with the other members' clocks. Otherwise
 * it is the median of all clocks, including ours. So a single wrong clock among three or more has
 * no effect. Two members cannot tell which clock is wrong, so each uses its own.
 *
 * Each clock is represented by its lead: its offset from our monotonic clock, which cannot be set.
 */
export class Clock {
  private readonly maxSkewMs: number
  /**
   * The middle of the other members' clocks: the median of all clocks, including ours, always lies
   * in this range. Both ends are offsets from our monotonic clock. We trust our wall clock while it
   * is within `maxSkewMs` of this range.
   */
  private lowest = Number.NEGATIVE_INFINITY
  private highest = Number.POSITIVE_INFINITY
  private others: readonly number[] = []
  private lead: number | undefined
  /**
   * The time that we and the other members last agreed on, as an offset from our monotonic clock.
   * In a cluster of two members, `stampTime` uses it if our wall clock is set back.
   */
  private agreedLead = Number.NEGATIVE_INFINITY
  private jumpedAt = Number.NEGATIVE_INFINITY

  constructor(maxSkewMs: number) {
    this.maxSkewMs = maxSkewMs
  }

  /** Sets the known offsets (leads) of the other members' clocks from our monotonic clock. */
  compare(leads: readonly number[]): void {
    this.others = [...leads].sort((one, other) => one - other)
    const half = this.others.length / 2
    this.lowest = this.others[Math.floor(half) - 1] ?? Number.NEGATIVE_INFINITY
    this.highest = this.others[Math.ceil(half)] ?? Number.POSITIVE_INFINITY
  }

  time({ now, wallMs }: Instant): number {
    const own = wallMs - now
    if (own < this.lowest - this.maxSkewMs) return now + this.lowest
    if (own > this.highest + this.maxSkewMs) return now + this.highest
    return wallMs
  }

  /** Returns the time of the clock that is furthest behind, ours included. */
  earliestTime(at: Instant): number {
    const [slowest = Number.POSITIVE_INFINITY] = this.others
    return Math.min(this.time(at), at.now + slowest)
  }

  /**
   * Whether reading more of the peers' clocks would not correct a wrong clock of ours. It takes one
   * other clock to confirm ours, and two to outvote it.
   */
  isChecked(at: Instant, peers: number): boolean {
    const read = this.others.length
    return read >= Math.min(2, peers) || (read === 1 && this.errorMs(at) === 0)
  }

  /**
   * Records when the result of `time` jumps by more than `maxSkewMs`, for example because the
   * machine's clock was set. Call this often.
   */
  watch(at: Instant): void {
    const lead = this.time(at) - at.now
    const jumpMs = lead - (this.lead ?? lead)
    if (Math.abs(jumpMs) > this.maxSkewMs) this.jumpedAt = at.now
    this.lead = lead
    if (this.others.length > 0 && this.errorMs(at) === 0) this.agreedLead = lead
  }

  /**
   * Returns the time for a new write's timestamp. Normally that is the result of `time`.
   *
   * The exception is a cluster of two members, where no majority can outvote a wrong clock. Suppose
   * that both clocks agree, and then ours is set back. Our new writes would get early timestamps,
   * and could lose against earlier deletes that we have already forgotten. So we ignore the jump as
   * long as the other member's clock has not jumped too.
   */
  stampTime(at: Instant): number {
    const { agreedLead, others } = this
    const isKept =
      this.errorMs(at) < 0 &&
      others.length === 1 &&
      Math.abs(others[0] - agreedLead) <= this.maxSkewMs
    return isKept ? Math.max(at.wallMs, at.now + agreedLead) : this.time(at)
  }

  /**
   * Whether the result of `time` has not jumped in the last `forMs`. A recent jump may be a mistake
   * that is about to be corrected.
   */
  isSteady({ now }: Instant, forMs: number): boolean {
    return now - this.jumpedAt >= forMs
  }

  /**
   * Returns how far this machine's clock is ahead of the other members' clocks, or 0 if they agree.
   */
  errorMs(at: Instant): number {
    const [only = 0] = this.others
    const aheadMs = this.others.length === 1 ? at.wallMs - at.now - only : at.wallMs - this.time(at)
    return Math.abs(aheadMs) > this.maxSkewMs ? aheadMs : 0
  }

  /**
   * Returns a warning for the operator if this machine's clock disagrees with the other members'
   * clocks.
   */
  complaint(at: Instant): string | undefined {
    const errorMs = this.errorMs(at)
    if (errorMs === 0) return undefined
    const apart = `${durationText(Math.abs(errorMs))} ${errorMs > 0 ? 'ahead of' : 'behind'}`
    if (this.others.length === 1) {
      return (
        `This machine's clock is ${apart} that of the only other member. One of the two is wrong. ` +
        'Until you correct it, keys with a time to live expire too early on one and too late on the other.'
      )
    }
    return (
      `This machine's clock is ${apart} those of the other members. Correct it, for instance with NTP. ` +
      'Until then the store uses their time.'
    )
  }
}

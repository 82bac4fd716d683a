import type { Instant } from './effects.ts'

/**
 * The time that this replica uses for its stamps and for times to live.
 *
 * It is the clock of this machine, as long as that agrees with the other members'. If not, all
 * clocks including ours are sorted, and the one in the middle counts. So a single wrong clock among
 * three or more has no effect. With two members nobody can say which clock is wrong, and each uses
 * its own.
 *
 * A clock is stored as its lead over our monotonic clock, which nobody can change.
 */
export class Clock {
  private readonly maxSkewMs: number
  /** The range in which our own lead is accepted: the middle ones of the others. */
  private lowest = Number.NEGATIVE_INFINITY
  private highest = Number.POSITIVE_INFINITY
  private others: readonly number[] = []
  private lead: number | undefined
  /** The lead of our time when the other members' clocks last agreed with ours. */
  private agreedLead = Number.NEGATIVE_INFINITY
  private jumpedAt = Number.NEGATIVE_INFINITY

  constructor(maxSkewMs: number) {
    this.maxSkewMs = maxSkewMs
  }

  /** The leads of the other members' clocks, as far as we know them. */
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

  /** Notices jumps of our time. Call it often. */
  watch(at: Instant): void {
    const lead = this.time(at) - at.now
    const jumpMs = lead - (this.lead ?? lead)
    if (Math.abs(jumpMs) > this.maxSkewMs) this.jumpedAt = at.now
    this.lead = lead
    if (this.others.length > 0 && this.errorMs(at) === 0) this.agreedLead = lead
  }

  /**
   * The time for a new stamp. If our clock was set back, a write with its time could lose against one
   * whose tombstone we have forgotten. So we keep the time that the only other member still has.
   */
  stampTime(at: Instant): number {
    const { agreedLead, others } = this
    const isKept =
      this.errorMs(at) < 0 &&
      others.length === 1 &&
      Math.abs(others[0] - agreedLead) <= this.maxSkewMs
    return isKept ? Math.max(at.wallMs, at.now + agreedLead) : this.time(at)
  }

  /** Whether our time has not jumped for so long. After a jump it may soon be corrected. */
  isSteady({ now }: Instant, forMs: number): boolean {
    return now - this.jumpedAt >= forMs
  }

  /** How far the clock of this machine is ahead of the others'. 0 while they agree. */
  errorMs(at: Instant): number {
    const [only = 0] = this.others
    const aheadMs = this.others.length === 1 ? at.wallMs - at.now - only : at.wallMs - this.time(at)
    return Math.abs(aheadMs) > this.maxSkewMs ? aheadMs : 0
  }

  /** What is wrong with the clock of this machine, for its operator. Undefined if nothing is. */
  complaint(at: Instant): string | undefined {
    const errorMs = this.errorMs(at)
    if (errorMs === 0) return undefined
    const apart = `${formatDuration(Math.abs(errorMs))} ${errorMs > 0 ? 'ahead of' : 'behind'}`
    if (this.others.length === 1) {
      return (
        `This machine's clock is ${apart} that of the only other member. One of the two is wrong. ` +
        'Until you correct it, keys with a time to live expire too early on one and too late on the other.'
      )
    }
    return (
      `This machine's clock is ${apart} those of the other members. Set it right, for instance with NTP. ` +
      'Until then the store uses their time.'
    )
  }
}

function formatDuration(ms: number): string {
  const seconds = Math.round(ms / 1_000)
  if (seconds < 120) return `${seconds} s`
  if (seconds < 7_200) return `${Math.round(seconds / 60)} min`
  return seconds < 172_800
    ? `${Math.round(seconds / 3_600)} h`
    : `${Math.round(seconds / 86_400)} days`
}

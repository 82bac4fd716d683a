import type { Settings } from '../../config.ts'
import { limits } from '../../limits.ts'
import type { Effects } from '../effects.ts'
import type { Rules } from '../rules.ts'

interface Cluster {
  readonly settings: Settings
  readonly rules: Rules
  readonly effects: Effects
  readonly livePeerCount: number
  readonly now: number
}

/** How many rounds may follow each other at once, before the rate limit delays the next. */
const BURST_ROUNDS = 5

/**
 * A round can fill a thin line for seconds. Our acks are then late, which brings new accusations, and
 * a round for each of those would keep the line full for ever. So after a large round of refutation,
 * only gossip answers accusations for a while. That rest grows with the round's size beyond
 * `HARMLESS_BYTES`, which a line of 64 kbit/s sends in half a second.
 */
const REST_MS_PER_BYTE = 1
const HARMLESS_BYTES = 4_000

/** Why the others lack our state: we have changed it or joined, or somebody has accused us. */
export type Cause = 'change' | 'accusation'

const NEWS = { kind: 'news' } as const

/**
 * Records whether the other members lack our state, and schedules the round in which `OwnNews` tells
 * them. Beyond a burst, the rounds send no more packets a second than gossip may, and further changes
 * share the next round. That limit also bounds what forged accusations can make us send.
 */
export class Rounds {
  /** The causes of the pending round. The set is empty if no round is pending. */
  readonly pending = new Set<Cause>()
  private readonly core: Cluster
  private timers = 0
  /** The time by which gossip, at its full rate, would have sent as many packets as our rounds. */
  private paidUntil = Number.NEGATIVE_INFINITY
  /** Until this time, an accusation is no reason for a round. See `REST_MS_PER_BYTE`. */
  private restsUntil = Number.NEGATIVE_INFINITY

  constructor(core: Cluster) {
    this.core = core
  }

  /** A member whose settings turn gossip off stays silent, and Go's rules have no rounds. */
  get areEnabled(): boolean {
    const { rules, settings, livePeerCount } = this.core
    const gossips = settings.gossipIntervalMs > 0 && settings.gossipNodes > 0
    return rules.beyondGo && gossips && livePeerCount < limits.toldDirectly
  }

  get isWaiting(): boolean {
    return this.timers > 0
  }

  get isDue(): boolean {
    return this.pending.size > 0 && !this.isWaiting
  }

  /**
   * Records that the others lack our state. Even a timer of 0 ms lets the changes in one turn of the
   * event loop share a round, and so the accusations that a member finds after a pause.
   */
  request(cause: Cause, delayMs = 0): void {
    if (!this.areEnabled) return
    this.pending.add(cause)
    if (delayMs > 0 || !this.isWaiting) this.setTimer(delayMs)
  }

  /** Old accusations keep arriving for a while after a round. Later ones suggest that it was lost. */
  requestAgain(): void {
    if (this.core.now >= this.paidUntil) this.request('accusation')
  }

  /** The accusations that follow a pause of this process were not caused by our last round. */
  resumedAfterPause(): void {
    this.restsUntil = Number.NEGATIVE_INFINITY
  }

  cancel(): void {
    this.pending.clear()
  }

  timerFired(): void {
    this.timers--
  }

  /**
   * Returns whether a round of this many packets may go now. Otherwise it becomes due later, or is
   * left to gossip.
   */
  begin(packets: number, packetBytes: number): boolean {
    const { settings, now } = this.core
    if (now < this.restsUntil) this.pending.delete('accusation')
    if (this.pending.size === 0) return false
    const roundMs = (packets * settings.gossipIntervalMs) / settings.gossipNodes
    const waitMs = Math.ceil(this.paidUntil - (BURST_ROUNDS - 1) * roundMs - now)
    if (waitMs > 0) {
      this.setTimer(waitMs)
      return false
    }
    if (this.pending.has('accusation')) {
      this.restsUntil = now + (packets * packetBytes - HARMLESS_BYTES) * REST_MS_PER_BYTE
    }
    this.pending.clear()
    this.paidUntil = Math.max(this.paidUntil, now) + roundMs
    return true
  }

  private setTimer(delayMs: number): void {
    this.timers++
    this.core.effects.setTimer(NEWS, delayMs)
  }
}

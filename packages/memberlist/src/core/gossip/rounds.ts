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

/** Why the others lack our state: we have changed it or joined, or somebody has accused us. */
export type Cause = 'change' | 'accusation'

const NEWS = { kind: 'news' } as const

/**
 * Records whether the other members lack our state, and schedules the round in which `OwnNews` tells
 * them. Beyond a burst, the rounds send no more packets a second than gossip may, and further changes
 * share the next round. That limit also bounds what forged accusations can make us send.
 */
export class Rounds {
  /** The cause of the pending round, if there is one. An accusation outweighs a change. */
  pending: Cause | undefined
  private readonly core: Cluster
  private timers = 0
  /** The time by which gossip, at its full rate, would have sent as many packets as our rounds. */
  private paidUntil = Number.NEGATIVE_INFINITY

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
    return this.pending !== undefined && !this.isWaiting
  }

  /**
   * Records that the others lack our state. Even a timer of 0 ms lets the changes in one turn of the
   * event loop share a round, and so the accusations that a member finds after a pause.
   */
  request(cause: Cause, delayMs = 0): void {
    if (!this.areEnabled) return
    if (this.pending !== 'accusation') this.pending = cause
    if (delayMs > 0 || !this.isWaiting) this.setTimer(delayMs)
  }

  /** Old accusations keep arriving for a while after a round. Later ones suggest that it was lost. */
  requestAgain(): void {
    if (this.core.now >= this.paidUntil) this.request('accusation')
  }

  cancel(): void {
    this.pending = undefined
  }

  timerFired(): void {
    this.timers--
  }

  /** Returns whether a round of this many packets may go now. Otherwise it becomes due later. */
  begin(packets: number): boolean {
    const { settings, now } = this.core
    const roundMs = (packets * settings.gossipIntervalMs) / settings.gossipNodes
    const waitMs = Math.ceil(this.paidUntil - (BURST_ROUNDS - 1) * roundMs - now)
    if (waitMs > 0) {
      this.setTimer(waitMs)
      return false
    }
    this.pending = undefined
    this.paidUntil = Math.max(this.paidUntil, now) + roundMs
    return true
  }

  private setTimer(delayMs: number): void {
    this.timers++
    this.core.effects.setTimer(NEWS, delayMs)
  }
}

import type { Core } from '../core.ts'
import { sendGossip } from '../packets/sender.ts'
import { isCongested } from './congestion.ts'
import { type AskForPartners, partnersFor } from './partners.ts'

/**
 * Sends the queued messages to a few random members in each gossip interval (Go: `gossip`). Queued
 * messages are also piggybacked on pings and acks; see `sender.ts`.
 *
 * The timer runs only while a message is queued. It keeps its phase, so that a message waits
 * exactly as long as it would if the timer always ran.
 */
export class Gossip {
  private readonly core: Core
  private readonly targets: number[] = []
  private phase = 0
  private armed = false
  private roundAt = Number.NEGATIVE_INFINITY
  /** The bursts of a flush share their candidates for as long as the member table is unchanged. */
  private burstPartners: { readonly revision: number; readonly ask: AskForPartners } | undefined

  constructor(core: Core) {
    this.core = core
  }

  start(): void {
    const { gossipIntervalMs } = this.core.settings
    if (gossipIntervalMs > 0) {
      this.phase = this.core.now + this.core.random('stagger', gossipIntervalMs)
    }
  }

  /**
   * Starts the gossip timer if a message is queued. The engine calls this after work that may have
   * queued one.
   */
  arm(): void {
    const { hasNews, settings, effects, now } = this.core
    if (!hasNews || this.armed) return
    if (settings.gossipIntervalMs === 0 || settings.gossipNodes === 0) return
    this.armed = true
    const interval = settings.gossipIntervalMs
    // The previous timer may have fired slightly before its time. Count from the time that it was
    // set for, or we would gossip twice in one interval.
    const earlyMs = Math.max(0, this.roundAt - now)
    const into = (now + earlyMs - this.phase) % interval
    let delayMs = earlyMs + (into < 0 ? -into : interval - into)
    // Rounding can make the previous round look still ahead. A virtual clock would then stand still.
    if (now + delayMs < this.roundAt + interval / 2) delayMs += interval
    this.roundAt = now + delayMs
    effects.setTimer(GOSSIP, delayMs)
  }

  tick(): void {
    this.armed = false
    const { core } = this
    core.counters.gossipRounds++
    const congested = isCongested(core)
    if (congested) core.sync.hurry()
    const isReduced = congested && core.userMessages.length === 0
    this.pick(isReduced ? 1 : core.settings.gossipNodes, this.isTarget)
    for (let index = 0; index < this.targets.length; index++) {
      sendGossip(core, core.members.record(this.targets[index]), index === 0 || !congested)
    }
  }

  /** Sends the queued messages to one live member, without waiting for the gossip timer. */
  sendOnce(): void {
    const { core, targets } = this
    this.pick(1, core.isLivePeer)
    for (const slot of targets) sendGossip(core, core.members.record(slot), true)
  }

  /**
   * Sends queued user broadcasts at once, without waiting for the gossip timer. Stops when the
   * queue is empty, or when `maxPackets` or `maxMessages` is reached.
   */
  sendBroadcasts(maxPackets: number, maxMessages: number): void {
    const { core, targets } = this
    const gossipNodes = Math.max(1, core.settings.gossipNodes)
    const { revision } = core.members
    if (this.burstPartners?.revision !== revision) {
      this.burstPartners = { revision, ask: partnersFor(core, 'gossip', core.isLivePeer) }
    }
    const { ask } = this.burstPartners
    let packets = 0
    let messages = 0
    while (packets < maxPackets && messages < maxMessages && core.userMessages.length > 0) {
      this.pick(Math.min(gossipNodes, maxPackets - packets), core.isLivePeer, ask)
      if (targets.length === 0) return
      packets += targets.length
      for (const slot of targets) {
        const isSent = sendGossip(core, core.members.record(slot), false)
        if (isSent) messages += core.builder.finishedCount
      }
    }
  }

  private pick(
    count: number,
    fits: (slot: number) => boolean,
    ask = partnersFor(this.core, 'gossip', fits),
  ): void {
    const { core, targets } = this
    if (!ask(count, targets)) core.members.pick('gossip-target', count, targets, fits)
  }

  private readonly isTarget = (slot: number): boolean =>
    this.core.isLivePeer(slot) || this.core.isRecentlyFailed(slot)
}

const GOSSIP = { kind: 'gossip' } as const

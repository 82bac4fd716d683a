import { limits } from '../../limits.ts'
import type { OwnName } from '../admission/own-name.ts'
import type { Core } from '../core.ts'
import type { Address } from '../packets/source.ts'
import { Echo } from '../probe/echo.ts'
import { AwaitedAck } from '../probe/ping.ts'
import { pickRecipients, sendLastNews, sendState } from './direct.ts'
import type { Gossip } from './gossip.ts'

/**
 * How long a newcomer waits after the seed's reply. In that time the seed decides on the newcomer,
 * and the application runs its next lines, which often open links or change the metadata.
 */
const JOIN_DELAY_MS = 20

/** How many rounds may follow each other at once, before the rate limit delays the next. */
const BURST_ROUNDS = 5

const NEWS = { kind: 'news' } as const

/**
 * Tells all other members of our own join, changes and leave, in a cluster of up to
 * `limits.toldDirectly` members. Each such round sends one packet to every member. Gossip carries
 * the same messages, and makes up for lost packets.
 *
 * - Only our first join and the application's calls cause a round. A refutation does not, because
 *   one forged packet would then set off a hundred.
 * - Beyond a burst, the rounds send no more packets a second than gossip may. Further changes share
 *   the next round, which carries the latest one.
 * - A seed replies to a join before it decides on the newcomer. So a newcomer starts no round until
 *   a packet shows that some member has accepted it (`Core.isAccepted`).
 */
export class OwnNews {
  private readonly core: Core
  private readonly ownName: OwnName
  private readonly gossip: Gossip
  /** Whether our latest join or change still needs its round. */
  private isPending = false
  private isTimerSet = false
  /** Whether we have ever asked a peer to accept us. The first member of a cluster has not. */
  private isNewcomer = false
  private hasJoined = false
  /** The member that answered our first join, until `JOIN_DELAY_MS` has passed. */
  private seed: Address | undefined
  /** The time by which gossip, at its full rate, would have sent as many packets as our rounds. */
  private paidUntil = Number.NEGATIVE_INFINITY

  constructor(core: Core, ownName: OwnName, gossip: Gossip) {
    this.core = core
    this.ownName = ownName
    this.gossip = gossip
  }

  joinSent(): void {
    this.isNewcomer = true
  }

  joinAnswered(seed: Address): void {
    if (this.hasJoined || !this.core.hasLivePeers) return
    this.hasJoined = true
    if (!this.sendsRounds) return
    this.isPending = true
    this.seed = seed
    this.setTimer(JOIN_DELAY_MS)
  }

  /** The timer lets several changes in one turn of the event loop share a round. */
  changed(): void {
    if (!this.sendsRounds) return
    this.isPending = true
    this.setTimer(0)
  }

  /**
   * Sends the leave at once. A member leaves only once, so no rate limit is needed.
   *
   * The caller waits until the leave has been gossiped `transmitLimit` times. So that many members
   * also get a ping, and each ack lets one packet of gossip go early. An ack shows that the transport
   * has connected. By then we also know which members leave with us, so the gossip goes to the rest.
   */
  left(): void {
    this.isPending = false
    if (!this.sendsRounds || this.isNameInDoubt) return
    const { core } = this
    const recipients = pickRecipients(core)
    for (const to of recipients.splice(0, core.transmitLimit)) {
      const ack = new AwaitedAck(core, () => this.gossip.sendOnce())
      sendLastNews(core, to, ack.sequence)
    }
    for (const to of recipients) sendLastNews(core, to)
  }

  timerFired(): void {
    const { core, seed } = this
    this.isTimerSet = false
    this.seed = undefined
    // The ack carries the seed's gossip, which has our alive message if the seed has accepted us.
    if (seed !== undefined && !core.isAccepted) new Echo(core, seed, () => undefined)
  }

  /** Sends the pending round if it may go now. The engine calls this after packets and timers. */
  sendPending(): void {
    if (!this.isPending || this.isTimerSet) return
    const { core } = this
    const { isAccepted, livePeerCount, settings, now } = core
    if ((this.isNewcomer && !isAccepted) || this.isNameInDoubt) return
    if (!this.sendsRounds) {
      this.isPending = false
      return
    }
    const roundMs = (livePeerCount * settings.gossipIntervalMs) / settings.gossipNodes
    const waitMs = Math.ceil(this.paidUntil - (BURST_ROUNDS - 1) * roundMs - now)
    if (waitMs > 0) {
      this.setTimer(waitMs)
      return
    }
    this.isPending = false
    this.paidUntil = Math.max(this.paidUntil, now) + roundMs
    sendState(core, core.self, pickRecipients(core))
    core.ownGossip.sentDirectly()
  }

  /** A member whose settings turn gossip off stays silent, and Go's rules have no rounds. */
  private get sendsRounds(): boolean {
    const { rules, settings, livePeerCount } = this.core
    const gossips = settings.gossipIntervalMs > 0 && settings.gossipNodes > 0
    return rules.beyondGo && gossips && livePeerCount < limits.toldDirectly
  }

  /** Whether another process holds our name, or may hold it. */
  private get isNameInDoubt(): boolean {
    return this.ownName.isChecking || this.core.nameHolder !== undefined
  }

  private setTimer(delayMs: number): void {
    if (!this.isTimerSet) this.core.effects.setTimer(NEWS, delayMs)
    this.isTimerSet = true
  }
}

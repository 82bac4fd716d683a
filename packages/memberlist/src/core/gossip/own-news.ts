import { limits } from '../../limits.ts'
import type { Admission } from '../admission/admission.ts'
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
 * Tells all other members our state when they lack it (`Core.peersLackOurState`), in a cluster of
 * up to `limits.toldDirectly` members. Each such round sends one packet to every member. Gossip
 * carries the same messages, and makes up for lost packets.
 *
 * - The others lack our state after our first contact with a cluster, and after each change,
 *   refutation or leave.
 * - Beyond a burst, the rounds send no more packets a second than gossip may. Further changes share
 *   the next round, which carries the latest one. That limit also bounds what forged accusations
 *   can make us send.
 * - A seed replies to a join before it decides on the newcomer. So a newcomer starts no round until
 *   a packet shows that some member has accepted it (`Core.isAccepted`).
 */
export class OwnNews {
  private readonly core: Core
  private readonly admission: Admission
  private readonly ownName: OwnName
  private readonly gossip: Gossip
  private isTimerSet = false
  /** Whether we have ever asked a peer to accept us. The first member of a cluster has not. */
  private isNewcomer = false
  private hasMetCluster = false
  /** The member that answered our first join, until `JOIN_DELAY_MS` has passed. */
  private seed: Address | undefined

  constructor(core: Core, admission: Admission, ownName: OwnName, gossip: Gossip) {
    this.core = core
    this.admission = admission
    this.ownName = ownName
    this.gossip = gossip
  }

  joinSent(): void {
    this.isNewcomer = true
  }

  joinAnswered(seed: Address): void {
    if (this.core.hasLivePeers) this.metCluster(seed)
  }

  /**
   * Called when a member has joined us, and has brought further members along. That is how a cluster
   * finds a restarted seed, which may never join anybody itself.
   */
  joinedByCluster(): void {
    const { core } = this
    // The caller may yet refuse us. So the round may spread only what we are about to gossip anyway.
    if (!core.membership.has(core.selfRecord.name)) return
    core.isAccepted = true
    this.metCluster(undefined)
  }

  /**
   * Schedules a round if one is due. The engine calls this after work that may have changed our state.
   * The timer lets the changes in one turn of the event loop share a round. So do the accusations
   * that a member finds in its socket after a pause.
   */
  arm(): void {
    const { core } = this
    if (!core.peersLackOurState) return
    if (!this.sendsRounds) core.peersLackOurState = false
    else if (this.mayAnnounce) this.setTimer(0)
  }

  /**
   * Sends the leave at once. A member leaves only once, so no rate limit is needed.
   *
   * The caller waits until the leave has been gossiped `transmitLimit` times. So that many members
   * also get a ping, and each ack lets one packet of gossip go early. An ack shows that the transport
   * has connected. By then we also know which members leave with us, so the gossip goes to the rest.
   */
  left(): void {
    const { core } = this
    core.peersLackOurState = false
    if (!this.sendsRounds || this.isNameInDoubt) return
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
    if (core.peersLackOurState && this.sendsRounds && this.mayAnnounce) this.sendRound()
  }

  /** Sends the round, or sets the timer for the moment at which the rate limit allows it. */
  private sendRound(): void {
    const { core } = this
    const { livePeerCount, settings, now } = core
    // A restarted seed is still pinging the members that it has just heard of.
    const candidates = this.admission.candidates(limits.toldDirectly - livePeerCount)
    const packets = livePeerCount + candidates.length
    const roundMs = (packets * settings.gossipIntervalMs) / settings.gossipNodes
    const waitMs = Math.ceil(core.roundsPaidUntil - (BURST_ROUNDS - 1) * roundMs - now)
    if (waitMs > 0) {
      this.setTimer(waitMs)
      return
    }
    core.peersLackOurState = false
    core.roundsPaidUntil = Math.max(core.roundsPaidUntil, now) + roundMs
    sendState(core, core.self, [...pickRecipients(core), ...candidates])
    core.ownGossip.sentDirectly()
  }

  private metCluster(seed: Address | undefined): void {
    if (this.hasMetCluster) return
    this.hasMetCluster = true
    if (!this.sendsRounds) return
    this.core.peersLackOurState = true
    this.seed = seed
    this.setTimer(JOIN_DELAY_MS)
  }

  /** A member whose settings turn gossip off stays silent, and Go's rules have no rounds. */
  private get sendsRounds(): boolean {
    const { rules, settings, livePeerCount } = this.core
    const gossips = settings.gossipIntervalMs > 0 && settings.gossipNodes > 0
    return rules.beyondGo && gossips && livePeerCount < limits.toldDirectly
  }

  private get mayAnnounce(): boolean {
    return (this.core.isAccepted || !this.isNewcomer) && !this.isNameInDoubt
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

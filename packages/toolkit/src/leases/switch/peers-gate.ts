import { amount, flag, where } from '../../common/shapes.ts'
import { every } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import { announcedLeaseMs, type PlainMember, StoreUse } from '../../runtime/member/messages.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { Gate, PeerStore } from '../peers/peer-store.ts'
import { MISSED_CLAIMS, NEWCOMER_WAIT, SPLIT_WAIT, STORE } from '../peers/protocol.ts'
import { type Report, UnregisteredMembers } from './unregistered.ts'

/**
 * How long a member on the other side of a network split needs to notice that processes with no
 * coordinator configured have started. Gossip cannot reach that member, so it finds out by polling
 * its coordinator.
 */
const NOTICE_MS = 3_000
/** How long a gossip announcement needs to reach every connected member. */
const SPREAD_MS = 5_000
const TICK_MS = 500
/**
 * The value of `announcedAt` in a process that has a coordinator configured. Such a process never
 * announces that it relies on the peers' vote alone. The value lies infinitely far in the past, so
 * it never prolongs a wait for other members' leases.
 */
const NO_VOTER = Number.NEGATIVE_INFINITY
/**
 * The value of `announcedAt` until this process has gossiped that it has no coordinator configured.
 * The value lies infinitely far in the future, so no wait for another member's leases can time out
 * before that announcement.
 */
const NOT_YET = Number.POSITIVE_INFINITY

const isWait = where(amount, (ms) => ms <= announcedLeaseMs(StoreUse.highest) + NOTICE_MS)

/**
 * Makes a process with no coordinator configured wait before it wins claims and leases by the
 * peers' vote. It must wait while another member may hold a lease that only a coordinator knows.
 * The gate tracks such members by gossip, which still works when links are down.
 *
 * Gossip does not tell a new process about members that are already suspected or failed. The other
 * processes must therefore tell it how long to wait for those members. That is why processes with a
 * coordinator configured run the gate too.
 */
export class PeersGate implements Gate {
  private readonly node: ClusterNode
  private readonly peers: PeerStore
  private readonly members = new UnregisteredMembers()
  /**
   * The members that have told this process that it missed claims. Their coordinator may have
   * granted those claims while a network split cut this process off from them.
   */
  private readonly ahead = new Set<string>()
  /**
   * When this process gossiped that it has no coordinator configured. Other members need time to
   * react to that announcement, so a later value can prolong the wait for their leases.
   */
  private announcedAt = NO_VOTER
  /**
   * How long after `announcedAt` this process must wait for the leases of suspected or failed
   * members. Gossip does not show those members to a new process, so the other members report the
   * wait. This is the longest reported wait that had not yet run out on arrival.
   */
  private reportedWaitMs = 0
  private splitWaitMs = 0
  private cancelTicks: CancelTimer | undefined
  private cancelRefresh: CancelTimer | undefined

  constructor(node: ClusterNode, peers: PeerStore) {
    const { clock, membership, state, view } = node
    const { members } = this
    this.node = node
    this.peers = peers
    membership.present.add((member) => {
      members.note(clock.now(), member.name, reportOn(member))
      members.suspect(member.name, false)
      if (member.storeUse < StoreUse.coordinator) this.announceNewcomerWait()
    })
    membership.suspicions.add((name, isSuspected) => members.suspect(name, isSuspected))
    // `left` means that the member itself has confirmed its exit. Its work has then ended, so there
    // is no need to wait for its leases (invariant 6 of docs/internals/leases.md).
    node.goodbyes.verdicts.add((name, _instanceId, how) => {
      if (how === 'left') members.note(clock.now(), name, undefined)
      else this.rememberSplit(members.fail(clock.now(), name))
    })
    state.watch(SPLIT_WAIT, isWait, (_member, _id, waitMs = 0) => this.rememberSplit(waitMs))
    view.changes.add(() => this.update())
  }

  /**
   * Makes this process wait, before it wins claims or leases, for the members that may hold leases
   * at a coordinator. Called at startup in a process that has no coordinator configured.
   */
  becomeVoter(): void {
    const { clock, state, self } = this.node
    this.announcedAt = NOT_YET
    this.peers.gate = this
    state.watch(NEWCOMER_WAIT, isWait, (_member, _id, waitMs = 0) => {
      if (waitMs <= this.reportedWaitMs || clock.now() >= this.announcedAt + waitMs) return
      this.reportedWaitMs = waitMs
      this.announceNewcomerWait()
    })
    state.watch(MISSED_CLAIMS, flag, (member, id, hasMissed) => {
      if (id !== MISSED_CLAIMS + self.name) return
      // A report of missed claims stops this process from winning any more claims. It is meant for
      // a process that returns from a network split, so ignore it just after startup. Every new
      // process has missed the coordinator's claims, and a deploy that removes the coordinator must
      // still work.
      if (hasMissed && clock.now() > this.announcedAt + SPREAD_MS) this.ahead.add(member)
      else this.ahead.delete(member)
    })
    // Check periodically whether this process stores any claim, and gossip that fact once. It
    // stores other processes' claims even before it may win any, and could end up with the only
    // copy. The other processes must then collect its claims before they vote, or those claims
    // could be won again.
    this.cancelTicks = every(clock, TICK_MS, () => {
      if (this.peers.claims.size === 0) return
      this.announce(StoreUse.peersWithClaims)
      this.cancelTicks?.()
    })
  }

  /**
   * The reason why this process has to wait before it wins claims or leases by the peers' vote, or
   * undefined if it need not wait.
   */
  get obstacle(): string | undefined {
    if (this.announcedAt === NOT_YET) this.update()
    const { clock, view } = this.node
    const name = this.members.awaited(clock.now(), this.announcedAt, view.provisional.names)
    if (name !== undefined) {
      return `${name} may hold leases at a coordinator, and has yet to register them with the peers.`
    }
    if (this.reportedWaitLeftMs <= 0) return undefined
    return 'A process that gossip does not list may hold leases at a coordinator.'
  }

  get obstacleToClaims(): string | undefined {
    if (this.ahead.size === 0) return undefined
    return 'The others have switched to a coordinator while this process was cut off. Set HEARSAY_COORDINATOR for it.'
  }

  stop(): void {
    this.cancelTicks?.()
    this.cancelRefresh?.()
  }

  private get reportedWaitLeftMs(): number {
    return Math.min(
      this.reportedWaitMs,
      this.announcedAt + this.reportedWaitMs - this.node.clock.now(),
    )
  }

  private update(): void {
    const { clock, membership, view } = this.node
    for (const each of membership.peers) this.members.note(clock.now(), each.name, reportOn(each))
    this.members.sweep(clock.now(), this.announcedAt, view.provisional.names)
    if (this.announcedAt !== NOT_YET) return
    // Once we announce that we have no coordinator configured, every process that is configured
    // with one asks the peers too. To spare them needless work, announce it only once this process
    // is able to request claims and leases.
    const hasJoined = view.statusOf(membership.self.name)?.rank !== undefined
    if (hasJoined && !this.peers.isOutnumbered) this.announce(StoreUse.peers)
  }

  private announce(storeUse: number): void {
    this.node.membership.announceStore({ storeUse })
    this.announcedAt = Math.min(this.announcedAt, this.node.clock.now())
  }

  /**
   * Announces how long a new process with no coordinator configured must wait before it wins claims
   * or leases. This process also passes on the rest of any wait that it was told itself. The
   * members that told it may be gone when the next process arrives.
   */
  private announceNewcomerWait(): void {
    const { clock, state } = this.node
    const waitMs = Math.max(
      this.splitWaitMs,
      this.reportedWaitLeftMs,
      this.members.newcomerWaitMs(clock.now()),
    )
    state.set(NEWCOMER_WAIT, waitMs > 0 ? Math.ceil(waitMs) : undefined)
    this.cancelRefresh?.()
    if (waitMs > this.splitWaitMs)
      this.cancelRefresh = clock.after(waitMs, () => this.announceNewcomerWait())
  }

  /**
   * Makes the wait for a failed member's leases apply to all future newcomers. The member may still
   * be running on the other side of a network split. The split can outlast every process that saw
   * it begin, so the wait is announced for others to copy. Only processes that are configured with
   * a coordinator do this, unless they have `minimum: 1`.
   */
  private rememberSplit(waitMs: number): void {
    const { minimum, keepsMajority, state, self } = this.node
    if (minimum === 1 && !keepsMajority) return
    if (waitMs <= this.splitWaitMs || state.get(self.name, STORE) === 'peers') return
    this.splitWaitMs = waitMs
    state.set(SPLIT_WAIT, waitMs)
  }
}

function reportOn({ storeUse, isStuck }: PlainMember): Report | undefined {
  if (storeUse < StoreUse.coordinator) return undefined
  const leaseMs = announcedLeaseMs(storeUse)
  return { condition: isStuck ? 'blocked' : 'running', leaseMs, newcomerMs: leaseMs + NOTICE_MS }
}

import { amount, flag, text, where } from '../../common/shapes.ts'
import { every } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import { announcedLeaseMs, type PlainMember, StoreUse } from '../../runtime/member/messages.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { Gate, PeerStore } from '../peers/peer-store.ts'
import { MISSED_CLAIMS, NEWCOMER_WAIT, SPLIT_WAIT, STORE, usesPeers } from '../peers/protocol.ts'
import { type Report, UnregisteredMembers } from './unregistered.ts'

/** The longest default lease at a coordinator, for releases that do not announce theirs. */
const ASSUMED_LEASE_MS = 15_000
/** The time for a process that is cut off to learn from its coordinator that the store changes. */
const NOTICE_MS = 3_000
/** Every connected member has heard an announcement by then. */
const SPREAD_MS = 5_000
const TICK_MS = 500
/** A user of the coordinator announces no vote, so no wait counts from that. */
const NO_VOTER = Number.NEGATIVE_INFINITY
/** Until a voter has announced itself, none of its waits can end. */
const NOT_YET = Number.POSITIVE_INFINITY

const isWait = where(amount, (ms) => ms <= announcedLeaseMs(StoreUse.highest) + NOTICE_MS)

/**
 * Says whether a voter may decide. It feeds `UnregisteredMembers` from gossip, which still works when
 * links are cut. Users of the coordinator run it too, to tell new voters of members that gossip hides.
 */
export class PeersGate implements Gate {
  private readonly node: ClusterNode
  private readonly peers: PeerStore
  private readonly members = new UnregisteredMembers()
  /** The members whose coordinator decided claims while this process was cut off. */
  private readonly ahead = new Set<string>()
  private hasSeenCoordinator = false
  /** When this process gossiped that it is a voter. Its waits count from then. */
  private announcedAt = NO_VOTER
  /** This voter's wait for members that only the others know of. */
  private toldMs = 0
  private splitWaitMs = 0
  private cancelTicks: CancelTimer | undefined
  private cancelRefresh: CancelTimer | undefined

  constructor(node: ClusterNode, peers: PeerStore) {
    const { clock, membership, state, view } = node
    const { members } = this
    this.node = node
    this.peers = peers
    membership.present.add((member) => {
      members.note(clock.now(), member.name, this.reportOn(member))
      members.suspect(member.name, false)
      if (member.storeUse < StoreUse.coordinator) this.tellNewcomers()
    })
    membership.suspicions.add((name, isSuspected) => members.suspect(name, isSuspected))
    // Invariant 6: `left` means that the member itself has confirmed its goodbye.
    node.goodbyes.verdicts.add((name, _instanceId, how) => {
      if (how === 'left') members.note(clock.now(), name, undefined)
      else this.rememberSplit(members.fail(clock.now(), name))
    })
    state.watch(SPLIT_WAIT, isWait, (_member, _id, waitMs = 0) => this.rememberSplit(waitMs))
    state.watch(STORE, text, (_member, _id, store) => {
      this.hasSeenCoordinator ||= !usesPeers(store)
      if (this.hasSeenCoordinator) this.update()
    })
    view.changes.add(() => this.update())
  }

  /** This process has no coordinator. */
  becomeVoter(): void {
    const { clock, state, self } = this.node
    this.announcedAt = NOT_YET
    this.peers.gate = this
    state.watch(NEWCOMER_WAIT, isWait, (_member, _id, waitMs = 0) => {
      if (waitMs <= this.toldMs || clock.now() >= this.announcedAt + waitMs) return
      this.toldMs = waitMs
      this.tellNewcomers()
    })
    state.watch(MISSED_CLAIMS, flag, (member, id, hasMissed) => {
      if (id !== MISSED_CLAIMS + self.name) return
      // A newcomer has missed them too, but that is how a coordinator is removed.
      if (hasMissed && clock.now() > this.announcedAt + SPREAD_MS) this.ahead.add(member)
      else this.ahead.delete(member)
    })
    // Even a voter that cannot decide may inherit the last copy of a claim, and has to be waited for.
    this.cancelTicks = every(clock, TICK_MS, () => {
      if (this.peers.claims.size === 0) return
      this.announce(StoreUse.peersWithClaims)
      this.cancelTicks?.()
    })
  }

  /** Says for whom a voter has to wait. */
  get obstacle(): string | undefined {
    if (this.announcedAt === NOT_YET) this.update()
    const { clock, view } = this.node
    const name = this.members.awaited(clock.now(), this.announcedAt, view.provisional.names)
    if (name !== undefined) {
      return `${name} may hold leases at a coordinator, and has yet to register them with the peers.`
    }
    if (this.toldLeftMs <= 0) return undefined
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

  private get toldLeftMs(): number {
    return Math.min(this.toldMs, this.announcedAt + this.toldMs - this.node.clock.now())
  }

  private update(): void {
    const { clock, membership, view } = this.node
    for (const each of membership.peers)
      this.members.note(clock.now(), each.name, this.reportOn(each))
    this.members.sweep(clock.now(), this.announcedAt, view.provisional.names)
    if (this.announcedAt !== NOT_YET) return
    // A voter that cannot decide anyway announces nothing, and so costs the coordinator's users nothing.
    const hasJoined = view.standingOf(membership.self.name)?.rank !== undefined
    if (hasJoined && !this.peers.isOutnumbered) this.announce(StoreUse.peers)
  }

  private announce(storeUse: number): void {
    this.node.membership.announceStore({ storeUse })
    this.announcedAt = Math.min(this.announcedAt, this.node.clock.now())
  }

  /** A voter passes its own wait on, because those that told it may be gone when the next one arrives. */
  private tellNewcomers(): void {
    const { clock, state } = this.node
    const waitMs = Math.max(
      this.splitWaitMs,
      this.toldLeftMs,
      this.members.newcomerWaitMs(clock.now()),
    )
    state.set(NEWCOMER_WAIT, waitMs > 0 ? Math.ceil(waitMs) : undefined)
    this.cancelRefresh?.()
    if (waitMs > this.splitWaitMs)
      this.cancelRefresh = clock.after(waitMs, () => this.tellNewcomers())
  }

  /**
   * With `minimum`, a member that has failed may be the smaller side of a split, which can outlast
   * all that saw it begin. So the users of the coordinator pass this on for good.
   */
  private rememberSplit(waitMs: number): void {
    const { minimum, state, self } = this.node
    if (minimum === 1 || waitMs <= this.splitWaitMs || state.get(self.name, STORE) === 'peers')
      return
    this.splitWaitMs = waitMs
    state.set(SPLIT_WAIT, waitMs)
  }

  private reportOn({ name, storeUse, linkPort, isStuck }: PlainMember): Report | undefined {
    const condition = isStuck ? 'blocked' : 'running'
    if (storeUse >= StoreUse.coordinator) {
      this.hasSeenCoordinator = true
      const leaseMs = announcedLeaseMs(storeUse)
      return { condition, leaseMs, newcomerMs: leaseMs + NOTICE_MS }
    }
    const store =
      storeUse === StoreUse.unknown && linkPort > 0 ? this.storeOfOlder(name) : undefined
    if (usesPeers(store)) return undefined
    const leaseMs = Math.max(ASSUMED_LEASE_MS, this.node.leaseMs)
    return { condition: store === 'switching' ? store : condition, leaseMs, newcomerMs: 0 }
  }

  /** A release before 0.5 gossips no store. Without its state, it may use any that was in use here. */
  private storeOfOlder(name: string): unknown {
    const standing = this.node.view.standingOf(name)
    if (standing === undefined) return this.hasSeenCoordinator ? 'coordinator' : undefined
    return standing.rank === undefined ? undefined : this.node.state.get(name, STORE)
  }
}

// Two holders exclude each other only if they ask the same store. So each process says which store it
// relies on, and it says so by gossip, which still works when links are cut.
import { flag, text } from '../../common/shapes.ts'
import { every } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import {
  announcedLeaseMs,
  type PlainMember,
  STUCK_MS,
  StoreUse,
} from '../../runtime/member/messages.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { Gate, PeerStore } from '../peers/peer-store.ts'
import { MISSED_CLAIMS, NEWCOMER_WAIT, STORE } from '../peers/protocol.ts'
import { type HiddenHolders, isWait } from './hidden-holders.ts'

/** A block that is shorter never costs safety, however short the lease is. */
const SHORTEST_WAIT_MS = 10_000
/** The longest default lease at a coordinator, for releases that do not announce theirs. */
const ASSUMED_LEASE_MS = 15_000
/** Every connected member has heard an announcement by then. */
const SPREAD_MS = 5_000
const TICK_MS = 500

/** Version 0.1 announces no store. */
export function usesPeers(store: unknown): boolean {
  return store === undefined || store === 'peers'
}

/** A member that may hold leases of which the peers know nothing. */
interface Reliant {
  readonly leaseMs: number
  /** When it last may have renewed them. Infinity while it still can. */
  readonly until: number
}

/** Keeps a process without a coordinator from deciding while another relies on a coordinator alone. */
export class PeersGate implements Gate {
  readonly stop: CancelTimer
  private readonly node: ClusterNode
  private readonly peers: PeerStore
  private readonly hidden: HiddenHolders
  /** By name. Bound: the members that gossip lists, or has listed within a lease. */
  private readonly reliants = new Map<string, Reliant>()
  /** The members whose coordinator decided claims while this process was cut off. */
  private readonly ahead = new Set<string>()
  private hasSeenCoordinator = false
  private announcedAt = Number.POSITIVE_INFINITY
  /** The wait for members that only the others know of. It begins with the announcement. */
  private toldMs = 0

  constructor(node: ClusterNode, peers: PeerStore, hidden: HiddenHolders) {
    const { membership, state, view } = node
    this.node = node
    this.peers = peers
    this.hidden = hidden
    membership.present.add((member) => this.note(member))
    node.goodbyes.verdicts.add((name, _instanceId, how) => this.noteAbsent(name, how))
    state.watch(STORE, text, (_member, _id, store) => {
      this.hasSeenCoordinator ||= !usesPeers(store)
      if (this.hasSeenCoordinator) this.update()
    })
    state.watch(NEWCOMER_WAIT, isWait, (_member, _id, waitMs = 0) => {
      if (waitMs <= this.toldMs || node.clock.now() >= this.announcedAt + waitMs) return
      this.toldMs = waitMs
      this.passOn()
    })
    state.watch(MISSED_CLAIMS, flag, (member, id, hasMissed) => {
      if (id !== MISSED_CLAIMS + node.self.name) return
      // A newcomer has missed them too, but that is how a coordinator is removed.
      if (hasMissed && node.clock.now() > this.announcedAt + SPREAD_MS) this.ahead.add(member)
      else this.ahead.delete(member)
    })
    view.changes.add(() => this.update())
    this.stop = every(node.clock, TICK_MS, () => this.announceClaims())
  }

  /** Says for whom this process has to wait. */
  get obstacle(): string | undefined {
    const { clock, view } = this.node
    if (this.announcedAt === Number.POSITIVE_INFINITY) this.update()
    for (const [name, reliant] of this.reliants) {
      if (clock.now() < this.endOf(reliant) || view.provisional.names.includes(name)) {
        return `${name} may hold leases at a coordinator, and has yet to register them with the peers.`
      }
    }
    if (this.toldMs === 0 || clock.now() >= this.announcedAt + this.toldMs) return undefined
    return 'A process that gossip does not list may hold leases at a coordinator.'
  }

  get obstacleToClaims(): string | undefined {
    if (this.ahead.size === 0) return undefined
    return 'The others have switched to a coordinator while this process was cut off. Set HEARSAY_COORDINATOR for it.'
  }

  private passOn(): void {
    if (this.toldMs > 0) this.hidden.passOn(this.toldMs, this.announcedAt + this.toldMs)
  }

  /** A process that cannot decide anyway announces nothing, and so costs the coordinator's users nothing. */
  private update(): void {
    const { clock, membership, view } = this.node
    for (const member of membership.peers) this.note(member)
    for (const [name, reliant] of this.reliants) {
      const isGone = membership.get(name) === undefined && !view.provisional.names.includes(name)
      if (isGone && clock.now() >= this.endOf(reliant)) this.reliants.delete(name)
    }
    if (this.announcedAt < Number.POSITIVE_INFINITY) return
    const hasJoined = view.standingOf(membership.self.name)?.rank !== undefined
    if (hasJoined && !this.peers.isOutnumbered) this.announce(StoreUse.peers)
  }

  private announce(storeUse: number): void {
    const { clock, membership } = this.node
    membership.announceStore({ storeUse })
    if (this.announcedAt < Number.POSITIVE_INFINITY) return
    this.announcedAt = clock.now()
    this.passOn()
  }

  /** Even a process that cannot decide may inherit the last copy of a claim. */
  private announceClaims(): void {
    if (this.peers.claims.size === 0) return
    this.announce(StoreUse.peersWithClaims)
    this.stop()
  }

  /** A member that stands still has to be able to hear of this process before it goes on. */
  private endOf({ leaseMs, until }: Reliant): number {
    return Math.max(until, this.announcedAt - STUCK_MS) + Math.max(leaseMs, SHORTEST_WAIT_MS)
  }

  private note(member: PlainMember): void {
    const { name, storeUse, linkPort, isStuck } = member
    this.hasSeenCoordinator ||= storeUse >= StoreUse.coordinator
    const isOlder = storeUse === StoreUse.unknown && linkPort > 0
    const store = isOlder ? this.storeOfOlder(name) : undefined
    if (storeUse < StoreUse.coordinator && usesPeers(store)) {
      this.reliants.delete(name)
      return
    }
    const leaseMs = isOlder
      ? Math.max(ASSUMED_LEASE_MS, this.node.leaseMs)
      : announcedLeaseMs(storeUse)
    const now = this.node.clock.now()
    const former = this.reliants.get(name)?.until
    let until = Number.POSITIVE_INFINITY
    // An older release says `switching` first, and registers its leases when it next renews them.
    if (store === 'switching') until = Math.min(former ?? Number.NEGATIVE_INFINITY, now)
    else if (isStuck) until = Math.min(former ?? until, now - STUCK_MS)
    this.reliants.set(name, { leaseMs, until })
  }

  /** Its state is all there is to go by. Without that, it may use any store that was in use here. */
  private storeOfOlder(name: string): unknown {
    const { view, state } = this.node
    const standing = view.standingOf(name)
    if (standing === undefined) return this.hasSeenCoordinator ? 'coordinator' : undefined
    return standing.rank === undefined ? undefined : state.get(name, STORE)
  }

  /** A member that has failed may only be paused, so its leases have to run out. */
  private noteAbsent(name: string, how: 'left' | 'failed'): void {
    const reliant = this.reliants.get(name)
    if (reliant === undefined || how === 'left') this.reliants.delete(name)
    else {
      const until = Math.min(reliant.until, this.node.clock.now())
      this.reliants.set(name, { ...reliant, until })
    }
  }
}

import { every } from '../../common/timing.ts'
import type { HealthReason } from '../../node/health.ts'
import type { Joining } from '../../node/lifecycle/joining.ts'
import type { ClusterNode } from '../../node/node.ts'
import { announcesPeers, type PlainMember, StoreUse } from '../../runtime/member/messages.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import { reachesMinimum, type StoreAgreement } from '../identity/store-agreement.ts'
import type { ClaimEntry } from '../peers/machine/messages.ts'
import type { PeerStore } from '../peers/peer-store.ts'
import { MISSED_CLAIMS, STORE } from '../peers/protocol.ts'
import { attempt } from '../store/attempt.ts'
import type {
  ClaimRequest,
  Grant,
  HeldLease,
  LeaseRequest,
  LeaseStore,
} from '../store/lease-store.ts'
import { usesPeers } from './peers-gate.ts'

const TICK_MS = 500
const COPIES_AT_ONCE = 16
/** Marks the holder of a claim at the peers that the coordinator has already. */
const COORDINATED = '+'
const UNRECORDED =
  'This process could not tell the coordinator that others run without it. If you return to it later, stop all processes first.'

interface Holding {
  readonly held: HeldLease
  readonly deadline: number
  readonly lost: unknown
}

interface Parts {
  readonly agreement: StoreAgreement | undefined
  readonly joining: Joining
  readonly peers: PeerStore
  /** The leases that this process holds at any moment. */
  readonly held: Iterable<Holding>
}

/**
 * A coordinator's store, made safe for the rolling deploy that switches it on. While any process still
 * relies on the peers, a name must be won from both. Meanwhile the acceptors copy the peers' claims
 * to the coordinator. The peers never decide in its place.
 *
 * When that is over, the store is marked as established. Later processes then need no peer to decide.
 */
export class CoordinatedStore implements Omit<LeaseStore, 'release'> {
  private readonly node: ClusterNode
  private readonly joining: Joining
  private readonly store: LeaseStore
  private readonly peers: PeerStore
  private readonly held: Iterable<Holding>
  private readonly agreement: StoreAgreement | undefined
  private readonly cancelTicks: CancelTimer
  /** Until then, a process without the coordinator may hold a lease. */
  private mixedUntil = Number.NEGATIVE_INFINITY
  private wasMixed = false
  /** When it was last found switching. */
  private switchingAt = Number.NEGATIVE_INFINITY
  /** It has been the only store, and this process has not been cut off from a change since. */
  private hasBeenAlone = false
  /** A store that was never marked as established, nor used beside the peers, is not changing. */
  private mayChange = false
  private storeUse: number = StoreUse.unknown
  private readonly released = new WeakSet<HeldLease>()
  private renewalsAtPeers = 0
  private reserving: Promise<unknown> | undefined
  private cursor = 0
  private isCopying = false

  constructor(node: ClusterNode, { joining, peers, held, agreement }: Parts, leases: LeaseStore) {
    this.node = node
    this.joining = joining
    this.store = leases
    this.agreement = agreement
    this.peers = peers
    this.held = held
    node.view.changes.add(() => this.update())
    // After a block, the member may be gone again before the view changes.
    node.membership.present.add(({ storeUse }) => {
      if (announcesPeers(storeUse)) this.stayMixed()
    })
    // A process that comes back from a split would win the claims of the meantime again.
    node.membership.on('join', ({ member: { name } }) => {
      if (!this.hasBeenAlone || node.minimum === 1) return
      const { storeUse } = node.membership.peers.find((each) => each.name === name) ?? {}
      if (announcesPeers(storeUse)) node.state.set(MISSED_CLAIMS + name, true)
    })
    node.membership.absent.add((name) => node.state.set(MISSED_CLAIMS + name, undefined))
    this.cancelTicks = every(node.clock, TICK_MS, () => this.update())
  }

  /** Whether the coordinator can decide for a process that has not joined. */
  get needsNoPeers(): boolean {
    return this.agreement?.record?.isEstablished === true && !this.isSwitching
  }

  /** Whether some process still relies on the peers. */
  get isSwitching(): boolean {
    if (this.listsPeersUser || this.isCutOffFromChange) return true
    return processesWith(this.node, (store) => store !== 'coordinator').length > 0
  }

  start(): void {
    this.announce(false)
  }

  /** Brings the coordinator's record up to date. It never rejects. */
  async register(): Promise<void> {
    await this.agreement?.identify().catch(() => undefined)
    await this.establish()
  }

  reasons(): HealthReason[] {
    return this.agreement?.reasons() ?? []
  }

  stop(): void {
    this.cancelTicks()
    this.agreement?.stop()
    this.warnIfUnrecorded()
  }

  /** This may be the last process that knows the coordinator. */
  warnIfUnrecorded(): void {
    const { agreement, node } = this
    const mayBeMarked = agreement !== undefined && agreement.record?.isEstablished !== false
    if (node.isStarted && mayBeMarked && this.mayBeRemoved) node.leaving.warn(UNRECORDED)
  }

  get leaseMs(): number {
    return this.isSwitching ? Math.min(this.store.leaseMs, this.peers.leaseMs) : this.store.leaseMs
  }

  async claim(request: ClaimRequest, signal: AbortSignal): Promise<boolean> {
    await this.agreement?.verify()
    this.agreement?.check(request.ageMs)
    // Only live claims are copied, so a call from the time of the switch still has to ask the peers.
    const calledAt = this.node.clock.now() - request.ageMs
    const wasSwitching = this.isSwitching || calledAt <= this.switchingAt
    if (!(await this.store.claim(request, signal))) return false
    if (!wasSwitching && !this.isSwitching) return true
    return await this.peers.claim({ ...request, holder: COORDINATED + request.holder }, signal)
  }

  async acquire(
    requests: readonly LeaseRequest[],
    signal: AbortSignal,
  ): Promise<(Grant | undefined)[]> {
    await this.agreement?.verify()
    // A process with another store that has vanished may still hold its lease.
    this.agreement?.check(this.store.leaseMs)
    const wasSwitching = this.isSwitching
    if (!wasSwitching) {
      const grants = await this.store.acquire(requests, signal)
      if (!this.isSwitching) return grants
      throw new Error('A process without the coordinator has just joined.')
    }
    // The peers go first, because a reservation there is free to take back.
    const reserved = await this.peers.acquire(requests, signal)
    const wanted = requests.filter((_, index) => reserved[index] !== undefined)
    let grants: (Grant | undefined)[] = []
    try {
      if (wanted.length > 0) grants = await this.store.acquire(wanted, signal)
    } finally {
      // After a timeout the reservations may belong to the next attempt already.
      const refused = wanted.filter((_, index) => grants[index] === undefined && !signal.aborted)
      for (const request of refused) void this.peers.release(request)
    }
    return reserved.map((reservation) => reservation && grants.shift())
  }

  async renew(leases: readonly HeldLease[], signal: AbortSignal): Promise<boolean[]> {
    this.agreement?.check(0)
    if (!this.isSwitching) return await this.store.renew(leases, signal)
    const [renewed, reserved] = await Promise.all([
      this.store.renew(leases, signal),
      this.renewAtPeers(leases, signal),
    ])
    return leases.map((lease, index) => renewed[index] && reserved.has(lease))
  }

  async releaseAll(leases: readonly HeldLease[], signal: AbortSignal): Promise<void> {
    const { store, peers } = this
    for (const lease of leases) {
      this.released.add(lease)
      void peers.release(lease)
    }
    if (leases.length > 1 && store.releaseAll) await store.releaseAll(leases, signal)
    else await Promise.all(leases.map((lease) => store.release(lease, signal)))
  }

  /** Returns those that the peers confirm. A lease from before the switch is new to them. */
  private async renewAtPeers(
    leases: readonly HeldLease[],
    signal: AbortSignal,
  ): Promise<Set<HeldLease>> {
    const { peers } = this
    // A second request for a lease would queue behind the first.
    while (this.reserving !== undefined) await this.reserving.catch(() => undefined)
    signal.throwIfAborted()
    const missing = leases.filter((lease) => !peers.holds(lease) && !this.released.has(lease))
    // A refusal would end the lease, although the peers may only be holding back their grants.
    const reserving: Promise<unknown> = peers.acquire(missing, signal, true).finally(() => {
      if (this.reserving === reserving) this.reserving = undefined
      // A release could not free what had not been granted yet.
      for (const lease of missing) if (this.released.has(lease)) void peers.release(lease)
    })
    if (missing.length > 0) this.reserving = reserving
    this.renewalsAtPeers++
    try {
      await Promise.all([peers.renew(leases, signal), reserving])
      return new Set(leases.filter((lease) => peers.holds(lease)))
    } finally {
      this.renewalsAtPeers--
    }
  }

  /** A reservation that is left to lapse would refuse its own holder when the next switch begins. */
  private releaseReservations(): void {
    if (this.node.clock.now() < this.mixedUntil) return
    if (this.isSwitching || this.renewalsAtPeers > 0) return
    for (const { held } of this.held) void this.peers.release(held)
  }

  /** The mark is taken back when the coordinator is switched off, so that it can be switched on again. */
  private async establish(): Promise<void> {
    const { node, agreement, joining } = this
    if (this.mayBeRemoved) return await agreement?.setEstablished(false)
    const hasLooked = node.phase === 'ready' && joining.looksForOthers && !joining.isUnsure
    const isSwitched = !this.isSwitching && node.view.unknown.length === 0
    if (hasLooked && isSwitched) await agreement?.setEstablished(true)
  }

  /** On the smaller side of a split, only the coordinator's record shows a change of store. */
  private get isCutOffFromChange(): boolean {
    const isChanging = this.mayChange && this.agreement?.record?.isEstablished === false
    return isChanging && !reachesMinimum(this.node)
  }

  /** The last user of the coordinator may leave to a process that has yet to join. */
  private get mayBeRemoved(): boolean {
    const { membership, state, view, phase } = this.node
    if (this.isMixed) return true
    if (phase !== 'leaving') return false
    const successors = new Set(view.successors())
    const staying = membership.peers.filter(({ name }) => successors.has(name))
    const isUser = ({ name, storeUse }: PlainMember): boolean =>
      storeUse >= StoreUse.coordinator || !usesPeers(state.get(name, STORE))
    const mayUsePeers = ({ name, linkPort }: PlainMember): boolean =>
      linkPort > 0 && (state.instanceOf(name) === undefined || state.get(name, STORE) === 'peers')
    return staying.some(mayUsePeers) && !staying.some(isUser)
  }

  private get isMixed(): boolean {
    return this.listsPeersUser || processesWith(this.node, usesPeers).length > 0
  }

  /** Whether gossip lists a member that may decide by the peers alone, even if no link reaches it. */
  private get listsPeersUser(): boolean {
    const { membership, state, phase } = this.node
    // An older release says it only in its member state, which normally arrives while we join.
    const isFirstUse = phase !== 'joining' && this.agreement?.record?.isEstablished === false
    return membership.peers.some(
      ({ name, storeUse }) =>
        announcesPeers(storeUse) ||
        (storeUse === StoreUse.unknown && isFirstUse && state.instanceOf(name) === undefined),
    )
  }

  private stayMixed(): void {
    this.wasMixed = true
    this.mixedUntil = this.node.clock.now() + this.node.leaseMs + TICK_MS
  }

  /** Processes without the coordinator decide nothing until this one says that it is harmless. */
  private announce(isMixed: boolean): void {
    const isCovered = (each: Holding): boolean =>
      each.lost !== undefined || this.peers.covers(each.held, each.deadline)
    const isHarmless = isMixed && [...this.held].every(isCovered)
    const storeUse = isHarmless ? StoreUse.harmless : coordinatorUse(this.store.leaseMs)
    if (storeUse !== this.storeUse) this.node.membership.announceStore({ storeUse })
    this.storeUse = storeUse
  }

  private update(): void {
    const { clock, state, isStarted, phase } = this.node
    if (!isStarted) return
    if (this.isSwitching) this.switchingAt = clock.now()
    else this.hasBeenAlone ||= phase === 'ready'
    if (this.isCutOffFromChange) this.hasBeenAlone = false
    this.releaseReservations()
    // The last process that uses the peers may only seem to have crashed.
    const mayBeMixed = clock.now() < this.mixedUntil && this.node.view.provisional.size > 0
    const { isMixed } = this
    this.mayChange ||= isMixed || this.agreement?.record?.isEstablished === true
    // A newcomer may go by `harmless` until gossip has spread the next announcement.
    if (mayBeMixed || isMixed || this.storeUse === StoreUse.harmless) this.stayMixed()
    this.announce(isMixed)
    if (this.wasMixed && clock.now() >= this.mixedUntil) {
      this.wasMixed = false
      this.peers.warnOfLostClaims()
    }
    if (this.isCopying) return
    const { claims, cursor, isLast } = this.peers.claims.after(clock.now(), this.cursor)
    const missing = claims.filter(
      ([, leftMs, holder]) => leftMs > 0 && !holder.startsWith(COORDINATED),
    )
    const isCopied = isLast && missing.length === 0
    state.set(STORE, isCopied && clock.now() >= this.mixedUntil ? 'coordinator' : 'switching')
    void this.establish()
    if (isCopied) this.cursor = cursor
    else void this.copy(missing, cursor)
  }

  private async copy(claims: ClaimEntry[], cursor: number): Promise<void> {
    const { clock } = this.node
    this.isCopying = true
    try {
      while (claims.length > 0) {
        const copies = claims
          .splice(0, COPIES_AT_ONCE)
          .map(([name, ttlMs]) =>
            attempt(clock, (signal) =>
              this.store.claim({ name, holder: 'peers', ttlMs, ageMs: 0 }, signal),
            ),
          )
        await Promise.all(copies)
      }
      this.cursor = cursor
      clock.defer(() => this.update())
    } catch {
      // The next tick repeats this page, and until then the peers are still asked.
    }
    this.isCopying = false
  }
}

function coordinatorUse(leaseMs: number): number {
  const use = Math.ceil(Math.log2(leaseMs / 1_000)) + 1
  return Math.min(Math.max(use, StoreUse.coordinator), StoreUse.highest)
}

/** Names the processes that are known to use such a store. */
export function processesWith(
  { view, state }: ClusterNode,
  matches: (store: unknown) => boolean,
): string[] {
  return view.joined
    .map(({ name }) => name)
    .filter((name) => state.instanceOf(name) !== undefined && matches(state.get(name, STORE)))
}

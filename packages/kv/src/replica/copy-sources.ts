import type { UnfinishedCopy } from '../wire/unfinished-copy.ts'
import type { ReplicaHistory } from './history.ts'
import { type CopyReport, InheritedCopy, vouchesFor } from './inherited-copy.ts'
import { fromStored, type Offer, toStored } from './offer.ts'
import type { Peers, ReplicaPeer } from './peers.ts'
import type { ReplicaState } from './state.ts'
import type { Write } from './write.ts'

/** The maximum number of lost sources that are remembered. Later ones are ignored. */
const MAX_LOST = 16
/** The maximum number of copied members that are remembered. The most recently seen ones stay. */
const MAX_COPIED = 256
/** A peer that had not caught up with a source for this long may have been cut off from it. */
const MAX_LAG_MS = 10_000

interface CopiedMember {
  readonly name: string
  readonly firstMs: number
  readonly lastMs: number
}

type Shown = Pick<Offer, 'originId' | 'history' | 'leaves'>

/**
 * What we know about one peer as a replacement for a lost source.
 * - `untried`: we have yet to compare with the peer.
 * - `unproven`: every offered leaf has keys, but the peer has not vouched for the source. It may do
 *   so once it has finished its own copy.
 * - `ruled-out`: the peer was empty, or left offered leaves empty. New writes fill leaves too, and
 *   would in time hide the loss, so the peer gets no second try.
 */
type Candidate = 'untried' | 'unproven' | 'ruled-out'

interface LostSource {
  /** Undefined if the member went away before it had answered a comparison. */
  readonly offer: Offer | undefined
  /** The member's last checksum. */
  readonly sum: number
  readonly candidates: WeakMap<ReplicaPeer, Candidate>
}

/**
 * Remembers the members that went away before we had copied their keys. Catching up with the other
 * peers does not prove that we have those keys, because those peers may have been copying from the
 * same member. So we keep what the member has offered, and check whether that has arrived.
 *
 * In a busy store, some of the offer never arrives, because writes are replaced and tombstones end.
 * So it is also enough to catch up with a peer that reports having copied that member.
 *
 * Each member is in one of four states as a source:
 *
 *     new ── becomeOffering ──▶ offering ── becomeCopied ──▶ copied
 *      │                           │
 *      └─────── becomeLost ────────┴──▶ lost ── dismiss ──▶ (forgotten)
 *
 * Equal checksums take a new source straight to `copied`. A member that returns begins as a new
 * source, and its earlier process stays lost until those keys have arrived.
 *
 * While we wait for our first copy, the offering and lost sources are stored with the keys. After a
 * restart they are all lost sources, so a part of the keys is never taken for the whole.
 */
export class CopySources {
  /**
   * True while `ready()` or a starting agent has asked for the cluster's keys, and has not got them.
   * Only such a member makes others wait, so a loss at a long-running member delays no newcomer.
   */
  isWaiting = false
  private readonly state: ReplicaState
  private readonly peers: Peers
  /** The sources in the state `offering`. */
  private readonly offers = new WeakMap<ReplicaPeer, Offer>()
  /** The sources in the state `lost`. */
  private readonly lost = new Map<string, LostSource>()
  /** The latest period in which we kept up with each `copied` source, even if it has gone. */
  private readonly copiedAt = new Map<string, { first: number; last: number }>()
  private inherited = new InheritedCopy()
  /** The result of `storedParts` for the last batch. Undefined if the disk may hold anything else. */
  private saved: readonly unknown[] | undefined = []
  private readonly now: () => number

  constructor(state: ReplicaState, peers: Peers, now: () => number) {
    this.state = state
    this.peers = peers
    this.now = now
  }

  /** Whether we need the peers' reports, which only a comparison brings. */
  get wantsReports(): boolean {
    return this.lost.size > 0 || this.inherited.names.length > 0
  }

  /** Our own lost sources, and the sources that the member we have copied still waits for. */
  get lostNames(): string[] {
    return [...new Set([...this.lost.keys(), ...this.awaitedByDonor()])]
  }

  get hasUnsaved(): boolean {
    const { saved } = this
    const parts = this.storedParts()
    return saved?.length !== parts.length || parts.some((part, index) => part !== saved[index])
  }

  /** Returns the state to store with the next batch, or undefined if it has not changed. */
  takeUnsaved(): UnfinishedCopy | undefined {
    if (!this.hasUnsaved) return undefined
    this.saved = this.storedParts()
    if (!this.isWaiting) return { sources: [], inherited: [] }
    const offering = this.peers.all.map((peer) => ({
      name: peer.name,
      sum: peer.sum ?? 0,
      offer: this.offers.get(peer),
    }))
    const sources = [
      ...Array.from(this.lost, ([name, { sum, offer }]) => ({ name, sum, offer })),
      ...offering.filter(({ name, offer }) => offer !== undefined && !this.lost.has(name)),
    ]
    return {
      sources: sources
        .slice(0, MAX_LOST)
        .map(({ name, sum, offer }) => ({ name, sum, offers: offer ? [toStored(offer)] : [] })),
      inherited: this.inherited.awaited,
    }
  }

  markUnsaved(): void {
    this.saved = undefined
  }

  /** Resumes the wait of an earlier process. Call it once its entries are loaded. */
  restore({ sources, inherited }: UnfinishedCopy): void {
    if (sources.length + inherited.length === 0) return
    for (const { name, sum, offers } of sources) {
      const source: LostSource = {
        offer: offers.map(fromStored).at(0),
        sum,
        candidates: new WeakMap(),
      }
      if (!this.hasAll(source)) this.becomeLost(name, source)
    }
    this.inherited = InheritedCopy.awaiting(inherited)
    this.isWaiting ||= this.wantsReports
    this.markUnsaved()
  }

  /** Whether we have yet to copy this peer, or to look there for the keys of a lost source. */
  awaits(peer: ReplicaPeer): boolean {
    return !peer.isKnownEmpty && (!peer.isCopied || this.isUntried(peer))
  }

  isUntried(peer: ReplicaPeer): boolean {
    for (const source of this.lost.values())
      if (candidateOf(source, peer) === 'untried') return true
    return this.awaitedByDonor().length > 0 && !this.inherited.hasTried(peer)
  }

  /**
   * Records the peer's first answer in a comparison.
   * @param added the number of new entries that came with that answer, as a small store's do
   */
  offered(peer: ReplicaPeer, shown: Shown, added: number, report: CopyReport | undefined): void {
    const { entries } = this.state
    const emptyLeaves = [...shown.leaves.keys()].filter(
      (leaf) => entries.leafSum(leaf) === 0,
    ).length
    // The peer becomes our donor if it brings more entries than we had before its answer. It brings
    // those that came with the answer, and at least one for each leaf that is still empty here.
    if (emptyLeaves + added > entries.size - added) this.inherited = new InheritedCopy(peer, report)
    if (peer.isCopied) return
    this.becomeOffering(peer, shown, emptyLeaves)
    // A copy of large values ends with equal checksums, and should not wait for a further report.
    if (report !== undefined) this.inherited.release(peer, report)
  }

  /** Records that these leaves have arrived. They may become empty later, when tombstones end. */
  fetched(peer: ReplicaPeer, leaves: readonly number[]): void {
    for (const leaf of leaves) this.offers.get(peer)?.leaves.delete(leaf)
  }

  /** Records a write that the peer has sent without its value. */
  announced(peer: ReplicaPeer, { key, leaf }: Write): void {
    if (this.state.entries.get(key) === undefined) this.offers.get(peer)?.announced.set(leaf, key)
  }

  /**
   * Records that the copy from this peer has ended without a complete comparison. Returns true if
   * the awaited keys have arrived nevertheless, as they do when a leaving member hands them over.
   */
  interrupted(peer: ReplicaPeer): boolean {
    const { name, isCopied, sum = 0 } = peer
    const source: LostSource = { offer: this.offers.get(peer), sum, candidates: new WeakMap() }
    this.offers.delete(peer)
    if (isCopied || this.lost.has(name)) return false
    if (this.hasAll(source)) return true
    this.becomeLost(name, source)
    return false
  }

  left(peer: ReplicaPeer): void {
    const { name, sum = 0 } = peer
    const { donor } = this.inherited
    const hasArrived = this.interrupted(peer)
    // An inherited partial copy is whole once we have all keys of its source. A source that has
    // restarted empty proves nothing, since it holds at most the same part.
    if (hasArrived && sum !== 0 && sum !== donor?.sum) this.inherited.close(name)
    // Our half of the keys does not become whole because the member that gave it to us has gone.
    if (peer === donor) this.inherited = InheritedCopy.awaiting(this.awaitedByDonor())
    else this.inherited.retry()
  }

  /**
   * Call this whenever we turn out to have all writes of a peer.
   * @param report undefined if we have not asked for it, or have only seen equal checksums
   */
  caughtUp(peer: ReplicaPeer, report?: CopyReport): void {
    this.becomeCopied(peer)
    if (report !== undefined) this.inherited.caughtUp(peer, report)
    for (const [name, source] of this.lost) {
      const outcome = this.tryCandidate(name, source, peer, report)
      if (outcome === 'recovered') this.dismiss(name)
      else source.candidates.set(peer, outcome)
    }
  }

  /** Lists the members that we have copied, except those that have returned with keys that we lack. */
  copied(): CopiedMember[] {
    // The keys that we lack may have reached those members since we copied them.
    if (this.lost.size > 0) return []
    const age = (at: number): number => Math.max(0, Math.floor(this.now() - at))
    return [...this.copiedAt]
      .filter(([name]) => this.peers.get(name)?.isCopied !== false)
      .map(([name, { first, last }]) => ({ name, firstMs: age(first), lastMs: age(last) }))
  }

  /**
   * Returns the lost sources that a peer was in step with when they made their offer. A later copy
   * proves nothing, because the source may have restarted without its keys.
   */
  coveredBy(copied: readonly CopiedMember[] = []): string[] {
    return copied.flatMap(({ name, firstMs, lastMs }) => {
      const offer = this.lost.get(name)?.offer
      if (offer === undefined || !this.hasNewestWrite(offer)) return []
      const offerMs = this.now() - offer.receivedAt
      return firstMs > offerMs && lastMs < offerMs + MAX_LAG_MS ? name : []
    })
  }

  /** Lists the members, running or lost, whose keys we have copied only in part. */
  unfinished(): string[] {
    const isUnmet = (offer?: Offer): boolean => offer !== undefined && !this.hasReceived(offer)
    return [
      ...this.inherited.names,
      ...[...this.lost.keys()].filter((name) => isUnmet(this.lost.get(name)?.offer)),
      ...this.peers.all.filter((peer) => isUnmet(this.offers.get(peer))).map(({ name }) => name),
    ]
  }

  /** Lists the unfinished copies that a member which copies our keys must wait for too. */
  awaited(): string[] {
    if (!this.isWaiting) return []
    // Our donor may have crashed unnoticed. Other running members are at most a few writes ahead.
    const names = new Set([...this.lostNames, this.inherited.donor?.name])
    return this.unfinished().filter((name) => names.has(name))
  }

  /** Stops waiting for the keys of a lost source. Returns whether we were waiting for them. */
  dismiss(name: string): boolean {
    const wasAwaited = this.lostNames.includes(name)
    this.inherited.close(name)
    this.lost.delete(name)
    return wasAwaited
  }

  /** Identifies the state to store, cheaply. An offer is stored once, and again when it is lost. */
  private storedParts(): unknown[] {
    if (!this.isWaiting) return []
    const offers = this.peers.all.flatMap((peer) => this.offers.get(peer) ?? [])
    return [...this.lost.values(), ...offers, ...this.inherited.awaited]
  }

  private becomeOffering(peer: ReplicaPeer, shown: Shown, emptyLeaves: number): void {
    const before = this.offers.get(peer)
    // A member can restart, and lose its keys, before gossip notices that it was gone.
    if (before !== undefined && before.originId !== shown.originId) this.interrupted(peer)
    const announced = this.offers.get(peer)?.announced ?? new Map<number, string>()
    const hadEmptyLeaves =
      emptyLeaves > 0 || before?.hadEmptyLeaves === true || this.inherited.names.includes(peer.name)
    this.offers.set(peer, { ...shown, hadEmptyLeaves, announced, receivedAt: this.now() })
  }

  private becomeCopied(peer: ReplicaPeer): void {
    const { name, sum } = peer
    this.offers.delete(peer)
    // Keeping up with an empty member says nothing about the keys that it gets later.
    if (sum === 0) return
    const { copiedAt } = this
    const last = this.now()
    const before = copiedAt.get(name)
    // During a long gap, the member may have got keys, and lost them again in a restart.
    const first = before !== undefined && last - before.last <= MAX_LAG_MS ? before.first : last
    copiedAt.delete(name)
    const [oldest] = copiedAt.set(name, { first, last }).keys()
    if (copiedAt.size > MAX_COPIED) copiedAt.delete(oldest)
  }

  private becomeLost(name: string, source: LostSource): void {
    if (this.lost.size < MAX_LOST) this.lost.set(name, source)
  }

  /** Decides what having all writes of a peer means for the keys of a lost source. */
  private tryCandidate(
    name: string,
    source: LostSource,
    peer: ReplicaPeer,
    report: CopyReport | undefined,
  ): Candidate | 'recovered' {
    const { offer } = source
    const candidate = candidateOf(source, peer)
    const isSameProcess = offer !== undefined && offer.originId === report?.originId
    if (isSameProcess || this.hasAll(source)) return 'recovered'
    if (candidate === 'ruled-out') return candidate
    if (offer !== undefined) {
      if (!this.hasFilled(offer)) return 'ruled-out'
      // An answer can end in the middle of an empty leaf, which then only looks filled. Without
      // such a leaf, the peer need not vouch for the source.
      if (!offer.hadEmptyLeaves || offer.leaves.size === 0) return 'recovered'
    }
    if (peer.sum === 0) return 'ruled-out'
    if (report === undefined) return candidate
    return vouchesFor(name, peer, report) ? 'recovered' : 'unproven'
  }

  private awaitedByDonor(): string[] {
    return this.isWaiting ? this.inherited.awaited : []
  }

  /** Whether our own entries show that the source's keys have arrived, in whatever way. */
  private hasAll({ offer, sum }: LostSource): boolean {
    const { entries } = this.state
    if (offer === undefined) return sum === 0 || sum === entries.total
    if (this.hasReceived(offer)) return true
    const rest = [...offer.leaves]
    const hasRest = rest.length > 0 && rest.every(([leaf, each]) => entries.leafSum(leaf) === each)
    // The last checksum may come from a source that has restarted empty, and copied our part.
    return (hasRest || sum === entries.total) && this.hasFilled(offer)
  }

  /**
   * Whether we have received every write that the source had. A complete copy can fail this test,
   * because a write that is overwritten at once never leaves its member.
   */
  private hasReceived({ history }: Offer): boolean {
    if (history === undefined || history.isFull) return false
    return this.state.history.countMissed(history, new Map(), []) === 0
  }

  /** Whether the source's own newest write, or a later one, left the source before it went away. */
  private hasNewestWrite({ originId, history }: Offer): boolean {
    const newestIn = (each: ReplicaHistory): number =>
      each.list().find((origin) => origin.originId === originId)?.numbers.highest ?? 0
    return history !== undefined && newestIn(this.state.history) >= newestIn(history)
  }

  private hasFilled({ leaves, announced }: Offer): boolean {
    const { entries } = this.state
    return (
      [...leaves.keys()].every((leaf) => entries.leafSum(leaf) !== 0) &&
      [...announced.values()].every((key) => entries.get(key) !== undefined)
    )
  }
}

function candidateOf({ candidates }: LostSource, peer: ReplicaPeer): Candidate {
  return candidates.get(peer) ?? 'untried'
}

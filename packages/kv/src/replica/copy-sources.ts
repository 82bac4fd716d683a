import type { ReplicaHistory } from './history.ts'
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

/** What a peer has shown of its entries, before we had copied them all. */
interface Offer {
  readonly receivedAt: number
  /** The id of the peer's process. Undefined if the peer runs 0.6 or earlier. */
  readonly originId: string | undefined
  /** The writes that the peer had received. */
  readonly history: ReplicaHistory | undefined
  /** The leaves of the hash tree in which the peer has entries that we have not fetched. */
  readonly leaves: Set<number>
  /** Whether some of those leaves were empty here, as they are at a new member. */
  readonly hadEmptyLeaves: boolean
  /** For each leaf, one key whose large value the peer has announced but not sent. */
  readonly announced: Map<number, string>
}

interface LostSource {
  /** Undefined if the member went away before it had answered a comparison. */
  readonly offer: Offer | undefined
  /** The peers that we have caught up with since the loss, without getting the missing keys. */
  readonly tried: WeakSet<ReplicaPeer>
  /** Those of them that filled our leaves, but may have had only a part of the keys themselves. */
  readonly doubted: WeakSet<ReplicaPeer>
}

/**
 * Remembers the members that went away before we had copied their keys. Catching up with the other
 * peers does not prove that we have those keys, because those peers may have been copying from the
 * same member. So we keep what the member has offered, and check whether that has arrived.
 *
 * In a busy store, some of the offer never arrives, because writes are replaced and tombstones end.
 * So it is also enough to catch up with a peer that reports having copied that member.
 */
export class CopySources {
  private readonly state: ReplicaState
  private readonly offers = new WeakMap<ReplicaPeer, Offer>()
  private readonly lost = new Map<string, LostSource>()
  /** The members whose keys each peer had copied only in part, according to its last answer. */
  private readonly unfinishedAt = new WeakMap<ReplicaPeer, readonly string[]>()
  /** The latest period in which we kept up with each member, including members that have gone. */
  private readonly copiedAt = new Map<string, { first: number; last: number }>()
  private readonly now: () => number

  constructor(state: ReplicaState, now: () => number) {
    this.state = state
    this.now = now
  }

  get hasLost(): boolean {
    return this.lost.size > 0
  }

  get lostNames(): string[] {
    return [...this.lost.keys()]
  }

  /** Whether we have yet to copy this peer, or to look there for the keys of a lost source. */
  awaits(peer: ReplicaPeer): boolean {
    return !peer.isCopied || this.isUntried(peer)
  }

  isUntried(peer: ReplicaPeer): boolean {
    for (const { tried } of this.lost.values()) if (!tried.has(peer)) return true
    return false
  }

  /** Records the peer's first answer in a comparison. */
  offered(
    peer: ReplicaPeer,
    { originId, history, leaves }: Pick<Offer, 'originId' | 'history' | 'leaves'>,
  ): void {
    if (peer.isCopied) return
    const before = this.offers.get(peer)
    // A member can restart, and lose its keys, before gossip notices that it was gone.
    if (before !== undefined && before.originId !== originId) this.interrupted(peer)
    const announced = this.offers.get(peer)?.announced ?? new Map<number, string>()
    const hadEmptyLeaves =
      before?.hadEmptyLeaves === true ||
      [...leaves].some((leaf) => this.state.entries.leafSum(leaf) === 0)
    const receivedAt = this.now()
    this.offers.set(peer, { originId, history, leaves, hadEmptyLeaves, announced, receivedAt })
  }

  /** Records that these leaves have arrived. They may become empty later, when tombstones end. */
  fetched(peer: ReplicaPeer, leaves: readonly number[]): void {
    for (const leaf of leaves) this.offers.get(peer)?.leaves.delete(leaf)
  }

  /** Records a write that the peer has sent without its value. */
  announced(peer: ReplicaPeer, { key, leaf }: Write): void {
    if (this.state.entries.get(key) === undefined) this.offers.get(peer)?.announced.set(leaf, key)
  }

  /** Records that the copy from this peer has ended without a complete comparison. */
  interrupted(peer: ReplicaPeer): void {
    const { name, isCopied, sum = 0 } = peer
    const offer = this.offers.get(peer)
    this.offers.delete(peer)
    if (isCopied || this.lost.has(name) || this.lost.size >= MAX_LOST) return
    // A leaving member may have handed us all its entries, although no comparison has finished.
    const isComplete =
      offer === undefined ? sum === 0 || sum === this.state.entries.total : this.hasReceived(offer)
    if (!isComplete) this.lost.set(name, { offer, tried: new WeakSet(), doubted: new WeakSet() })
  }

  /**
   * Call this whenever we turn out to have all writes of a peer.
   * @param originId the id of the peer's process, if a comparison has shown it
   */
  caughtUp(peer: ReplicaPeer, originId?: string): void {
    this.offers.delete(peer)
    if (peer.sum !== 0) this.noteCopied(peer.name)
    for (const [name, { offer, tried, doubted }] of this.lost) {
      // New writes fill empty leaves too, and would in time hide the loss. So the leaves count only
      // once for each peer, right after we have copied that peer.
      const isFilled = !tried.has(peer) && (offer === undefined || this.hasFilled(offer))
      // An answer can end in the middle of a leaf, which then only looks filled. An empty peer, or
      // one whose own copy broke off, is no evidence that the rest has arrived.
      const mayHaveRest = peer.sum !== 0 && !this.unfinishedAt.get(peer)?.includes(name)
      const mayBeCut = offer === undefined || (offer.hadEmptyLeaves && offer.leaves.size > 0)
      if (isFilled) doubted.add(peer)
      const isRecovered =
        (isFilled && (mayHaveRest || !mayBeCut)) || (offer !== undefined && this.hasReceived(offer))
      const isBack = originId !== undefined && originId === offer?.originId
      if (isRecovered || isBack) this.lost.delete(name)
      else tried.add(peer)
    }
  }

  /** Lists the members that we have copied, except those that have returned with keys that we lack. */
  copied(peers: Peers): CopiedMember[] {
    // The keys that we lack may have reached those members since we copied them.
    if (this.hasLost) return []
    const age = (at: number): number => Math.max(0, Math.floor(this.now() - at))
    return [...this.copiedAt]
      .filter(([name]) => peers.get(name)?.isCopied !== false)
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

  /** Lists the members, running or lost, that have offered us writes that have not arrived. */
  unfinished(peers: Peers): string[] {
    const isUnmet = (offer?: Offer): boolean => offer !== undefined && !this.hasReceived(offer)
    return [
      ...this.lostNames.filter((name) => isUnmet(this.lost.get(name)?.offer)),
      ...peers.all.filter((peer) => isUnmet(this.offers.get(peer))).map(({ name }) => name),
    ]
  }

  /**
   * Records a peer's `unfinished` list. If a source goes away, only that list shows whether the
   * peer has just a part of its keys.
   */
  reportedUnfinished(peer: ReplicaPeer, names: readonly string[] = []): void {
    for (const name of this.unfinishedAt.get(peer) ?? []) {
      const source = this.lost.get(name)
      // The peer has finished that copy, so it is worth another try.
      if (source?.doubted.has(peer) === true && !names.includes(name)) source.tried.delete(peer)
    }
    this.unfinishedAt.set(peer, names)
  }

  /** Stops waiting for the keys of a lost source. Returns whether we were waiting for them. */
  dismiss(name: string): boolean {
    return this.lost.delete(name)
  }

  private noteCopied(name: string): void {
    const { copiedAt } = this
    const last = this.now()
    const before = copiedAt.get(name)
    // During a long gap, the member may have got keys, and lost them again in a restart.
    const first = before !== undefined && last - before.last <= MAX_LAG_MS ? before.first : last
    copiedAt.delete(name)
    const [oldest] = copiedAt.set(name, { first, last }).keys()
    if (copiedAt.size > MAX_COPIED) copiedAt.delete(oldest)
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
      [...leaves].every((leaf) => entries.leafSum(leaf) !== 0) &&
      [...announced.values()].every((key) => entries.get(key) !== undefined)
    )
  }
}

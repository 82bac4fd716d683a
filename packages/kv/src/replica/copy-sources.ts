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
  /** The peer's checksums of the leaves in which it has entries that we have not fetched. */
  readonly leaves: Map<number, number>
  /** Whether some of those leaves were empty here before the copy, as they are at a new member. */
  readonly hadEmptyLeaves: boolean
  /** For each leaf, one key whose large value the peer has announced but not sent. */
  readonly announced: Map<number, string>
}

interface LostSource {
  /** Undefined if the member went away before it had answered a comparison. */
  readonly offer: Offer | undefined
  /** The member's last checksum. */
  readonly sum: number
  /**
   * The peers that we have caught up with since the loss, and whether each may still replace the
   * source once it has finished its own copy.
   */
  readonly tried: WeakMap<ReplicaPeer, boolean>
}

/** What a peer said about itself at the start of a comparison. */
export interface CopyReport {
  readonly originId: string | undefined
  /** The members whose keys it has copied only in part. Releases up to 0.10 name none. */
  readonly unfinished: readonly string[]
  /** Whether most of our leaves were empty there, as they are at a peer with only new writes. */
  readonly isSparse: boolean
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
  /** The unfinished copies of the peer that gave us most of our keys. Ours are no more complete. */
  private inherited: { readonly from?: ReplicaPeer; names: readonly string[] } = { names: [] }
  /** The latest period in which we kept up with each member, including members that have gone. */
  private readonly copiedAt = new Map<string, { first: number; last: number }>()
  private readonly now: () => number

  constructor(state: ReplicaState, now: () => number) {
    this.state = state
    this.now = now
  }

  /** Whether we need the peers' reports, which only a comparison brings. */
  get wantsReports(): boolean {
    return this.lost.size > 0 || this.inherited.names.length > 0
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
    unfinished: readonly string[] = [],
  ): void {
    const { entries } = this.state
    const emptyLeaves = [...leaves.keys()].filter((leaf) => entries.leafSum(leaf) === 0).length
    if (emptyLeaves > entries.size) this.inherited = { from: peer, names: unfinished }
    if (peer.isCopied) return
    const before = this.offers.get(peer)
    // A member can restart, and lose its keys, before gossip notices that it was gone.
    if (before !== undefined && before.originId !== originId) this.interrupted(peer)
    const announced = this.offers.get(peer)?.announced ?? new Map<number, string>()
    const hadEmptyLeaves =
      emptyLeaves > 0 || before?.hadEmptyLeaves === true || this.inherited.names.includes(peer.name)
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
    const source = { offer, sum, tried: new WeakMap<ReplicaPeer, boolean>() }
    // A leaving member may have handed us all its entries, although no comparison has finished.
    if (!this.hasAll(source)) this.lost.set(name, source)
  }

  left(peer: ReplicaPeer): void {
    const { name, isCopied, sum = 0 } = peer
    // An inherited partial copy is whole once we have all keys of its source. A source that has
    // restarted empty proves nothing, since it holds at most the same part.
    const hadMore = !isCopied && sum !== 0 && sum !== this.inherited.from?.sum
    const offer = this.offers.get(peer)
    if (hadMore && !this.lost.has(name) && this.hasAll({ offer, sum })) this.dismiss(name)
    this.interrupted(peer)
    // Otherwise new members could pass these names on to each other for ever.
    if (this.inherited.from === peer) this.inherited = { names: [] }
  }

  /**
   * Call this whenever we turn out to have all writes of a peer.
   * @param report undefined if we have not asked for it, or have only seen equal checksums
   */
  caughtUp(peer: ReplicaPeer, report?: CopyReport): void {
    this.offers.delete(peer)
    const hasKeys = peer.sum !== 0
    if (hasKeys) this.noteCopied(peer.name)
    // A peer whose own copy has not begun, or broke off, is no evidence that the rest has arrived.
    const mayHaveRest = (name: string): boolean =>
      hasKeys && report !== undefined && !report.isSparse && !report.unfinished.includes(name)
    this.inherited.names = this.inherited.names.filter((name) => !mayHaveRest(name))
    for (const [name, source] of this.lost) {
      const { offer, tried } = source
      // New writes fill empty leaves too, and would in time hide the loss. So a peer that has once
      // left some leaves empty gets no second try.
      const isFilled = tried.get(peer) !== false && (offer === undefined || this.hasFilled(offer))
      // An answer can end in the middle of a leaf, which then only looks filled.
      const mayBeCut = offer === undefined || (offer.hadEmptyLeaves && offer.leaves.size > 0)
      const isBack = offer?.originId !== undefined && offer.originId === report?.originId
      const isReplaced = isFilled && (mayHaveRest(name) || !mayBeCut)
      const mayReplace = isFilled && hasKeys
      if (isReplaced || isBack || this.hasAll(source)) this.dismiss(name)
      else if (report !== undefined || !mayReplace) tried.set(peer, mayReplace)
    }
  }

  /** Lists the members that we have copied, except those that have returned with keys that we lack. */
  copied(peers: Peers): CopiedMember[] {
    // The keys that we lack may have reached those members since we copied them.
    if (this.lost.size > 0) return []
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

  /** Lists the members, running or lost, whose keys we have copied only in part. */
  unfinished(peers: Peers): string[] {
    const isUnmet = (offer?: Offer): boolean => offer !== undefined && !this.hasReceived(offer)
    return [
      ...this.inherited.names,
      ...this.lostNames.filter((name) => isUnmet(this.lost.get(name)?.offer)),
      ...peers.all.filter((peer) => isUnmet(this.offers.get(peer))).map(({ name }) => name),
    ]
  }

  /** Stops waiting for the keys of a lost source. Returns whether we were waiting for them. */
  dismiss(name: string): boolean {
    this.inherited.names = this.inherited.names.filter((each) => each !== name)
    return this.lost.delete(name)
  }

  /** Whether our own entries show that the source's keys have arrived, in whatever way. */
  private hasAll({ offer, sum }: Omit<LostSource, 'tried'>): boolean {
    const { entries } = this.state
    if (offer === undefined) return sum === 0 || sum === entries.total
    if (this.hasReceived(offer)) return true
    const rest = [...offer.leaves]
    const hasRest = rest.length > 0 && rest.every(([leaf, each]) => entries.leafSum(leaf) === each)
    // The last checksum may come from a source that has restarted empty, and copied our part.
    return (hasRest || sum === entries.total) && this.hasFilled(offer)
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
      [...leaves.keys()].every((leaf) => entries.leafSum(leaf) !== 0) &&
      [...announced.values()].every((key) => entries.get(key) !== undefined)
    )
  }
}

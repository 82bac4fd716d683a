import { kvLimits } from '../limits.ts'
import {
  FIRST_COMPARISON_REQUEST,
  type MessageOf,
  type Responder,
  WANTS_COPIES,
} from '../wire/message.ts'
import type { ReplicaCore } from './core.ts'
import { allLeaves } from './hash-tree.ts'
import { ReplicaHistory } from './history.ts'
import type { IncomingWrites } from './inbox.ts'
import type { CopyReport } from './inherited-copy.ts'
import type { LongAbsence } from './long-absence.ts'
import type { ReplicaPeer } from './peers.ts'
import type { Origin, Write } from './write.ts'

const MAX_PAUSE_MS = 30_000
const MAX_TRIES = 4
/**
 * Stops a peer that invents keys from keeping a comparison running forever. Once the peer has sent
 * this many keys for one leaf of the hash tree, each further reply must contain a write that we
 * accept. Otherwise we skip the leaf. Real leaves are far smaller.
 */
const MAX_OFFERED_KEYS = 65_536

/** A caller's interest in some keys. Under a stream of large writes, few comparisons bring all keys. */
interface Interest {
  readonly prefix: string
  /** Called if we have the peer's writes under the prefix when the comparison ends, or have no room. */
  onFetched(): void
}

interface Comparison {
  /** Removed as soon as a write under its prefix is left out. */
  interest: Interest | undefined
  readonly peer: ReplicaPeer
  readonly startedAt: number
  readonly wantsAll: boolean
  /** The request that is waiting for an answer. It is resent if the answer does not come. */
  pending: MessageOf<'compare'> | MessageOf<'lack'>
  /** When the pending request was first sent, and when it was last sent. */
  askedAt: number
  sentAt: number
  tries: number
  leaves: number[]
  /**
   * The writes that the peer has sent so far for the current leaf, as digests by key. A large leaf
   * takes several answers, and we may refuse some of its writes. The next request lists these
   * digests as known, so that the peer moves on to the rest of the leaf. `MAX_OFFERED_KEYS` keeps
   * refused writes from growing this map without end.
   */
  readonly offered: Map<string, number>
  /**
   * The writes that the peer had received when the comparison began. Undefined if we did not ask
   * for them.
   */
  history: ReplicaHistory | undefined
  /**
   * The id of the peer's process, and the time up to which it has expired values or evicted
   * tombstones. Both come from its last answer. Undefined until it has answered.
   */
  evidence: Responder | undefined
  /** Our writes that the peer has received but no longer holds. */
  readonly absent: Write[]
  /**
   * Our writes of keys for which the peer has sent a value that we did not accept, usually an older
   * one. The peer still has those keys, so it cannot have deleted them.
   */
  readonly ahead: Set<Write>
  /**
   * We must not merge the peer's history of received writes if an entry may have changed unnoticed
   * after we compared it. So we skip the merge if any of these three values has changed since the
   * comparison began. `self` is our identity as a writer. `oldPushes` counts the pushes that
   * brought a value so old that the peer may have deleted it. `undone` counts the local writes that
   * were undone.
   */
  readonly self: Origin
  readonly oldPushes: number
  readonly undone: number
  /** The lost sources whose keys the peer had copied. */
  replaces: readonly string[]
  report: CopyReport | undefined
  taken: number
  isWhole: boolean
}

/**
 * Finds and fetches the writes that a peer has and we lack, by comparing the two hash trees:
 *
 *     we                                            the peer
 *     compare: sums of our 64 groups ─────────────▶
 *              ◀───────────────── differences: the 64 leaf sums of each group that differs
 *     lack:    digests of our writes in the leaves that differ ─▶
 *              ◀───────────────── missing: the writes that we do not have     (repeated as needed)
 *
 * Writes flow only to the replica that asks. The peer runs its own comparison to get the writes that
 * it lacks. After a complete comparison, we have every write that the peer had at the start, or a
 * later write of the same key. If we also hold no value that the peer knows to be deleted (see
 * `long-absence.ts`), we merge the peer's history of received writes into ours.
 *
 * Only one comparison runs at a time, so that each write is fetched only once.
 */
export class Comparisons {
  /**
   * The numbers of our requests, also those for a status, count from this random one. So we do not
   * take an answer to an earlier process with our name for our own.
   */
  readonly requestBase: number
  private readonly core: ReplicaCore
  private readonly inbox: IncomingWrites
  private readonly absence: LongAbsence
  private current: Comparison | undefined
  /**
   * A finished comparison that is waiting for `mergeHistory`. The merge can proceed once our local
   * writes up to sequence number `number` are stored.
   */
  private unmerged: { readonly comparison: Comparison; readonly number: number } | undefined
  /** The peers whose last comparison ended without an answer. */
  private readonly silent = new WeakSet<ReplicaPeer>()
  private requests: number
  private nextAt = Number.NEGATIVE_INFINITY
  private nextHistoryAt = Number.NEGATIVE_INFINITY

  constructor(core: ReplicaCore, inbox: IncomingWrites, absence: LongAbsence) {
    this.core = core
    this.inbox = inbox
    this.absence = absence
    this.requestBase = FIRST_COMPARISON_REQUEST + core.random(2 ** 32)
    this.requests = this.requestBase
  }

  /**
   * Whether it is time to request a peer's history of received writes again. The interval grows
   * with the size of our own history.
   */
  get wantsHistory(): boolean {
    return this.core.at.now >= this.nextHistoryAt
  }

  /**
   * Starts a comparison with a peer. Does nothing if another comparison is running, if the storage
   * is overloaded, or if the pause between comparisons has not passed.
   * @param wantsAll whether to fetch every write, because the digests are equal but the expiry
   * times differ
   */
  begin(peer: ReplicaPeer, wantsAll = false, interest?: Interest): void {
    const { core } = this
    const { now } = core.at
    if (this.current !== undefined || this.inbox.isOverloaded || now < peer.nextComparisonAt) return
    if (now < this.nextAt && peer.isCaughtUpWith) return
    core.counters.comparisons++
    this.unmerged = undefined
    const wantsHistory = this.wantsHistory || !peer.isCaughtUpWith || peer.reported.size > 0
    // A member that we have yet to copy may go away during this comparison.
    const wantsCopied =
      core.sources.wantsReports || core.peers.all.some(({ isCopied }) => !isCopied)
    const pending: MessageOf<'compare'> = {
      type: 'compare',
      request: ++this.requests + (wantsCopied ? WANTS_COPIES : 0),
      wantsHistory: wantsHistory && !wantsAll,
      sums: core.state.entries.groupSums(),
    }
    this.current = {
      interest,
      peer,
      startedAt: now,
      wantsAll,
      pending,
      askedAt: now,
      sentAt: now,
      tries: 1,
      leaves: [],
      offered: new Map(),
      history: undefined,
      evidence: undefined,
      absent: [],
      ahead: new Set(),
      self: core.state.self,
      oldPushes: this.inbox.oldPushes,
      undone: core.state.ownWrites.undone,
      replaces: [],
      report: undefined,
      taken: 0,
      isWhole: true,
    }
    this.ask(this.current)
  }

  /** Like `begin`, but without any pause. Returns whether the comparison has started. */
  beginNow(peer: ReplicaPeer, interest: Interest): boolean {
    if (this.current !== undefined || this.inbox.isOverloaded) return false
    peer.pauseMs = 0
    peer.nextComparisonAt = this.nextAt = this.core.at.now
    this.begin(peer, false, interest)
    return true
  }

  abandon(peer: ReplicaPeer): void {
    if (this.current?.peer === peer) this.current = undefined
  }

  /** Resends an unanswered request, after a longer timeout each time, and finally gives up. */
  round(): void {
    const { current } = this
    const { at, settings } = this.core
    if (current === undefined) return
    const { sentAt, tries } = current
    if (at.now - sentAt < settings.answerMs * Math.min(tries, MAX_TRIES)) return
    if (tries < MAX_TRIES || this.isWorthWaiting(current)) {
      current.tries++
      this.ask(current)
      return
    }
    this.silent.add(current.peer)
    this.fail(current)
  }

  /** Whether an overdue answer may be crossing a slow line, and should keep other peers waiting. */
  private isWorthWaiting({ peer, askedAt, pending }: Comparison): boolean {
    // Large values that the peer is sending first arrive without a comparison.
    if (!this.core.mayBeUnderWay(peer.name, askedAt) || this.inbox.isFetchingFrom(peer))
      return false
    // A peer that has not answered at all may have a hanging disk, so the others get their turn.
    const isNext = (other: ReplicaPeer): boolean =>
      other !== peer && other.differences > 0 && !this.silent.has(other)
    return pending.type === 'lack' || !this.core.peers.all.some(isNext)
  }

  differences(peer: ReplicaPeer, answer: MessageOf<'differences'>): void {
    const { current } = this
    if (current?.peer !== peer || current.pending.request !== answer.request) return
    if (current.pending.type !== 'compare') return
    const { evidence } = answer
    this.silent.delete(peer)
    current.evidence = evidence
    current.replaces = this.core.sources.coveredBy(answer.copied)
    if (current.pending.wantsHistory) {
      current.history = new ReplicaHistory()
      current.history.merge(answer.history)
    }
    const { state } = this.core
    const sizeBefore = state.entries.size
    // A peer with a small store includes its writes in this answer. A write that we do not accept
    // here is not lost: its leaf of the hash tree still differs, so the loop below requests that
    // leaf.
    current.taken += this.inbox.receive(peer, evidence.writes).taken
    const differing = state.entries.differingLeaves(answer.groups)
    for (const [leaf, sum] of differing) {
      // A sum of 0 means that the peer has no writes in this leaf of the hash tree, so there is
      // nothing to request. That is true for most leaves of a new peer.
      if (sum === 0) this.findAbsent(current, leaf, () => true)
      else current.leaves.push(leaf)
    }
    const { originId } = evidence
    const { unfinished = [], awaited = [] } = answer
    if (answer.request >= WANTS_COPIES) {
      const filledHere = allLeaves().filter((leaf) => state.entries.leafSum(leaf) !== 0).length
      const emptyThere = differing.size - current.leaves.length
      current.report = { originId, unfinished, awaited, isSparse: emptyThere > filledHere / 2 }
    }
    const { history } = current
    const leaves = new Map([...differing].filter(([, sum]) => sum !== 0))
    const added = state.entries.size - sizeBefore
    this.core.sources.offered(peer, { originId, history, leaves }, added, current.report)
    if (current.wantsAll) current.leaves = allLeaves()
    this.askOrEnd(current)
  }

  missing(peer: ReplicaPeer, answer: MessageOf<'missing'>): void {
    const { current } = this
    if (current?.peer !== peer || current.pending.request !== answer.request) return
    if (current.pending.type !== 'lack') return
    // If the peer has restarted during the comparison, its earlier answers came from a process that
    // no longer exists, and cannot be relied on.
    const isRestarted = answer.evidence.originId !== current.evidence?.originId
    if (isRestarted || (answer.doneLeaves === 0 && answer.writes.length === 0)) {
      this.fail(current)
      return
    }
    const asked = current.pending.leaves.length
    const { taken, isWhole } = this.inbox.receive(peer, answer.writes)
    const { state, time } = this.core
    for (const write of answer.writes) {
      const ours = write.isHeld || write.isOver(time) ? undefined : state.entries.get(write.key)
      if (ours !== undefined) current.ahead.add(ours)
      if (write.isAnnounced(time)) this.core.sources.announced(peer, write)
    }
    if (!isWhole && answer.writes.some((write) => this.lacks(write, current.interest))) {
      current.interest = undefined
    }
    current.taken += taken
    current.isWhole &&= isWhole && answer.isWhole
    const done = current.leaves.splice(0, Math.min(asked, answer.doneLeaves))
    if (done.length > 0) current.offered.clear()
    const hadRoom = answer.isWhole && !state.isFull && !this.inbox.isOverloaded
    if (hadRoom) this.core.sources.fetched(peer, done)
    const hasNewKeys = noteOffered(current, answer.writes)
    // If the answer brought nothing new for the current leaf of the hash tree, skip that leaf.
    // Otherwise we could request it forever.
    if (done.length === 0 && taken === 0 && !hasNewKeys) {
      current.isWhole = false
      if (!state.isFull) current.interest = undefined
      current.offered.clear()
      done.push(...current.leaves.splice(0, 1))
    }
    current.evidence = answer.evidence
    if (answer.evidence.surplus.length > 0) {
      const surplus = new Set(answer.evidence.surplus)
      for (const leaf of done) this.findAbsent(current, leaf, ({ digest }) => surplus.has(digest))
    }
    // Size the next request by how many leaves of the hash tree this answer has covered. Listing
    // thousands of leaves is wasteful if an answer has room for only a few.
    this.askOrEnd(current, 64 + 2 * answer.doneLeaves)
  }

  /**
   * Merges the peer's history of received writes into ours after a comparison.
   *
   * The merge is safe only if we hold no value that the peer knows to be deleted. A local write may
   * have just replaced such a value. If the disk refuses that write, the value returns. So this
   * method does nothing until such writes are stored.
   */
  mergeHistory(): void {
    const { state } = this.core
    const { ownWrites } = state
    if (this.unmerged === undefined || ownWrites.settledNumber < this.unmerged.number) return
    const { history, oldPushes, self, undone } = this.unmerged.comparison
    this.unmerged = undefined
    if (self !== state.self || undone !== ownWrites.undone || oldPushes !== this.inbox.oldPushes)
      return
    if (state.keyCount > 0) state.caughtUpAt = this.core.time
    const { sum } = state.history
    state.history.merge(history?.list() ?? [])
    // Skip the save if the merge changed nothing. Our replies to peers wait for any pending save.
    // In a busy process, even a needless save delays them by a whole turn of the event loop.
    if (state.history.sum !== sum) state.markUnsaved()
  }

  private lacks(write: Write, interest: Interest | undefined): boolean {
    const { entries, isFull } = this.core.state
    if (interest === undefined || isFull || !write.key.startsWith(interest.prefix)) return false
    const held = entries.get(write.key)
    return held === undefined || write.isLaterThan(held)
  }

  private findAbsent(
    { absent, history }: Comparison,
    leaf: number,
    isSurplus: (write: Write) => boolean,
  ): void {
    if (history === undefined) return
    for (const write of this.core.state.entries.writesIn(leaf)) {
      if (isSurplus(write) && history.has(write.origin.id, write.number)) absent.push(write)
    }
  }

  /** Ends a comparison in which the peer did not answer, restarted, or sent an empty answer. */
  private fail(current: Comparison): void {
    this.core.counters.comparisonsFailed++
    this.end(current, false)
  }

  private askOrEnd(current: Comparison, maxLeaves = current.leaves.length): void {
    if (current.leaves.length === 0) {
      this.end(current, current.isWhole)
      this.adoptHistory(current)
      current.interest?.onFetched()
      if (!current.isWhole) return
      for (const name of current.replaces) this.core.sources.dismiss(name)
      this.core.sources.caughtUp(current.peer, current.report)
      return
    }
    const { entries, isFull, room: free } = this.core.state
    // The request tells the peer how many bytes we have room for, and the peer leaves out values
    // that do not fit. But a running store reports that it is full only after it has refused a
    // write. So overstate the room until then, to make the peer send a value that we can refuse.
    const room = Math.min(free + (isFull ? 0 : kvLimits.valueBytes), Number.MAX_SAFE_INTEGER)
    const leaves: { leaf: number; digests: number[] }[] = []
    let count = 0
    for (const leaf of current.leaves.slice(0, maxLeaves)) {
      const known = current.wantsAll ? [] : entries.writesIn(leaf)
      let digests = Array.from(known, ({ digest }) => digest)
      if (leaves.length === 0) digests = [...new Set([...digests, ...current.offered.values()])]
      count += digests.length
      if (leaves.length > 0 && count > kvLimits.questionDigests) break
      leaves.push({ leaf, digests })
    }
    current.pending = { type: 'lack', request: ++this.requests, room, leaves }
    current.askedAt = this.core.at.now
    current.tries = 1
    this.ask(current)
  }

  private ask(current: Comparison): void {
    current.sentAt = this.core.at.now
    this.core.send(current.peer.name, current.pending)
  }

  private end({ peer, taken, startedAt }: Comparison, isWhole: boolean): void {
    const { at, settings } = this.core
    this.current = undefined
    this.nextAt = startedAt + settings.compareMs
    peer.differences = 0
    // If the comparison brought no new write, wait longer before the next one.
    peer.pauseMs =
      taken > 0 ? 0 : Math.min(MAX_PAUSE_MS, Math.max(settings.compareMs, peer.pauseMs * 2))
    peer.nextComparisonAt = at.now + peer.pauseMs
    peer.wasCaughtUpWith ||= peer.isCaughtUpWith
    peer.isCaughtUpWith = isWhole
  }

  /**
   * Finishes a comparison. Our values that the peer has received but no longer holds may have been
   * deleted long ago, so `LongAbsence` decides what happens to them. If no such value remains, the
   * peer's history of received writes is merged into ours.
   */
  private adoptHistory(comparison: Comparison): void {
    const { peer, history, evidence, absent, ahead, isWhole } = comparison
    const { core, absence } = this
    const { at, state, time } = core
    if (history === undefined || evidence === undefined || comparison.self !== state.self) return
    for (const { originId, numbers } of history.list())
      core.checkOwnNumber(originId, numbers.highest)
    // `absent` lists our writes that the peer no longer holds. They count as deleted only if we
    // missed none of the peer's writes (`isWhole`). A write that we missed may be a newer value of
    // one of those keys.
    if (isWhole) this.nextHistoryAt = at.now + 1_000 + 100 * state.history.size
    // Ignore a peer whose clock is far ahead, because it has expired keys that are still valid.
    const { discardedUntil } = evidence
    if (discardedUntil > time + Math.max(absence.youngMs, core.settings.maxSkewMs)) return
    const isAbsent = (write: Write): boolean =>
      state.live(write.key, time) === write &&
      // Do not mistake an expiry for a deletion. The peer's clock may be slightly ahead, so a value
      // can expire there first. An expired value leaves a tombstone, but a full store may evict
      // that too.
      !write.isOver(discardedUntil) &&
      !ahead.has(write) &&
      history.has(write.origin.id, write.number)
    for (const write of peer.reported) if (!isAbsent(write)) peer.reported.delete(write)
    if (!isWhole) {
      if (peer.isReportComplete) absence.settle(peer, { history, absent: [...peer.reported] })
      return
    }
    peer.reported.clear()
    if (!absence.settle(peer, { history, absent: absent.filter(isAbsent) })) return
    this.unmerged = { comparison, number: state.ownWrites.hidingNumber }
    this.mergeHistory()
  }
}

/**
 * Records in `offered` the writes that the peer has sent for the leaf of the hash tree that is
 * being fetched. Returns whether any of their keys is new, and false once there are too many keys.
 */
function noteOffered({ leaves, offered }: Comparison, writes: readonly Write[]): boolean {
  const before = offered.size
  for (const { key, leaf, digest } of writes) if (leaf === leaves[0]) offered.set(key, digest)
  return offered.size > before && offered.size <= MAX_OFFERED_KEYS
}

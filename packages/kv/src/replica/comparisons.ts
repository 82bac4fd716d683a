import { kvLimits } from '../limits.ts'
import { type MessageOf, type Responder, WANTS_EVIDENCE } from '../wire/message.ts'
import type { ReplicaCore } from './core.ts'
import { allLeaves } from './hash-tree.ts'
import { ReplicaHistory } from './history.ts'
import type { IncomingWrites } from './inbox.ts'
import type { LongAbsence } from './long-absence.ts'
import type { ReplicaPeer } from './peers.ts'
import type { Origin, Write } from './write.ts'

const MOST_PAUSE_MS = 30_000
const MOST_TRIES = 4
/**
 * The maximum number of keys that a peer may send us for one leaf of the hash tree. Real leaves are
 * far smaller, so this only stops a peer that invents keys.
 */
const MAX_OFFERED_KEYS = 65_536

interface Comparison {
  readonly peer: ReplicaPeer
  readonly startedAt: number
  readonly wantsAll: boolean
  /** The request that is waiting for an answer. It is resent if the answer does not come. */
  pending: MessageOf<'compare'> | MessageOf<'lack'>
  sentAt: number
  tries: number
  leaves: number[]
  /**
   * The digests, by key, that the peer has offered so far in the first of `leaves`, if that leaf
   * needs several answers. The next request lists them. Otherwise the peer would repeat the writes
   * that we did not accept, and never reach the rest of the leaf. The size is limited to
   * `MAX_OFFERED_KEYS` plus one answer.
   */
  readonly offered: Map<string, number>
  /**
   * The writes that the peer had received when the comparison began. Undefined if we did not ask
   * for them.
   */
  history: ReplicaHistory | undefined
  /**
   * The id of the peer's process and its `ReplicaState.discardedUntil`, from its last answer.
   * Undefined if the peer runs 0.6 or earlier.
   */
  evidence: Responder | undefined
  /**
   * Our values that the peer has received but no longer holds. Undefined if we cannot determine
   * them.
   */
  absent: Write[] | undefined
  /**
   * Used only with a peer on 0.6 or earlier, which does not list the writes that it lacks. For each
   * differing leaf, this has the peer's sum, and whether we held values there that are old enough
   * to have been deleted.
   */
  readonly expected: Map<number, { readonly sum: number; readonly hadOld: boolean }>
  /**
   * Our writes of keys for which the peer has offered an earlier value. The peer has not deleted
   * those keys.
   */
  readonly ahead: Set<Write>
  /**
   * Our origin (the identity under which we write), `IncomingWrites.oldPushes` and
   * `OwnWrites.undone` when the comparison began. If any of the three changes, leaves that were
   * already compared may have changed, and the peer's history is not merged.
   */
  readonly self: Origin
  readonly oldPushes: number
  readonly undone: number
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
  private readonly core: ReplicaCore
  private readonly inbox: IncomingWrites
  private readonly absence: LongAbsence
  private current: Comparison | undefined
  /** The last comparison. Its history is merged once our own writes up to `number` are stored. */
  private unmerged: { readonly comparison: Comparison; readonly number: number } | undefined
  private requests: number
  private nextAt = 0
  private nextHistoryAt = 0

  constructor(core: ReplicaCore, inbox: IncomingWrites, absence: LongAbsence) {
    this.core = core
    this.inbox = inbox
    this.absence = absence
    this.requests = WANTS_EVIDENCE + core.random(2 ** 32)
  }

  /**
   * Whether it is time to request a peer's history again. The interval grows with the size of our
   * history.
   */
  get wantsHistory(): boolean {
    return this.core.at.now >= this.nextHistoryAt
  }

  /**
   * Starts a comparison with a peer, unless another comparison is running, the storage is
   * overloaded, or it is too early.
   * @param wantsAll whether to fetch every write, because the digests are equal but the expiry
   * times differ
   */
  begin(peer: ReplicaPeer, wantsAll = false): void {
    const { core } = this
    const { now } = core.at
    if (this.current !== undefined || this.inbox.isOverloaded || now < peer.nextComparisonAt) return
    if (now < this.nextAt && peer.isCaughtUpWith) return
    core.counters.comparisons++
    this.unmerged = undefined
    const wantsHistory = this.wantsHistory || !peer.isCaughtUpWith || peer.reported.size > 0
    const pending: MessageOf<'compare'> = {
      type: 'compare',
      request: ++this.requests,
      wantsHistory: wantsHistory && !wantsAll,
      sums: core.state.entries.groupSums(),
    }
    this.current = {
      peer,
      startedAt: now,
      wantsAll,
      pending,
      sentAt: now,
      tries: 1,
      leaves: [],
      offered: new Map(),
      history: undefined,
      evidence: undefined,
      absent: [],
      expected: new Map(),
      ahead: new Set(),
      self: core.state.self,
      oldPushes: this.inbox.oldPushes,
      undone: core.state.ownWrites.undone,
      taken: 0,
      isWhole: true,
    }
    this.ask(this.current)
  }

  abandon(peer: ReplicaPeer): void {
    if (this.current?.peer === peer) this.current = undefined
  }

  /** Resends an unanswered request, after a longer timeout each time, and finally gives up. */
  round(): void {
    const { current } = this
    const { at, settings } = this.core
    if (current === undefined) return
    if (at.now - current.sentAt < settings.answerMs * current.tries) return
    if (current.tries < MOST_TRIES) {
      current.tries++
      this.ask(current)
      return
    }
    this.fail(current)
  }

  differences(peer: ReplicaPeer, answer: MessageOf<'differences'>): void {
    const { current } = this
    if (current?.peer !== peer || current.pending.request !== answer.request) return
    if (current.pending.type !== 'compare') return
    current.evidence = answer.evidence
    peer.isOlderRelease = answer.evidence === undefined
    if (current.pending.wantsHistory) {
      current.history = new ReplicaHistory()
      current.history.merge(answer.history)
    }
    // A peer with a small store includes its writes in this answer. If we do not accept one of
    // them, its leaf still differs and is requested below.
    current.taken += this.inbox.receive(peer, answer.evidence?.writes ?? []).taken
    const { state, time } = this.core
    for (const [leaf, sum] of state.entries.differingLeaves(answer.groups)) {
      // A leaf that is empty at the peer need not be requested. If the peer is new, most of its
      // leaves are empty.
      if (sum === 0) this.findAbsent(current, leaf, () => true)
      else current.leaves.push(leaf)
      if (!peer.isOlderRelease) continue
      const ours = [...state.entries.writesIn(leaf)]
      const hadOld = ours.some((write) => write.hasValue && state.mayBeDeleted(write, time))
      current.expected.set(leaf, { sum, hadOld })
    }
    if (current.wantsAll) current.leaves = allLeaves()
    this.askOrEnd(current)
  }

  missing(peer: ReplicaPeer, answer: MessageOf<'missing'>): void {
    const { current } = this
    if (current?.peer !== peer || current.pending.request !== answer.request) return
    if (current.pending.type !== 'lack') return
    // If the peer has restarted, the history and the leaves from its earlier process are no longer
    // valid.
    const isRestarted = answer.evidence?.originId !== current.evidence?.originId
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
    }
    current.taken += taken
    current.isWhole &&= isWhole && answer.isWhole
    const done = current.leaves.splice(0, Math.min(asked, answer.doneLeaves))
    if (done.length > 0) current.offered.clear()
    const hasNewKeys = noteOffered(current, answer.writes)
    // Skip the leaf if the answer made no progress in it. Otherwise we could request that leaf
    // forever.
    if (done.length === 0 && taken === 0 && !hasNewKeys) {
      current.isWhole = false
      current.offered.clear()
      done.push(...current.leaves.splice(0, 1))
    }
    current.evidence = answer.evidence
    if (answer.evidence === undefined) {
      if (!done.every((leaf) => this.isCopied(current, leaf))) current.absent = undefined
    } else if (answer.evidence.surplus.length > 0) {
      const surplus = new Set(answer.evidence.surplus)
      for (const leaf of done) this.findAbsent(current, leaf, ({ digest }) => surplus.has(digest))
    }
    // Limit the leaves in the next request. Listing thousands is wasteful if an answer has room for
    // only a few.
    this.askOrEnd(current, 64 + 2 * answer.doneLeaves)
  }

  /**
   * Merges the history from the last comparison into ours. This waits for our unstored writes,
   * because undoing one of them could restore a value that the peer knows to be deleted.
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
    // Store the history only if it has changed. Our answers wait for unsaved changes, which in a
    // busy process delays them by a whole turn of the event loop.
    if (state.history.sum !== sum) state.markUnsaved()
  }

  private findAbsent(
    { absent, history }: Comparison,
    leaf: number,
    isSurplus: (write: Write) => boolean,
  ): void {
    if (absent === undefined || history === undefined) return
    for (const write of this.core.state.entries.writesIn(leaf)) {
      if (isSurplus(write) && history.has(write.origin.id, write.number)) absent.push(write)
    }
  }

  /**
   * Whether we hold every write that a peer on 0.6 or earlier had in this leaf, and no value that
   * it knows to be deleted.
   */
  private isCopied({ expected, history }: Comparison, leaf: number): boolean {
    const { entries } = this.core.state
    const { sum, hadOld = true } = expected.get(leaf) ?? {}
    if (entries.leafSum(leaf) === sum) return true
    // A write that the peer had not received yet explains the different sums. Without such a write,
    // the peer may have restarted empty.
    const isLater = ({ origin, number }: Write): boolean =>
      history?.has(origin.id, number) === false
    return !hadOld && [...entries.writesIn(leaf)].some(isLater)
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
      return
    }
    const { entries, isFull, room: free } = this.core.state
    // Until we know that the store is full, we report more room than we have. The store only learns
    // that it is full when it receives a value that does not fit.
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
      taken > 0 ? 0 : Math.min(MOST_PAUSE_MS, Math.max(settings.compareMs, peer.pauseMs * 2))
    peer.nextComparisonAt = at.now + peer.pauseMs
    peer.wasCaughtUpWith ||= peer.isCaughtUpWith
    peer.isCaughtUpWith = isWhole
  }

  /**
   * Drops or keeps our values that the peer has received but no longer holds. If none remains,
   * merges the peer's history into ours.
   */
  private adoptHistory(comparison: Comparison): void {
    const { peer, history, evidence, absent, ahead, isWhole } = comparison
    const { core, absence } = this
    const { at, state, time } = core
    if (history === undefined || comparison.self !== state.self) return
    for (const { originId, numbers } of history.list())
      core.checkOwnNumber(originId, numbers.highest)
    // Unless we accepted every offered write, the peer may still hold later writes of the keys in
    // `absent`.
    const isConclusive = absent !== undefined && isWhole
    if (isConclusive) this.nextHistoryAt = at.now + 1_000 + 100 * state.history.size
    // Ignore a peer whose clock is far ahead, because it has expired keys that are still valid.
    // Releases up to 0.6 do not report `discardedUntil`, so for them we use the time of the peer's
    // clock.
    const discardedUntil =
      evidence?.discardedUntil ?? at.now + (peer.clockLead ?? Number.NEGATIVE_INFINITY)
    if (discardedUntil > time + Math.max(absence.youngMs, core.settings.maxSkewMs)) return
    const isAbsent = (write: Write): boolean =>
      state.live(write.key, time) === write &&
      // A peer whose clock is slightly ahead may have expired this value. If its store is full, it
      // keeps no tombstone for the value.
      !write.isOver(discardedUntil) &&
      !ahead.has(write) &&
      history.has(write.origin.id, write.number)
    for (const write of peer.reported) if (!isAbsent(write)) peer.reported.delete(write)
    if (!isConclusive) {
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
 * Records the offered writes of the first unfinished leaf. Returns whether any of their keys is
 * new.
 */
function noteOffered({ leaves, offered }: Comparison, writes: readonly Write[]): boolean {
  const before = offered.size
  for (const { key, leaf, digest } of writes) if (leaf === leaves[0]) offered.set(key, digest)
  return offered.size > before && offered.size <= MAX_OFFERED_KEYS
}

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
/** Far more keys than a leaf has in the largest store. The limit stops a peer that invents keys. */
const MAX_OFFERED_KEYS = 65_536

interface Comparison {
  readonly peer: ReplicaPeer
  readonly startedAt: number
  readonly wantsAll: boolean
  /** The request that waits for an answer, and is repeated until one comes. */
  pending: MessageOf<'compare'> | MessageOf<'lack'>
  sentAt: number
  tries: number
  leaves: number[]
  /**
   * The digests, by key, that the peer has offered so far in the first of `leaves`, if that leaf needs
   * several answers. The next request names them, or the peer would repeat the writes that we did not
   * accept and never reach the rest of the leaf. Bound: `MAX_OFFERED_KEYS` plus one answer.
   */
  readonly offered: Map<string, number>
  /** Which writes the peer had received when we began. Undefined if we did not ask. */
  history: ReplicaHistory | undefined
  /** From the peer's last answer. Undefined if it runs an earlier release. */
  evidence: Responder | undefined
  /** Our values that are in its history, but not among its entries. Undefined if we cannot tell. */
  absent: Write[] | undefined
  /** For a peer that does not say: its sum of each leaf, and whether we had old values there. */
  readonly expected: Map<number, { readonly sum: number; readonly hadOld: boolean }>
  /** Our writes of keys for which it has offered an earlier value. It holds those keys. */
  readonly ahead: Set<Write>
  /** Our origin and these two counts when we began. If they change, so have leaves that we passed. */
  readonly self: Origin
  readonly oldPushes: number
  readonly undone: number
  taken: number
  isWhole: boolean
}

/**
 * Finds and fetches what another replica has and we do not:
 *
 *     we                                            the peer
 *     compare: sums of our 64 groups ─────────────▶
 *              ◀───────────────── differences: the 64 leaf sums of each group that differs
 *     lack:    digests of our writes in the leaves that differ ─▶
 *              ◀───────────────── missing: the writes that we do not have     (repeated as needed)
 *
 * The replica that asks only receives. What the peer is missing, it asks for itself. When we have
 * received everything, we have what the peer had when we began, or something newer. If we also hold
 * nothing that was deleted there (`long-absence.ts`), all that the peer had ever received counts as
 * received by us, too.
 *
 * Bound: one comparison at a time, so that we fetch each write only once.
 */
export class Comparisons {
  private readonly core: ReplicaCore
  private readonly inbox: IncomingWrites
  private readonly absence: LongAbsence
  private current: Comparison | undefined
  /** The last comparison, until our writes up to that number are stored. */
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

  /** Whether to ask again what others have received. The larger the history, the less often. */
  get wantsHistory(): boolean {
    return this.core.at.now >= this.nextHistoryAt
  }

  /**
   * Starts a comparison, unless one is running or it is too early.
   * @param wantsAll whether to fetch every write, because equal digests hide a difference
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

  /** Repeats a request that was not answered, after a longer pause each time. */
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
    // What we do not take here leaves a difference, and is asked for below.
    current.taken += this.inbox.receive(peer, answer.evidence?.writes ?? []).taken
    const { state, time } = this.core
    for (const [leaf, sum] of state.entries.differingLeaves(answer.groups)) {
      // There is nothing to get from an empty leaf, and most leaves of a newcomer are empty.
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
    // The history and the leaves of a peer's earlier process say nothing about its present one.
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
    // Skip the leaf if the answer brought us no further. Otherwise we could ask for it forever.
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
    // Naming thousands of leaves is wasted while an answer has room for only a few.
    this.askOrEnd(current, 64 + 2 * answer.doneLeaves)
  }

  /** Waits for our unstored writes: undoing one could restore a value that the peer has seen go. */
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
    // Our answers wait for whatever is unsaved, which in a busy process costs a whole step.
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

  /** Whether we hold what a peer of 0.6 or earlier had in this leaf, and nothing that it saw go. */
  private isCopied({ expected, history }: Comparison, leaf: number): boolean {
    const { entries } = this.core.state
    const { sum, hadOld = true } = expected.get(leaf) ?? {}
    if (entries.leafSum(leaf) === sum) return true
    // A later write explains the difference. Without one, the peer may have restarted empty.
    const isLater = ({ origin, number }: Write): boolean =>
      history?.has(origin.id, number) === false
    return !hadOld && [...entries.writesIn(leaf)].some(isLater)
  }

  /** The peer does not answer, or its answers do not help. */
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
    // We must be offered a value that does not fit, or we would never learn that we are full.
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
    // If the comparison brought nothing, wait longer before the next one.
    peer.pauseMs =
      taken > 0 ? 0 : Math.min(MOST_PAUSE_MS, Math.max(settings.compareMs, peer.pauseMs * 2))
    peer.nextComparisonAt = at.now + peer.pauseMs
    peer.wasCaughtUpWith ||= peer.isCaughtUpWith
    peer.isCaughtUpWith = isWhole
  }

  /** Settles what the peer has seen and does not hold, and then adds its history to ours. */
  private adoptHistory(comparison: Comparison): void {
    const { peer, history, evidence, absent, ahead, isWhole } = comparison
    const { core, absence } = this
    const { at, state, time } = core
    if (history === undefined || comparison.self !== state.self) return
    for (const { originId, numbers } of history.list())
      core.checkOwnNumber(originId, numbers.highest)
    // Unless we took all that it offered, it may hold later writes of the keys in `absent`.
    const isConclusive = absent !== undefined && isWhole
    if (isConclusive) this.nextHistoryAt = at.now + 1_000 + 100 * state.history.size
    // A peer whose clock is ahead has let keys expire that are alive. Earlier releases only show it
    // by their clocks.
    const discardedUntil =
      evidence?.discardedUntil ?? at.now + (peer.clockLead ?? Number.NEGATIVE_INFINITY)
    if (discardedUntil > time + Math.max(absence.youngMs, core.settings.maxSkewMs)) return
    const isAbsent = (write: Write): boolean =>
      state.live(write.key, time) === write &&
      // A clock that is only a little ahead has ended this value, and a full store forgets it at once.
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

/** Records the writes of the first unfinished leaf. Returns whether any of their keys is new. */
function noteOffered({ leaves, offered }: Comparison, writes: readonly Write[]): boolean {
  const before = offered.size
  for (const { key, leaf, digest } of writes) if (leaf === leaves[0]) offered.set(key, digest)
  return offered.size > before && offered.size <= MAX_OFFERED_KEYS
}

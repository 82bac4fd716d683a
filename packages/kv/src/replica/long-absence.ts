import { leastTombstoneLifeMs } from '../settings.ts'
import type { MessageOf } from '../wire/message.ts'
import type { ReplicaCore } from './core.ts'
import type { ReplicaHistory } from './history.ts'
import type { ReplicaPeer } from './peers.ts'
import { HORIZON_KEY } from './retention.ts'
import type { Write } from './write.ts'

/**
 * We warn if one peer makes us drop more than this many keys plus this share of the remaining keys.
 */
const USUAL_DROPS = 100
const USUAL_DROPS_PART = 0.1
/**
 * The maximum number of keys to drop or rewrite at once, so that the event loop is not blocked. The
 * next comparison finds the rest.
 */
const KEYS_AT_ONCE = 50_000
/** How long we wait for another peer to prove a deletion, before we write a disputed key again. */
const PATIENCE_MS = 20_000

/** The result of a comparison with a peer. */
export interface Findings {
  /** The writes that the peer had received when the comparison began. */
  readonly history: ReplicaHistory
  /** Our values that the peer has received but no longer holds. */
  readonly absent: readonly Write[]
}

/**
 * Removes keys that were deleted while this member was away for longer than tombstones last.
 *
 * Such a value is "absent" at a peer: the peer has received the write, and holds nothing for its
 * key. But a peer that has lost keys looks the same. Each deletion is itself a write, so we drop
 * the absent values only if we have missed at least as many of the peer's writes. Otherwise the
 * deletion is in doubt, and we write the values again. docs/internals/kv.md has the full argument.
 *
 * These predicates, here and in state.ts and retention.ts, decide by a write's age:
 *
 * - `isTooFarAhead`: over ten years ahead. The write is refused, so nobody can block a key.
 * - `isAhead`: over an hour ahead, so of unknown age. The write is refused and dropped as if it
 *   were old. A holder on 0.7, or with the fast clock, keeps it.
 * - `isYoung`: under an hour old. The write does not count as missed, since its tombstone would
 *   exist, unless expired keys are evicted.
 * - `mayBeDeleted`: an hour old, or `isOld`. The write is refused if it was seen before and is
 *   gone.
 * - `isForgottenEarly`: one to two hours old in a full store, or expired by the horizon. Its
 *   tombstone is evicted.
 * - `isForgotten`: 24 hours old, or `isForgottenEarly`. Its tombstone is no longer taken.
 * - `isBehindHorizon`: older than the last day's expiry horizon. Its successor may be forgotten.
 * - `isOld`: `isForgotten` or `isBehindHorizon`. The value is dropped if the count above allows it.
 * - `mayBeReturning`: `isOld`, and missing although we had caught up, with a full history. The
 *   write is taken, with the warning `kv-kept`.
 *
 * Releases up to 0.6 do not list the writes that they lack. We collect their `deleted` messages
 * instead, and make the count when those begin to repeat. We do the same with any peer while we
 * have no room for all of its keys. We add an older release's history when each leaf that we
 * fetched has the announced sum, or had no old value and has been written to since.
 */
export class LongAbsence {
  private readonly core: ReplicaCore
  /** Absent values whose deletion a peer has proved, but which are too young to drop yet. */
  private readonly explained = new WeakSet<Write>()

  constructor(core: ReplicaCore) {
    this.core = core
  }

  get youngMs(): number {
    return leastTombstoneLifeMs(this.core.settings)
  }

  /**
   * Remembers a recent write of the peer. That write and its successors are too young to be
   * deletions with forgotten tombstones, so they will not count as missed.
   */
  pushed(peer: ReplicaPeer, { writes }: MessageOf<'push'>): void {
    const first = writes.at(0)
    if (first?.origin.name !== peer.name) return
    // If the stamp is in the future, use the time of the peer's last prompt answer instead. The
    // arrival time would not do, since this process may have been frozen.
    const ms = first.ms < this.core.time + this.core.settings.maxSkewMs ? first.ms : peer.answeredMs
    if (!this.isYoung({ ms })) return
    if (peer.recent?.origin.id === first.origin.id && this.isYoung(peer.recent)) return
    peer.recent = { origin: first.origin, number: first.number, ms }
  }

  /**
   * Records writes that the peer has refused as deleted. The peer reports them in each of its
   * comparisons, so its list is complete once a report has nothing new.
   */
  reported(peer: ReplicaPeer, { writes }: MessageOf<'deleted'>): void {
    const { state, time } = this.core
    const before = peer.reported.size
    for (const { key, digest } of writes) {
      const write = state.live(key, time)
      if (write?.digest === digest) peer.reported.add(write)
    }
    peer.isReportComplete = peer.reported.size === before
    peer.nextComparisonAt = 0
  }

  /**
   * Drops the absent values if missed writes explain them, and otherwise writes them again after a
   * wait. Returns true if no absent value remains.
   */
  settle(peer: ReplicaPeer, { history, absent }: Findings): boolean {
    const { at, peers, state, time } = this.core
    if (absent.length === 0) {
      peer.doubtedSince = undefined
      return true
    }
    // The doubt stays until no value is absent. Otherwise the last few keys that the peer has lost
    // would pass for deleted keys.
    if (absent.length > this.countMissed(history)) peer.doubtedSince ??= at.now
    if (peer.doubtedSince === undefined) {
      const old = absent
        .filter((write) => state.isOld(write, time) || state.isAhead(write, time))
        .slice(0, KEYS_AT_ONCE)
      if (old.length > 0) this.drop(peer, old)
      for (const write of absent) if (write.isHeld) this.explained.add(write)
      return old.length === absent.length
    }
    const isCaughtUpWithAll = peers.speakers.every(({ isCaughtUpWith }) => isCaughtUpWith)
    if (at.now - peer.doubtedSince < PATIENCE_MS || !isCaughtUpWithAll) return false
    const doubted = absent.filter((write) => !this.explained.has(write))
    if (doubted.length > 0) this.keep(peer, doubted)
    return false
  }

  private countMissed(history: ReplicaHistory): number {
    const { peers, state } = this.core
    const youngFrom = new Map<string, number>()
    // Young writes count as missed only if there is an expiry horizon, because a store that evicts
    // expired keys forgets young writes too.
    if (state.entries.get(HORIZON_KEY) === undefined) {
      for (const { recent } of peers.speakers) {
        if (recent !== undefined && this.isYoung(recent)) {
          youngFrom.set(recent.origin.id, recent.number)
        }
      }
    }
    return state.history.countMissed(history, youngFrom, state.entries.values())
  }

  private isYoung({ ms }: Pick<Write, 'ms'>): boolean {
    const ageMs = this.core.time - ms
    return ageMs < this.youngMs && ageMs > -this.core.settings.maxSkewMs
  }

  private drop(peer: ReplicaPeer, writes: readonly Write[]): void {
    const { core } = this
    core.effects.emit({ type: 'dropped', member: peer.name, writes })
    for (const write of writes) core.state.drop(write)
    peer.dropped += writes.length
    peer.nextComparisonAt = 0
    if (peer.dropped <= USUAL_DROPS + core.state.keyCount * USUAL_DROPS_PART) return
    core.warn(
      'deleted',
      `${peer.name} says that at least ${peer.dropped} keys here were deleted long ago, so they were ` +
        'dropped. That is expected if this member was away for longer than tombstones live.',
    )
  }

  private keep(peer: ReplicaPeer, writes: readonly Write[]): void {
    const { core } = this
    for (const write of writes.slice(0, KEYS_AT_ONCE)) {
      core.counters.rewritten++
      core.state.rewrite(write, core.time)
    }
    peer.nextComparisonAt = 0
    core.warn(
      'kept',
      `${peer.name} treats ${writes.length} keys as deleted, such as ${JSON.stringify(writes[0].key)}, ` +
        'but there is no evidence of their deletion. The keys were kept, and are sent to that member ' +
        'again. Check its disk and its clock. If the keys should be gone, delete them.',
    )
  }
}

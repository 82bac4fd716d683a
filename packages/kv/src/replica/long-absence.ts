import { leastTombstoneLifeMs } from '../settings.ts'
import type { MessageOf } from '../wire/message.ts'
import type { ReplicaCore } from './core.ts'
import type { ReplicaHistory } from './history.ts'
import type { ReplicaPeer } from './peers.ts'
import { HORIZON_KEY } from './retention.ts'
import type { Write } from './write.ts'

/**
 * We warn if the number of keys that we have dropped because of one peer exceeds `USUAL_DROPS` plus
 * the fraction `USUAL_DROPS_PART` of our remaining keys.
 */
const USUAL_DROPS = 100
const USUAL_DROPS_PART = 0.1
/**
 * The maximum number of keys to drop or rewrite at once, so that the event loop is not blocked. The
 * next comparison finds the rest.
 */
const KEYS_AT_ONCE = 50_000
/**
 * A peer may have received one of our values and no longer hold it, without any evidence that the
 * key was deleted. We then wait this long for another peer to prove the deletion, before we write
 * the key again.
 */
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
 * The following predicates in this file, state.ts and retention.ts classify a write by its age. The
 * hours are those of the default `tombstoneLifeMs`. The expiry horizon is the time up to which
 * expired keys have been evicted to make room.
 *
 * - `isTooFarAhead`: over ten years ahead. The write is refused, so that nobody can block a key.
 * - `isAhead`: over an hour ahead, so its real age is unknown. The write is refused or dropped by
 *   the same rules as an old one. But a member does not drop it if that member runs 0.7, or if its
 *   own clock is ahead too.
 * - `isYoung`: under an hour old. The write does not count as missed, because a tombstone that
 *   young would still exist, unless expired keys are being evicted.
 * - `mayBeDeleted`: an hour old, or `isOld`. The write is refused if we have received it before and
 *   no longer hold it.
 * - `isForgottenEarly`: one to two hours old in a full store, or expired before the horizon. Its
 *   tombstone is evicted.
 * - `isForgotten`: 24 hours old, or `isForgottenEarly`. Its tombstone is no longer accepted.
 * - `isBehindHorizon`: older than an expiry horizon from the last day. The write that replaced it
 *   may have been forgotten.
 * - `isOld`: `isForgotten` or `isBehindHorizon`. The value is dropped if we have missed enough
 *   writes, as described above.
 * - `mayBeReturning`: `isOld`, and missing here although we had caught up, while our history of
 *   received writes is at its size limit. The write is accepted, with the warning `kv-kept`.
 *
 * Releases up to 0.6 do not tell us which of our writes they lack. We collect their `deleted`
 * messages instead, and count the missed writes once those messages begin to repeat. We do the same
 * with any peer while we have no room for all of its keys. `Comparisons.isCopied` decides whether
 * we may merge the history of a peer on such a release. Each hash tree leaf that we fetched must
 * either have the sum that the peer announced, or have had no old value and been written to since.
 */
export class LongAbsence {
  private readonly core: ReplicaCore
  /**
   * Our values that a comparison has shown to be deleted, but that we have not dropped yet, usually
   * because they were written too recently. They must not be written again when another peer lacks
   * them.
   */
  private readonly explained = new WeakSet<Write>()

  constructor(core: ReplicaCore) {
    this.core = core
  }

  get youngMs(): number {
    return leastTombstoneLifeMs(this.core.settings)
  }

  /**
   * Remembers a recent write that the peer has pushed. `countMissed` looks for deletions whose
   * tombstones are forgotten. This write and the peer's later writes are too recent to be such
   * deletions, so it leaves them out.
   */
  pushed(peer: ReplicaPeer, { writes }: MessageOf<'push'>): void {
    const first = writes.at(0)
    if (first?.origin.name !== peer.name) return
    // Estimate when the write was made. If its timestamp is in the future, use the time at which
    // the peer last answered a status message promptly. The arrival time would be unreliable, since
    // this process may have been frozen.
    const ms = first.ms < this.core.time + this.core.settings.maxSkewMs ? first.ms : peer.answeredMs
    if (!this.isYoung({ ms })) return
    if (peer.recent?.origin.id === first.origin.id && this.isYoung(peer.recent)) return
    peer.recent = { origin: first.origin, number: first.number, ms }
  }

  /**
   * Handles a `deleted` message, which lists values of ours that the peer has refused because it
   * believes that their keys were deleted. The peer refuses them again each time it compares its
   * entries with ours. So we have the complete list once a message adds nothing new.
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
   * Handles our values that the peer has received but no longer holds (`absent`). Each deletion is
   * a write, so they can all have been deleted only if we have missed at least as many of the
   * peer's writes. In that case we drop those that are old enough. Otherwise the peer has probably
   * lost them, and we write them again after a wait. Returns true if no such value remains.
   */
  settle(peer: ReplicaPeer, { history, absent }: Findings): boolean {
    const { at, peers, state, time } = this.core
    if (absent.length === 0) {
      peer.doubtedSince = undefined
      return true
    }
    // If the peer lacks more values than we have missed writes, deletions cannot explain them all,
    // and the peer has lost keys. It stays in doubt until it lacks none of our values. Otherwise,
    // once most keys were restored, the last few would pass this test and be dropped as deleted.
    if (absent.length > this.countMissed(history)) peer.doubtedSince ??= at.now
    if (peer.doubtedSince === undefined) {
      const old = absent
        .filter((write) => state.isOld(write, time) || state.isAhead(write, time))
        .slice(0, KEYS_AT_ONCE)
      if (old.length > 0) this.drop(peer, old)
      for (const write of absent) if (write.isHeld) this.explained.add(write)
      return old.length === absent.length
    }
    const isCaughtUpWithAll = peers.all.every(({ isCaughtUpWith }) => isCaughtUpWith)
    if (at.now - peer.doubtedSince < PATIENCE_MS || !isCaughtUpWithAll) return false
    const doubted = absent.filter((write) => !this.explained.has(write))
    if (doubted.length > 0) this.keep(peer, doubted)
    return false
  }

  private countMissed(history: ReplicaHistory): number {
    const { peers, state } = this.core
    const youngFrom = new Map<string, number>()
    // A recent write normally cannot have removed a key without a trace, because its tombstone
    // would still exist. So recent writes are not counted. The exception is when a store has
    // evicted expired keys to make room, however recently they were written. The entry for
    // `HORIZON_KEY` shows that.
    if (state.entries.get(HORIZON_KEY) === undefined) {
      for (const { recent } of peers.all) {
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

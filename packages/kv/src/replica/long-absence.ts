import { leastTombstoneLifeMs } from '../settings.ts'
import type { MessageOf } from '../wire/message.ts'
import type { ReplicaCore } from './core.ts'
import type { ReplicaHistory } from './history.ts'
import type { ReplicaPeer } from './peers.ts'
import { HORIZON_KEY } from './retention.ts'
import type { Write } from './write.ts'

/** A member that makes us drop more than this many keys plus this share of the rest gets a warning. */
const USUAL_DROPS = 100
const USUAL_DROPS_PART = 0.1
/** More keys would block the event loop. The next comparison finds the rest. */
const KEYS_AT_ONCE = 50_000
/** How long other members have to prove a deletion, before we write a doubted key again. */
const PATIENCE_MS = 20_000

/** What a comparison has found out about a peer. */
export interface Findings {
  /** The writes that the peer had seen when the comparison began. */
  readonly history: ReplicaHistory
  /** Our values that it has seen, but does not hold. */
  readonly absent: readonly Write[]
}

/**
 * A member that was away for longer than tombstones live still has keys that were deleted
 * meanwhile. Its peers have seen those writes, and hold nothing for their keys. But a peer that has
 * lost keys looks the same. So we drop keys only if we have missed enough writes to explain them
 * all, since each deletion is a write. docs/internals/kv.md has the argument.
 */
export class LongAbsence {
  private readonly core: ReplicaCore
  /** Values whose deletion some peer has explained, but which are too young to drop. */
  private readonly explained = new WeakSet<Write>()

  constructor(core: ReplicaCore) {
    this.core = core
  }

  get youngMs(): number {
    return leastTombstoneLifeMs(this.core.settings)
  }

  /** Remembers a write from which on the peer's writes are too young for a forgotten deletion. */
  pushed(peer: ReplicaPeer, { writes }: MessageOf<'push'>): void {
    const first = writes.at(0)
    if (first?.origin.name !== peer.name) return
    // A stamp in the future shows no age. Nor does the arrival, since this process may have been frozen.
    const ms = first.ms < this.core.time + this.core.settings.maxSkewMs ? first.ms : peer.answeredMs
    if (!this.isYoung({ ms })) return
    if (peer.recent?.origin.id === first.origin.id && this.isYoung(peer.recent)) return
    peer.recent = { origin: first.origin, number: first.number, ms }
  }

  /** The peer has refused these writes. It does so in each of its comparisons, so it will repeat. */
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

  /** Drops or keeps the absent values. Returns whether none of them is left. */
  settle(peer: ReplicaPeer, { history, absent }: Findings): boolean {
    const { at, peers, state, time } = this.core
    if (absent.length === 0) {
      peer.doubtedSince = undefined
      return true
    }
    // A doubt lasts, or the last few of the lost keys would pass for deleted ones.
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
    // A store that forgets expired keys to make room forgets young writes, too.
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
      `${peer.name} takes ${writes.length} keys for deleted, such as ${JSON.stringify(writes[0].key)}, ` +
        'but nothing shows that they were. They were kept, and are sent to it again. Check its disk ' +
        'and its clock. If the keys should be gone, delete them.',
    )
  }
}

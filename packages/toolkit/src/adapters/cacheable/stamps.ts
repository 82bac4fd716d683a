import { sizeOf } from '../../common/size.ts'
import type { Share } from '../../node/load/memory.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { CancelTimer, Clock } from '../../runtime/runtime.ts'

export interface Change {
  readonly cacheId: string
  /** The logical time of the change. */
  readonly stamp: number
}

/**
 * What a cache must do with a change. `forget` deletes the key, because it is unknown whether the
 * change is the latest.
 */
export type Verdict = 'apply' | 'ignore' | 'forget'

/** The latest change of a key. */
interface Latest {
  readonly cacheId: string
  readonly stamp: number
  /**
   * Changes with a stamp up to this value may be outdated, so the cache deletes the key instead of
   * applying them. We cannot be sure of their order, because we have discarded the stamp of
   * an earlier change.
   */
  readonly unsureUpTo: number
  /** Whether several caches have changed the key. */
  readonly isShared: boolean
}

/**
 * Stamps are in microseconds. Each change raises the stamp by at least 1, so with milliseconds a
 * burst of changes would push the stamps ahead of the wall clock.
 */
const PER_MS = 1_000
const GENERATION_MS = 30_000
/**
 * The latest stamp of each key is kept in one of two maps (generations), a recent and an older one.
 * Each may use this fraction of the adapters' memory budget.
 */
const GENERATION_PART = 1 / 8
const RECORD_BYTES = 160

class Generation extends Map<string, Latest> {
  bytes = 0
  highestStamp = 0
}

/**
 * Decides which change of a cache key is the newest, since messages from different processes can
 * overtake each other. Each change gets a stamp from a hybrid logical clock. A new stamp is higher
 * than every stamp that this process has seen.
 *
 * We remember each key's latest stamp only for a while. If a change arrives too late to be
 * compared, the cache deletes the key.
 */
export class Stamps {
  private readonly clock: Clock
  private readonly share: Share
  private highestStamp = 0
  private forgottenUpTo = 0
  private recent = new Generation()
  private older = new Generation()
  private cancelTimer: CancelTimer | undefined

  constructor(node: ClusterNode) {
    this.clock = node.clock
    this.share = node.memory.shares.adapters
  }

  next(): number {
    this.highestStamp = Math.max(this.highestStamp + 1, Math.floor(this.clock.wallNow() * PER_MS))
    return this.highestStamp
  }

  /** Whether several caches have changed the key lately. */
  isShared(key: string): boolean {
    return this.latestOf(key)?.isShared === true
  }

  /** Records a change, and returns whether the cache must apply it, ignore it or delete the key. */
  judge(key: string, { cacheId, stamp }: Change): Verdict {
    const latest = this.latestOf(key)
    const isShared = latest !== undefined && (latest.isShared || latest.cacheId !== cacheId)
    this.highestStamp = Math.max(this.highestStamp, stamp)
    const unsureUpTo = latest?.unsureUpTo ?? this.forgottenUpTo
    const isLatest =
      latest === undefined ||
      stamp > latest.stamp ||
      (stamp === latest.stamp && cacheId > latest.cacheId)
    this.keep(key, { ...(isLatest ? { cacheId, stamp } : latest), unsureUpTo, isShared })
    if (stamp <= unsureUpTo) return 'forget'
    return isLatest ? 'apply' : 'ignore'
  }

  stop(): void {
    this.cancelTimer?.()
  }

  private latestOf(key: string): Latest | undefined {
    return this.recent.get(key) ?? this.older.get(key)
  }

  private keep(key: string, latest: Latest): void {
    const { recent, share } = this
    const bytes = recent.has(key) ? 0 : RECORD_BYTES + sizeOf(key)
    recent.set(key, latest)
    recent.bytes += bytes
    recent.highestStamp = Math.max(recent.highestStamp, latest.stamp)
    share.add(bytes)
    if (recent.bytes > Math.min(GENERATION_PART * share.maxBytes, share.room)) this.rotate()
    else this.cancelTimer ??= this.clock.after(GENERATION_MS, () => this.rotate())
  }

  private rotate(): void {
    const { older, recent } = this
    this.forgottenUpTo = Math.max(this.forgottenUpTo, older.highestStamp)
    this.share.release(older.bytes)
    this.older = recent
    this.recent = new Generation()
    this.cancelTimer?.()
    this.cancelTimer =
      recent.size === 0 ? undefined : this.clock.after(GENERATION_MS, () => this.rotate())
  }
}

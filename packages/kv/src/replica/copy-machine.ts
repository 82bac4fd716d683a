/**
 * At most this much of the time between two questions counts as time spent waiting for other
 * members. A longer gap means that this process was blocked, and could not answer them.
 */
const LONGEST_GAP_MS = 500
/** After refusing a peer's write, a store may need this long to notice that it is behind. */
const NOTICE_MS = 5_000
/** A store that stays full needs longer, because its comparisons can be 30 s apart. */
const FULL_NOTICE_MS = 45_000

/**
 * Why a member may lack some of the cluster's keys.
 * - `copying`: during the first copy, a peer may have keys that have not arrived.
 * - `interrupted`: a member went away during the first copy, and no peer has the rest of its keys.
 * - `damaged`, `full`: the store's files were damaged, or it had no room for a peer's write. Both
 *   last until it has caught up with its peers, so they are remembered if all peers go away.
 * - `behind`: a peer has writes that have not arrived. That is normal for a moment.
 */
type Lack = 'copying' | 'interrupted' | 'damaged' | 'full' | 'behind'

/** What a store knows about its copy of the other members' keys. */
export interface CopyEvidence {
  /** The other members that have a store. */
  readonly peers: readonly string[]
  /** The peers whose keys have never been copied completely. */
  readonly awaited: readonly string[]
  /** The peers that had writes that we lack, when we last compared. */
  readonly ahead: readonly string[]
  /** The members that went away with keys that we still lack. */
  readonly lost: readonly string[]
  /** The time since a peer that was ahead last gave us a new write. Infinity if none has. */
  readonly idleMs: number
  /** The age of the oldest entry from another process, or -Infinity if there has been none. */
  readonly oldestEntryAgeMs: number
  readonly isFull: boolean
}

/** The answer to "does this member have the cluster's keys?". */
export interface CopyAnswer extends CopyEvidence {
  /** Undefined if there is no sign of missing keys. */
  readonly lack: Lack | undefined
  /** Whether nothing is left to copy, but a running cluster may be about to contact us. */
  readonly isSearching: boolean
  /** The lost sources that have gone since a `Search` last asked. */
  readonly newlyGone?: readonly string[]
}

/** A caller that waits for the first copy passes this, at least twice a second. */
export interface Search {
  /** How long a running cluster may need to find this member. Each caller can have its own. */
  readonly searchMs: number
  /** Whether a join is running. The search lasts until that join ends. */
  readonly isJoining: boolean
}

/**
 * Decides whether a member has the cluster's keys, for `store.ready()`, the agent and the toolkit.
 *
 * Having no peer proves nothing at first: a restarted seed often knows only its own address, and
 * the others need up to `searchMs` to find it. Having copied all peers proves no more, because they
 * may have just restarted too. So the search ends early only if an entry is older than `searchMs`.
 * The cluster has had time to find the writer of such an entry.
 */
export class CopyMachine {
  /** The time spent waiting for other members to appear. Time spent copying does not count. */
  private searchedMs = 0
  private askedAt: number | undefined
  /**
   * The greatest age of an entry that has ended a search. Once we have had a running cluster's keys,
   * a member that goes away does not take that back.
   */
  private copiedAgeMs = Number.NEGATIVE_INFINITY
  private loss: 'damaged' | 'full' | undefined
  private refusedAt = Number.NEGATIVE_INFINITY
  private needsRoom = false
  private gone: readonly string[] = []

  get hasLoss(): boolean {
    return this.loss !== undefined
  }

  damaged(): void {
    this.loss = 'damaged'
  }

  /** Records that the store had no room for a peer's write. */
  refused(now: number): void {
    this.loss = 'full'
    this.refusedAt = now
  }

  /**
   * Records that no peer may be able to show us the refused writes, for example because their writer
   * has gone. Catching up then proves nothing until the store has room again.
   */
  sourceGone(): void {
    this.needsRoom ||= this.loss === 'full'
  }

  /** @param search undefined if the caller does not wait for a first copy */
  answer(now: number, evidence: CopyEvidence, search?: Search): CopyAnswer {
    const { peers, ahead, isFull } = evidence
    this.needsRoom &&= isFull
    const hasNoticed = now >= this.refusedAt + (isFull ? FULL_NOTICE_MS : NOTICE_MS)
    const isCaughtUp = peers.length > 0 && ahead.length === 0
    if (isCaughtUp && hasNoticed && !this.needsRoom) this.loss = undefined
    const lack = this.loss ?? (ahead.length > 0 ? 'behind' : undefined)
    const answer = { ...evidence, lack, isSearching: false } as const
    if (search === undefined) return answer
    const before = this.gone
    this.gone = evidence.lost.filter((name) => !peers.includes(name))
    const newlyGone = this.gone.filter((name) => !before.includes(name))
    return this.firstCopy(now, { ...answer, newlyGone }, search)
  }

  private firstCopy(now: number, answer: CopyAnswer, { searchMs, isJoining }: Search): CopyAnswer {
    const { peers, awaited, lost, oldestEntryAgeMs } = answer
    const gapMs = Math.min(now - (this.askedAt ?? now), LONGEST_GAP_MS)
    this.askedAt = now
    if (awaited.length > 0) return { ...answer, lack: 'copying' }
    if (lost.length > 0 && this.copiedAgeMs < searchMs) return { ...answer, lack: 'interrupted' }
    if (peers.length > 0 && oldestEntryAgeMs >= searchMs) {
      this.copiedAgeMs = Math.max(this.copiedAgeMs, oldestEntryAgeMs)
      return answer
    }
    this.searchedMs += gapMs
    return { ...answer, isSearching: this.searchedMs < searchMs || isJoining }
  }
}

/** Whether the first copy is over. A later loss or lag does not undo that. */
export function isCopied({ lack, isSearching }: CopyAnswer): boolean {
  return lack !== 'copying' && lack !== 'interrupted' && !isSearching
}

/**
 * Whether a store that has been watched for this long is really behind. Under a steady stream of
 * large writes, some peer is always ahead. That is a mere lag if the store has room, has caught up
 * with each peer once, and still receives those writes.
 */
export function isBehind(
  { awaited, idleMs, isFull, lack }: CopyAnswer,
  watchedMs: number,
): boolean {
  return lack === 'behind' && (isFull || awaited.length > 0 || idleMs >= watchedMs)
}

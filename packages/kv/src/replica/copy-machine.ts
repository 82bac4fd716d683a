/**
 * At most this much of the time between two updates counts as time spent waiting for other members.
 * A longer gap means that this process was blocked, and could not answer them.
 */
const LONGEST_GAP_MS = 500

/**
 * The answer to "does this member have the cluster's keys?". Only `copied` and `alone` say yes.
 * - `copying`: a peer may have keys that have not arrived.
 * - `interrupted`: a member went away during the copy, and no peer has the rest of its keys.
 * - `searching`: there is nothing to copy, but a running cluster may be about to contact us.
 * - `joining`: the search time is over, but a join is still running.
 * - `copied`: we have the keys of all peers.
 * - `alone`: the search has found no peer.
 */
export type CopyPhase = 'copying' | 'interrupted' | 'searching' | 'joining' | 'copied' | 'alone'

/** What a store knows about its copy of the other members' keys. */
export interface CopyProgress {
  /** The number of other members that have a store. */
  readonly peers: number
  /** The peers whose keys have not been copied completely. */
  readonly awaited: readonly string[]
  /** The members that went away with keys that we still lack. */
  readonly lost: readonly string[]
  /** The age of the oldest entry from another process, or -Infinity if there has been none. */
  readonly oldestEntryAgeMs: number
}

/**
 * Decides whether a member that has just started has the cluster's keys. `store.ready()` and the
 * agent both follow it.
 *
 * Having no peer proves nothing at first: a restarted seed often knows only its own address, and
 * the others need up to `searchMs` to find it. Having copied all peers proves no more, because they
 * may have just restarted too. So the search ends early only if an entry is older than `searchMs`.
 * The cluster has had time to find the writer of such an entry.
 */
export class CopyMachine {
  private readonly searchMs: number
  /** The time spent waiting for other members to appear. Time spent copying does not count. */
  private searchedMs = 0
  private updatedAt: number | undefined
  /**
   * The greatest age of an entry that has ended a search. Once we have had a running cluster's keys,
   * a member that goes away does not take that back.
   */
  private copiedAgeMs = Number.NEGATIVE_INFINITY

  constructor(searchMs: number) {
    this.searchMs = searchMs
  }

  /**
   * Returns the current phase. Call it at least twice a second while you wait.
   * @param searchMs this caller's own search time, which does not shorten that of other callers
   */
  update(
    now: number,
    progress: CopyProgress,
    isJoining: boolean,
    searchMs = this.searchMs,
  ): CopyPhase {
    const { peers, awaited, lost, oldestEntryAgeMs } = progress
    const gapMs = Math.min(now - (this.updatedAt ?? now), LONGEST_GAP_MS)
    this.updatedAt = now
    if (awaited.length > 0) return 'copying'
    if (lost.length > 0 && this.copiedAgeMs < searchMs) return 'interrupted'
    if (peers > 0 && oldestEntryAgeMs >= searchMs) {
      this.copiedAgeMs = Math.max(this.copiedAgeMs, oldestEntryAgeMs)
      return 'copied'
    }
    this.searchedMs += gapMs
    if (this.searchedMs < searchMs) return 'searching'
    if (isJoining) return 'joining'
    return peers > 0 ? 'copied' : 'alone'
  }
}

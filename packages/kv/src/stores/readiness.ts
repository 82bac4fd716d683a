// A member that has just started lacks the cluster's keys, so a write with `ifAbsent` could replace
// a key that exists elsewhere. `store.ready()` waits until the keys have been copied. Seeing no
// other member proves nothing at first: a restarted seed often knows only its own address, and the
// others need a few seconds to find it.

import type { Memberlist } from '@hearsay/memberlist'
import { checkRange } from '../checks.ts'
import { KvError } from '../errors.ts'
import type { ReadyOptions, ReadyResult } from '../store.ts'
import { namesText } from './names-text.ts'

const DEFAULT_TIMEOUT_MS = 60_000
/**
 * How long to wait for other members to appear. For ten minutes after a seed has failed or left,
 * about three members try its address every 2 s or sooner. So a restarted seed is very likely found
 * within this time.
 */
const SEARCH_MS = 6_000
/**
 * The minimum wait for other members to appear, in probe intervals. If a seed restarts before it is
 * declared failed, the others find it by probing. So slower probes need a longer wait.
 */
const SEARCH_PROBES = 6
const POLL_MS = 20
/**
 * At most this much of the time between two polls counts as time spent waiting for other members. A
 * longer gap means that this process was blocked, and could not answer them.
 */
const LONGEST_GAP_MS = 500

/** A store's progress in copying the keys of the other members. */
export interface CopyProgress {
  /** The number of other members that have a store. */
  readonly peers: number
  /** The members whose keys have not been copied completely. */
  readonly awaited: readonly string[]
  /**
   * Whether the store has more entries than this process has made writes. That proves that some
   * entries came from the disk or from other members.
   */
  readonly hasOlderEntries: boolean
  readonly isFull: boolean
}

interface Store {
  progress(): CopyProgress
  /** @throws KvError ERR_KV_CLOSED */
  checkOpen(): void
}

/** Implements `ready` for a store that is attached to a memberlist. */
export class Readiness {
  private readonly list: Memberlist
  private readonly store: Store
  /**
   * The total time that `ready` has waited for other members to appear. Time spent copying does not
   * count.
   */
  private searchedMs = 0
  private polledAt: number | undefined

  constructor(list: Memberlist, store: Store) {
    this.list = list
    this.store = store
  }

  async wait({ timeoutMs = DEFAULT_TIMEOUT_MS, signal }: ReadyOptions): Promise<ReadyResult> {
    checkRange('timeoutMs', timeoutMs, 0, Number.MAX_SAFE_INTEGER)
    const deadline = performance.now() + timeoutMs
    for (;;) {
      this.checkRunning(signal)
      const progress = this.store.progress()
      const result = this.poll(progress)
      if (result !== undefined) return result
      if (performance.now() >= deadline) throw timeoutError(timeoutMs, progress.awaited)
      await new Promise((resolve) => setTimeout(resolve, POLL_MS))
    }
  }

  private checkRunning(signal: AbortSignal | undefined): void {
    this.store.checkOpen()
    if (this.list.internal.hasStopped) {
      throw new KvError('ERR_KV_CLOSED', "The store's member has left or was shut down.")
    }
    if (signal?.aborted !== true) return
    throw new KvError('ERR_KV_ABORTED', 'Waiting for the store was aborted.', {}, signal.reason)
  }

  /**
   * Returns the result of `ready`, or undefined if the caller must keep waiting.
   * @throws KvError ERR_KV_FULL
   */
  private poll({ peers, awaited, hasOlderEntries, isFull }: CopyProgress): ReadyResult | undefined {
    const now = performance.now()
    const gapMs = Math.min(now - (this.polledAt ?? now), LONGEST_GAP_MS)
    this.polledAt = now
    if (awaited.length > 0) {
      if (isFull) throw fullError(awaited)
      return undefined
    }
    // Finish early only if the store has entries that this process did not write. Empty peers do
    // not prove that we have found the running cluster, since they may have just restarted too.
    if (peers > 0 && hasOlderEntries) return 'copied'
    this.searchedMs += gapMs
    const neededMs = Math.max(SEARCH_MS, SEARCH_PROBES * this.list.settings.probeIntervalMs)
    if (this.searchedMs < neededMs || this.list.internal.isJoining) return undefined
    return peers > 0 ? 'copied' : 'alone'
  }
}

function timeoutError(timeoutMs: number, awaited: readonly string[]): KvError {
  const reason =
    awaited.length === 0
      ? 'it is still waiting for other members to appear. Allow more time.'
      : `it has not copied all keys of ${namesText(awaited)}. Check that those members run and ` +
        'that their ports are open, or allow more time.'
  const text = `The store was not ready within ${timeoutMs} ms: ${reason}`
  return new KvError('ERR_KV_TIMEOUT', text, { timeoutMs, awaited })
}

function fullError(awaited: readonly string[]): KvError {
  const text = `The store is full, so it cannot copy the keys of ${namesText(awaited)}. Raise maxBytes.`
  return new KvError('ERR_KV_FULL', text, { awaited })
}

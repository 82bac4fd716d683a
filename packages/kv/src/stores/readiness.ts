// A member that has just started lacks the cluster's keys, so a write with `ifAbsent` could replace
// a key that exists elsewhere. `store.ready()` waits until the keys have been copied.

import type { Memberlist } from '@hearsay/memberlist'
import { globalClock, globalNow, unlessStandstill } from '@hearsay/memberlist/internal'
import { checkRange } from '../checks.ts'
import { KvError } from '../errors.ts'
import { type CopyAnswer, isCopied, type Search } from '../replica/copy-machine.ts'
import type { Touch } from '../replica/touch.ts'
import type { ReadyOptions, ReadyResult } from '../store.ts'
import { namesText } from './names-text.ts'

const DEFAULT_TIMEOUT_MS = 60_000
/**
 * How long to wait for other members to appear, in the intervals at which they try a seed that has
 * failed or left. About three members try in each interval, chosen by chance, so one is too few.
 */
const SEARCH_INTERVALS = 3
/**
 * The minimum wait for other members to appear, in probe intervals. If a seed restarts before it is
 * declared failed, the others find it by probing. So slower probes need a longer wait.
 */
const SEARCH_PROBES = 6
const POLL_MS = 20

/** Returns how long a running cluster may need to find this member, if it is a restarted seed. */
export function searchMsOf({ internal, settings }: Memberlist): number {
  return Math.max(
    SEARCH_INTERVALS * internal.seedIntervalMs,
    SEARCH_PROBES * settings.probeIntervalMs,
  )
}

/** A store's side of the question whether it has the cluster's keys. */
export interface StoreCopy {
  copyAnswer(search?: Search): CopyAnswer
  /** Reports that the files were damaged before an earlier start, and keys may still be missing. */
  damaged(): void
  /** Sets `CopySources.isWaiting`. The Go example's protocol lacks this and the calls below. */
  setWaiting?(isWaiting: boolean): void
  /** Says whether enough of the other stores are within reach to vouch for the keys. */
  readonly touch?: Touch
  /** Gives up on a member that went away, and on its keys. Returns whether we were missing either. */
  forget?(member: string): boolean
  /** Whether the store has read enough clocks to compute expiry times, given this many peers. */
  isClockChecked?(peers: number): boolean
}

/** @param checkOpen throws if the store is closed */
export async function waitForCopy(
  list: Memberlist,
  copy: StoreCopy,
  { timeoutMs = DEFAULT_TIMEOUT_MS, searchMs = searchMsOf(list), signal }: ReadyOptions,
  checkOpen: () => void,
): Promise<ReadyResult> {
  checkRange('timeoutMs', timeoutMs, 0, Number.MAX_SAFE_INTEGER)
  checkRange('searchMs', searchMs, 0, Number.MAX_SAFE_INTEGER)
  const deadline = globalNow() + timeoutMs
  for (;;) {
    checkOpen()
    if (list.internal.hasStopped) {
      throw new KvError('ERR_KV_CLOSED', "The store's member has left or was shut down.")
    }
    if (signal?.aborted === true) {
      throw new KvError('ERR_KV_ABORTED', 'Waiting for the store was aborted.', {}, signal.reason)
    }
    copy.setWaiting?.(true)
    const answer = copy.copyAnswer({ searchMs, isJoining: list.internal.isJoining })
    if (isCopied(answer)) {
      copy.setWaiting?.(false)
      return answer.peers.length > 0 ? 'copied' : 'alone'
    }
    const awaited = answer.lack === 'interrupted' ? answer.lost : answer.awaited
    if (awaited.length > 0 && answer.isFull) throw fullError(awaited)
    if (globalNow() >= deadline) {
      const text = `The store was not ready within ${timeoutMs} ms: ${obstacleText(answer, awaited)}`
      throw new KvError('ERR_KV_TIMEOUT', text, { timeoutMs, awaited })
    }
    await unlessStandstill(globalClock, new Promise((resolve) => setTimeout(resolve, POLL_MS)))
  }
}

function obstacleText({ lack, isSearching }: CopyAnswer, awaited: readonly string[]): string {
  if (isSearching) return 'it is still waiting for other members to appear. Allow more time.'
  const advice =
    lack === 'interrupted'
      ? 'No running member has the rest. If that data is gone for good, call store.forget(name), or run `hearsay forget NAME`.'
      : 'Check that those members run and that their ports are open, or allow more time.'
  return `it has not copied all keys of ${namesText(awaited)}. ${advice}`
}

function fullError(awaited: readonly string[]): KvError {
  const text = `The store is full, so it cannot copy the keys of ${namesText(awaited)}. Raise maxBytes.`
  return new KvError('ERR_KV_FULL', text, { awaited })
}

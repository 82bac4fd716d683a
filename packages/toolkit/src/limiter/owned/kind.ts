import type { Expiring } from '../../common/expiring.ts'
import type { Take as WindowTake } from '../counts.ts'
import type { KeyState, Tally } from '../seen/tally.ts'
import type { Codec } from './wire.ts'

export interface Keyed {
  readonly key: string
  at?: number | undefined
}

/**
 * The rate limit entries that one process holds. A `Copy` is an entry in the form in which it is
 * sent to another process.
 */
export interface Table<Take, Result, Copy> {
  readonly entries: Expiring<{ readonly endsAt: number }>
  /**
   * The number of keys with state to hand over, including keys that only have a record of a recent
   * `set` or `delete`.
   */
  readonly size: number
  /**
   * Called when the other processes must be told about a key: it has used up its limit, was set or
   * deleted, or has a lower count than they may remember.
   */
  onNews: ((key: string, isUrgent?: boolean) => void) | undefined
  keys(): Iterable<string>
  take(take: Take): Result
  keyStateOf(key: string): KeyState | undefined
  /**
   * Raises a key's count to the count that another process has seen, unless the local entry is
   * newer.
   */
  restore(tally: Tally): void
  /**
   * Returns a report for `restore` if the key has used up its limit, and this process knows of no
   * reset. An owner that remembers a reset ignores the key's `Copy`, which does not show its age.
   */
  usedUpTally?(key: string): Tally | undefined
  copy(key: string): Copy | undefined
  /** Merges an entry from another process. The same copy may arrive twice, or after a newer one. */
  merge(copy: Copy): void
  /**
   * Forgets an entry after the key's new owner has acknowledged receiving it. Returns false, and
   * keeps the entry, if it has changed since it was sent.
   */
  release(copy: Copy): boolean
  /**
   * Called when a key's owner reports that the key was set or deleted at the logical time `stamp`.
   * Forgets this process's older entry for the key, which then need not be handed over.
   */
  discard?(key: string, stamp: number): void
  /** The logical time of the key's last `set` or `delete`, or 0. */
  setAtOf?(key: string): number
  /**
   * The size of the key's entry in a handover request, as a multiple of a small entry. Default: 1.
   */
  weightOf?(key: string): number
}

export interface Scope {
  /** The name used in request handlers and member state. It is part of the wire format. */
  readonly name: 'limiter' | 'throttling'
  /**
   * If set, only the processes that announce a request handler of this name own keys. By default
   * all processes do.
   */
  readonly handler?: string
}

/** The counter table and codecs of one rate limit algorithm. */
export interface Kind<Take, Result, Copy> extends Scope {
  /**
   * How long to wait for a reachable owner's answer, in addition to the network's round trips. An
   * owner that cannot be reached only gets `ANSWER_MS`.
   */
  readonly answerMs: number
  readonly table: Table<Take, Result, Copy>
  readonly takes: Codec<Take>
  /** Whether operations carry a logical time, which orders them against a `set` or `delete`. */
  readonly isNumbered: boolean
  readonly results: Codec<Result>
  readonly copies: Codec<Copy>
  /**
   * Converts an operation to the fixed-window algorithm, which a process uses when it has to count
   * locally because the key's owner does not answer.
   */
  asWindowTake(take: Take): WindowTake
  stateAfter(take: Take, result: Result): KeyState
}

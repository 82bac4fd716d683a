import type { Expiring } from '../../common/expiring.ts'
import type { Take as WindowTake } from '../counts.ts'
import type { Standing, Tally } from '../seen/tally.ts'
import type { Codec } from './wire.ts'

export interface Keyed {
  readonly key: string
  at?: number | undefined
}

/** The entries that one process holds. A copy is an entry on its way to another process. */
export interface Table<Take, Result, Copy> {
  readonly entries: Expiring<{ readonly endsAt: number }>
  /** The number of keys that have something to hand over, even if it is no entry. */
  readonly size: number
  /** Is called when a key has been used up, or its count has gone down. */
  onNews: ((key: string, isUrgent?: boolean) => void) | undefined
  keys(): Iterable<string>
  take(take: Take): Result
  standingOf(key: string): Standing | undefined
  /** Raises the count to what another process has seen, unless the entry here is newer. */
  restore(tally: Tally): void
  copy(key: string): Copy | undefined
  /** A copy may arrive twice, or after a newer one. */
  merge(copy: Copy): void
  /** Forgets an entry that its owner has now. Returns false if it has changed since it was copied. */
  release(copy: Copy): boolean
  /** Forgets an entry that has yet to be handed over, if it is older than this reset. */
  discard?(key: string, stamp: number): void
  /** The number of the key's last reset, or 0. */
  setAtOf?(key: string): number
  /** How many small copies this one is worth in a request. Default: 1. */
  weightOf?(key: string): number
}

export interface Scope {
  /** Names the handlers, the member state and the capabilities, so it is part of the wire. */
  readonly name: 'limiter' | 'throttling'
  /** Only the processes that announce this handler own keys. Default: all. */
  readonly handler?: string
}

/** One kind of state that the owners of its keys hold. */
export interface Kind<Take, Result, Copy> extends Scope {
  /** How long an owner may take, beyond the way there. */
  readonly answerMs: number
  readonly table: Table<Take, Result, Copy>
  readonly takes: Codec<Take>
  /** For an owner of a release that remembers no counts, if it cannot read `takes`. */
  readonly earlierTakes?: Codec<Take>
  /** For an owner that reads the numbers of takes. Without it, takes get none. */
  readonly numberedTakes?: Codec<Take>
  readonly results: Codec<Result>
  readonly copies: Codec<Copy>
  /** The take in terms of a fixed window, which is how a process counts alone. */
  asWindowTake(take: Take): WindowTake
  standingAfter(take: Take, result: Result): Standing
}

/** The requests to a process of a release that had its own protocol for a kind. */
export interface Legacy<Take, Result, Copy> {
  count(member: string, takes: readonly Take[], timeoutMs: number): Promise<Result[] | undefined>
  /** Resolves with whether the copies have arrived. */
  store(member: string, copies: readonly Copy[], timeoutMs: number): Promise<boolean>
  /** Brings the member's entries of these keys into the table. */
  fetch?(member: string, keys: readonly string[], timeoutMs: number): Promise<unknown>
}

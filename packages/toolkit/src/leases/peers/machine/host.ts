import type { History } from './epochs.ts'
import type { Message } from './messages.ts'

/**
 * How this process sees another one. `unreachable`: no link works. `stuck`: its event loop is
 * blocked. `absent`: gossip does not list it.
 */
export type Status = 'up' | 'unreachable' | 'stuck' | 'absent'

/** A process that gossip lists. Its id is unique, and changes when the process restarts. */
export interface Peer {
  readonly id: string
  readonly host: string
  /** Whether the process has finished joining. */
  readonly isReady: boolean
  readonly isLeaving: boolean
}

/**
 * The kinds of state that use memory: a claim that this process decides as the leader, a copy of a
 * claim, and a lease or a waiter for one.
 */
export type Growth = 'claim' | 'copy' | 'lease'

/**
 * The state machine's interface to its environment: clocks, membership and messaging. No method may
 * call back into the machine.
 */
export interface Host {
  readonly self: string
  /** How long the leases of this process last. */
  readonly leaseMs: number
  /**
   * The monotonic time. Acceptors use it because it never runs ahead, so a lease never expires too
   * early.
   */
  now(): number
  /**
   * The monotonic time plus any time that the machine was suspended. Holders use it because it
   * never lags, so they never stop too late.
   */
  holderNow(): number
  wallNow(): number
  /** Whether the memory budget has room for more state of this kind, plus `bytes` extra bytes. */
  hasRoom(kind: Growth, bytes?: number): boolean
  /** The minimum number of acceptors that a decision needs. */
  minimum(): number
  /**
   * All processes that take part in the vote, including this one. The oldest come first. Those that
   * are still joining, or whose failure is unconfirmed, come last.
   */
  peers(): readonly Peer[]
  /**
   * Whether this process may have missed a running cluster, for example because it gave up joining.
   */
  mayHaveMissedOthers(): boolean
  statusOf(id: string): Status
  /**
   * Whether gossip says that the process has stored claims. Releases before 0.5 do not gossip this.
   */
  hasClaims(id: string): boolean
  /**
   * Sends a message, possibly to this process itself. The message may be lost, delayed or
   * duplicated.
   */
  send(to: string, message: Message): void
  /**
   * Announces the epoch that this process leads to all current and future processes. Undefined
   * withdraws the announcement.
   */
  announce(history: History | undefined): void
  /**
   * Announces to all processes that the current leader has every claim that this process knows.
   * @param lineage the number that identifies the leader's side of a network split
   */
  announceMerged(lineage: number): void
  /**
   * Returns the `Epoch.lineage` (the id of one side of a network split) that the given process last
   * announced with `announceMerged`. The leader of that side has received all of that process's
   * claims. Returns undefined if the process has announced none. Release 0.3 never announces one.
   */
  mergedInto(id: string): number | undefined
  /**
   * Reports that a new epoch has begun without a majority of the previous acceptors (a recovery).
   * Any claim that only the `lost` acceptors knew is forgotten.
   */
  recovered(lost: readonly string[]): void
}

import type { History } from './epochs.ts'
import type { Message } from './messages.ts'

/** How this process sees another. `absent` means that gossip does not list it. */
export type Status = 'up' | 'unreachable' | 'stuck' | 'absent'

/** A process that gossip lists. Its id is never used by another process, nor after a restart. */
export interface Peer {
  readonly id: string
  readonly host: string
  /** It has finished joining. */
  readonly isReady: boolean
  readonly isLeaving: boolean
}

/** What takes memory: a claim that this leader decides, a copy of one, and a lease or a waiter. */
export type Growth = 'claim' | 'copy' | 'lease'

/** All that the state machine takes from its surroundings. No call may re-enter the machine. */
export interface Host {
  readonly self: string
  /** How long the leases of this process last. */
  readonly leaseMs: number
  /** The monotonic time. Acceptors use it, because it never runs ahead. */
  now(): number
  /** The monotonic time plus any time in suspension. Holders use it, because it never lags. */
  holderNow(): number
  wallNow(): number
  /** Whether the memory budget allows more of this, and this many bytes beyond the usual. */
  hasRoom(kind: Growth, bytes?: number): boolean
  /** The fewest acceptors that may decide. */
  minimum(): number
  /** All processes, this one included: the oldest first, and those that are joining last. */
  peers(): readonly Peer[]
  /** It gave up joining, so there may be processes of which it has never heard. */
  mayHaveMissedOthers(): boolean
  statusOf(id: string): Status
  /** Gossip says that it has had claims. Releases before 0.5 do not say it. */
  hasClaims(id: string): boolean
  /** The message may be lost, late or repeated. It may be for this process. */
  send(to: string, message: Message): void
  /** Tells every present and future process of the epoch that this one leads. */
  announce(history: History | undefined): void
  /** Tells every process that the leader of this lineage has all the claims that this one knows. */
  announceMerged(lineage: number): void
  /** The lineage that the process has last announced in that way. Version 0.3 announces none. */
  mergedInto(id: string): number | undefined
  /** A recovery has ended, and claims that only these acceptors knew are forgotten. */
  recovered(lost: readonly string[]): void
}

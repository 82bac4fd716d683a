import type { KvWarning, RefusalReason, Spread } from '../store.ts'
import type { Write } from './write.ts'

/** The time of a call, in milliseconds of the monotonic clock (`now`) and of the wall clock. */
export interface Instant {
  readonly now: number
  readonly wallMs: number
}

/**
 * The I/O that a replica requests from its driver. The driver must not call back into the replica
 * until the current call has returned.
 */
export interface ReplicaEffects {
  /**
   * Sends a message to a member. The message may get lost. If a token is given, the driver must
   * call `Replica.sendFinished` with it once the message is delivered or lost. Until then the
   * replica holds back its next regular push or its next answer to that member, depending on the
   * token's kind.
   */
  send(member: string, bytes: Uint8Array, token?: SendToken): void
  /**
   * How long ago bulk data last moved on the link to a member, in either direction. A driver whose
   * network has no bandwidth leaves this out.
   */
  stalledMs?(member: string): number
  /** Calls `Replica.timerFired(at, timer)` after the delay. Timers cannot be cancelled. */
  setTimer(timer: ReplicaTimer, delayMs: number): void
  /**
   * Asks the driver to call `batches.take()` soon, and `Replica.saved` once that batch is stored.
   * It is called once for each batch.
   */
  saveSoon(): void
  emit(event: ReplicaEvent): void
}

export type ReplicaTimer =
  /** The periodic timer, which retries unanswered requests and sends statuses. */
  | 'round'
  /** The timer that sends pushes that were delayed because the previous push was too recent. */
  | 'push'
  /** The timer that expires values and forgets tombstones. */
  | 'deadline'
  /** The timer that asks about conditional writes. Its delay is 0: the end of this turn. */
  | 'proposal'
  /** The timer that asks again about conditional writes that had to give way. */
  | 'retry'

export interface SendToken {
  readonly kind: 'push' | 'answer'
  readonly member: string
}

export type ReplicaEvent =
  | {
      readonly type: 'put' | 'delete' | 'expire'
      readonly write: Write
      readonly isNewKey: boolean
    }
  | { readonly type: 'refused'; readonly reason: RefusalReason; readonly member: string }
  /**
   * We are about to drop these writes. A comparison with `member` has shown that their keys were
   * deleted long ago.
   */
  | { readonly type: 'dropped'; readonly member: string; readonly writes: readonly Write[] }
  | { readonly type: 'full'; readonly full: boolean }
  /** The driver should say by gossip that this replica is empty, or stop saying so. */
  | { readonly type: 'empty'; readonly isEmpty: boolean }
  | { readonly type: 'warning'; readonly warning: KvWarning }
  /** A member that counts for `acks` has stored one of our writes, or a later write of the same key. */
  | { readonly type: 'confirmed'; readonly write: Write; readonly member: string }
  /**
   * No store that has answered about this conditional write can still confirm it. If we have lost
   * touch with them, they may write on the same version.
   */
  | { readonly type: 'unconfirmable'; readonly write: Write; readonly isInTouch: boolean }
  /** A member has stored the writes with these digests, or later writes of the same keys. */
  | { readonly type: 'receipt'; readonly member: string; readonly digests: readonly number[] }
  | { readonly type: 'handover'; readonly member: string; readonly isComplete: boolean }
  | { readonly type: 'spread'; readonly spread: Spread }

export type ReplicaRandom = (below: number) => number

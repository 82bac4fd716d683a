// The interfaces through which the vote uses `legacy/` while the cluster has processes of versions
// 0.1 and 0.2, which have no epochs.
import type { ClaimRequest } from '../store/lease-store.ts'
import type { Ticket } from './machine/lease-client.ts'

/**
 * Reserves each claim and lease that this process wins with the processes of versions 0.1 and 0.2,
 * which vote separately.
 */
export interface OlderAcceptors {
  readonly arePresent: boolean
  /** The longest lease that the older processes allow. */
  readonly leaseMs: number
  waitsFor(lock: string): boolean
  claim(
    request: ClaimRequest,
    decide: () => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<boolean>
  acquire(ticket: Ticket, raise: (floor: number) => Promise<boolean>): Promise<boolean>
  renew(tickets: readonly Ticket[]): Promise<void>
  release(ticket: Ticket): void
}

/** The progress of copying claims to and from the processes of versions 0.1 and 0.2. */
export interface OlderCopies {
  readonly progressAt: number
  readonly successors: readonly string[]
  readonly hasCopy: boolean
  isSynced(): boolean
}

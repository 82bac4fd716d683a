// Versions 0.1 and 0.2 decide claims and leases with older protocols, which `legacy/` implements.
// The current vote uses that code through these interfaces while the cluster has processes of those
// versions.
import type { ClaimRequest } from '../store/lease-store.ts'
import type { Ticket } from './machine/lease-client.ts'

/**
 * Processes of versions 0.1 and 0.2 hold a vote of their own. They could grant a name that the
 * newer processes have already granted. So while they are present, this process must win each claim
 * and lease from them too.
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

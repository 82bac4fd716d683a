// What the vote needs from `legacy/` while processes of versions 0.1 and 0.2 run, which know no epochs.
import type { ClaimRequest } from '../store/lease-store.ts'
import type { Ticket } from './machine/lease-client.ts'

/** Reserves at the older processes what this one wins. */
export interface OlderAcceptors {
  readonly arePresent: boolean
  /** The longest lease that they allow. */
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

/** How far the claims have been copied to and from the older processes. */
export interface OlderCopies {
  readonly progressAt: number
  readonly successors: readonly string[]
  readonly hasCopy: boolean
  isSynced(): boolean
}

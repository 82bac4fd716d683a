import type { Clock } from '../../runtime/runtime.ts'
import type { ClaimEntry } from '../peers/machine/messages.ts'
import type { PeerStore } from '../peers/peer-store.ts'
import { attempt } from '../store/attempt.ts'
import type { LeaseStore } from '../store/lease-store.ts'

/**
 * The application's locks and claims wait behind a batch of copies in the connection pool, so a
 * batch should take only this long. The smallest batch still keeps a database's pool busy.
 */
const BATCH = { targetMs: 250, minSize: 3, maxSize: 16 }
/**
 * While a deploy adds or removes the coordinator, a claim is won first at the coordinator and then
 * by the peers' vote. This prefix is added to the holder id that the peers store for such a claim,
 * to show that the claim need not be copied to the coordinator.
 */
export const COORDINATED = '+'

/**
 * Copies the unexpired claims that were won by the peers' vote to the coordinator, which would
 * otherwise let them be won again.
 */
export class ClaimCopier {
  /** Whether claims remained to be copied at the last call of `advance`. */
  isBehind = false
  private readonly clock: Clock
  private readonly peers: PeerStore
  private readonly coordinator: LeaseStore
  private readonly onPage: () => void
  private cursor = 0
  private isCopying = false
  private batchSize = BATCH.minSize

  constructor(clock: Clock, peers: PeerStore, coordinator: LeaseStore, onPage: () => void) {
    this.clock = clock
    this.peers = peers
    this.coordinator = coordinator
    this.onPage = onPage
  }

  /** Starts copying the next page of claims, if there is one. */
  advance(): void {
    if (this.isCopying) return
    const { claims, cursor, isLast } = this.peers.claims.after(this.clock.now(), this.cursor)
    const missing = claims.filter(([, leftMs, by]) => leftMs > 0 && !by.startsWith(COORDINATED))
    this.isBehind = !isLast || missing.length > 0
    if (this.isBehind) void this.copy(missing, cursor)
    else this.cursor = cursor
  }

  private async copy(claims: ClaimEntry[], cursor: number): Promise<void> {
    this.isCopying = true
    try {
      while (claims.length > 0) await this.copyBatch(claims.splice(0, this.batchSize))
      this.cursor = cursor
      this.onPage()
    } catch {
      // The next `advance` retries this page. Meanwhile `isBehind` stays true, so new claims still
      // need the peers' vote too. That stops the uncopied claims from being won again.
    }
    this.isCopying = false
  }

  private async copyBatch(claims: readonly ClaimEntry[]): Promise<void> {
    const copyOne = ([name, ttlMs]: ClaimEntry): Promise<boolean> =>
      attempt(this.clock, (signal) =>
        this.coordinator.claim({ name, holder: 'peers', ttlMs, ageMs: 0 }, signal),
      )
    const startedAt = this.clock.now()
    try {
      await Promise.all(claims.map(copyOne))
    } finally {
      const fitting = Math.floor((claims.length * BATCH.targetMs) / (this.clock.now() - startedAt))
      this.batchSize = Math.min(Math.max(fitting, BATCH.minSize), BATCH.maxSize)
    }
  }
}

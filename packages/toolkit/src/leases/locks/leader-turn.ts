import type { Clock } from '../../runtime/runtime.ts'
import type { Backend } from '../holder/backend.ts'
import type { Asking, PeerStore } from '../peers/peer-store.ts'
import type { LockRequest } from './lock-request.ts'
import type { PollingPlaces } from './polling-places.ts'

/** How long a turn is kept for the last holder's release at the coordinator, and then for the poll. */
const KEEP_MS = 1_000
/** After a turn that went unused, the others get this long unless the places move. */
const PAUSE_MS = 500

interface Parts {
  readonly clock: Clock
  readonly backend: Backend
  readonly peers: PeerStore
}

/**
 * During a switch of store, processes without the coordinator queue at the peers' leader, so a poll
 * would never find a contended lock free. This waits in the same queue, and keeps its grant for the
 * next poll. It only sets the order: that poll still has to win at both stores.
 */
export class LeaderTurn {
  /** `due`: the grant is kept, and waits for a poll. `polling`: a poll has begun since. */
  private grant: 'none' | 'due' | 'polling' = 'none'
  private readonly parts: Parts
  private readonly request: LockRequest
  private readonly places: PollingPlaces
  private asking: Asking | undefined
  private isQueueing = false
  private isOver = false

  constructor(parts: Parts, request: LockRequest, places: PollingPlaces) {
    this.parts = parts
    this.request = request
    this.places = places
  }

  get isDue(): boolean {
    return this.grant === 'due'
  }

  /** A poll may fail before it adopts the grant, which then has to go to the next waiter at once. */
  async during<Result>(poll: Promise<Result>): Promise<Result> {
    if (!this.isDue) return await poll
    this.grant = 'polling'
    const result = await poll
    if (!this.isDue) this.grant = 'none'
    this.places.changed.notify()
    return result
  }

  /** It does nothing outside a switch. */
  join(): void {
    if (this.isQueueing || !this.isWanted) return
    this.isQueueing = true
    // The polls meet the same failure, report it, and join again.
    void this.queue()
      .catch(() => undefined)
      .finally(() => (this.isQueueing = false))
  }

  end(): void {
    this.isOver = true
    this.asking?.cancel()
    if (this.isQueueing) this.places.changed.notify()
  }

  private get isWanted(): boolean {
    return !this.isOver && this.places.isAnnounced && this.parts.backend.sharesQueue
  }

  private async queue(): Promise<void> {
    const { clock, backend, peers } = this.parts
    const { places, request } = this
    while (this.isWanted) {
      const lease = { name: request.leaseName, holder: backend.newHolder() }
      this.asking = peers.ask(lease, { waits: true, waitedMs: clock.now() - request.calledAt })
      // Cancelling it later could take the grant from the poll that has adopted it.
      const grant = await this.asking.granted.finally(() => (this.asking = undefined))
      if (grant !== undefined && (await this.isUsable())) {
        peers.keepForNextRequest(lease)
        this.grant = 'due'
        places.turn.notify()
        await places.changed.until(() => this.isOver || this.grant === 'none', KEEP_MS)
      }
      await peers.release(lease)
      const { moves } = places
      await places.changed.until(() => this.isOver || places.moves !== moves, PAUSE_MS)
    }
  }

  /**
   * The last holder gives up its place once the coordinator has released it. A waiter with an earlier
   * place goes first, because one of version 0.5 only polls, and relies on us to respect its place.
   */
  private async isUsable(): Promise<boolean> {
    const { places } = this
    await places.changed.until(() => !places.hasHolder || !this.isWanted, KEEP_MS)
    return this.isWanted && !places.hasHolder && places.isFirst
  }
}

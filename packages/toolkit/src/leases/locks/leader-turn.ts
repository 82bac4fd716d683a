import type { Clock } from '../../runtime/runtime.ts'
import type { Backend } from '../holder/backend.ts'
import type { PeerStore, PendingGrant } from '../peers/peer-store.ts'
import type { LockRequest } from './lock-request.ts'
import type { PollingPlaces } from './polling-places.ts'

/**
 * Limits how long we keep a lock that the peers' leader has granted, but the coordinator has not.
 * Other processes are waiting meanwhile. We wait at most this long for the previous holder to
 * release the lock at the coordinator, and as long again for our own poll.
 */
const KEEP_MS = 1_000
/**
 * The pause before we rejoin the leader's queue, after a turn in which we did not get the lock. The
 * pause ends early if another waiter's position in the polling order changes.
 */
const PAUSE_MS = 500

interface Parts {
  readonly clock: Clock
  readonly backend: Backend
  readonly peers: PeerStore
}

/**
 * Keeps a lock fair while a deploy adds or removes the coordinator.
 *
 * During such a deploy, processes without the coordinator queue at the peers' leader. The leader
 * passes the lock straight to the next waiter, so a process that only polls would never find it
 * free. This class therefore joins the same queue, ranked by the time of the `lock` call. When the
 * leader grants the lock, the class keeps that grant for the next poll. The poll must still win the
 * lock from both the peers and the coordinator.
 *
 * After a failed store call, the process stays out of the queue for a while (see
 * `Backend.sharesQueue`). Other processes then get their turns even if the coordinator hangs.
 */
export class LeaderTurn {
  /**
   * Whether we are keeping the leader's grant for a poll of the coordinator. `due` means that the
   * poll has yet to begin, and `polling` that it is running.
   */
  private grant: 'none' | 'due' | 'polling' = 'none'
  private readonly parts: Parts
  private readonly request: LockRequest
  private readonly places: PollingPlaces
  private pendingGrant: PendingGrant | undefined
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

  /**
   * Waits for a poll of the coordinator, and then ends our turn in the leader's queue, if we had
   * one. Even if the poll failed early, the next waiter can then get the lock at once.
   */
  async during<Result>(poll: Promise<Result>): Promise<Result> {
    if (!this.isDue) return await poll
    this.grant = 'polling'
    const result = await poll
    if (!this.isDue) this.grant = 'none'
    this.places.changed.notify()
    return result
  }

  /**
   * Joins the lock's queue at the leader of the peers' vote. Does nothing unless a deploy is adding
   * or removing the coordinator.
   */
  join(): void {
    if (this.isQueueing || !this.isWanted) return
    this.isQueueing = true
    // Errors are ignored here, because the polls run into the same failure, report it, and call
    // `join` again.
    void this.queue()
      .catch(() => undefined)
      .finally(() => (this.isQueueing = false))
  }

  end(): void {
    this.isOver = true
    this.pendingGrant?.cancel()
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
      this.pendingGrant = peers.ask(lease, {
        waits: true,
        waitedMs: clock.now() - request.calledAt,
      })
      // Once the leader has answered, `end` must not cancel this request. Our next poll may adopt
      // the granted lease, and a cancellation would take that lease away.
      const grant = await this.pendingGrant.granted.finally(() => (this.pendingGrant = undefined))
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
   * The leader has granted us the lock. Returns whether it is also our turn to poll the
   * coordinator. We first wait up to `KEEP_MS` for the previous holder to release the lock there.
   *
   * Waiters that are ahead of us in `PollingPlaces` go first. They may be staying out of the
   * leader's queue after a failed call, and would otherwise get no turn.
   */
  private async isUsable(): Promise<boolean> {
    const { places } = this
    await places.changed.until(() => !places.hasHolder || !this.isWanted, KEEP_MS)
    return this.isWanted && !places.hasHolder && places.isFirst
  }
}

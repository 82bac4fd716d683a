import type { Clock } from '../../runtime/runtime.ts'
import type { Backend } from '../holder/backend.ts'
import type { PeerStore, PendingGrant } from '../peers/peer-store.ts'
import type { LockRequest } from './lock-request.ts'
import type { PollingPlaces } from './polling-places.ts'

/**
 * When the leader of the peers' vote grants a lock to this process, the process waits at most this
 * long for the previous holder to release the lock at the coordinator. It then keeps the grant at
 * most this long again, for its own poll of the coordinator.
 */
const KEEP_MS = 1_000
/**
 * If this process reached the front of the leader's queue but did not get the lock, it waits this
 * long before queueing again. The wait ends early if another waiter's place in the polling order
 * changes.
 */
const PAUSE_MS = 500

interface Parts {
  readonly clock: Clock
  readonly backend: Backend
  readonly peers: PeerStore
}

/**
 * Gives a process with a coordinator its turn at a lock while a deploy adds or removes the
 * coordinator. Processes without the coordinator queue at the leader of the peers' vote, which
 * passes the lock straight to the next waiter. So polling alone would never find a contended lock
 * free. This class waits in the same queue, and keeps the leader's grant for the next poll. It only
 * sets the order: that poll still has to win the lock from both the peers and the coordinator.
 *
 * The waiter joins the queue with the time of its call. After a call to the store has failed, the
 * process stays out of the queue for up to twice as long as that call took. This leaves the other
 * processes time for their turns while a coordinator hangs.
 */
export class LeaderTurn {
  /**
   * What has become of the lock's grant from the leader of the peers' vote. `due`: the grant is
   * kept for this process's next poll of the coordinator. `polling`: that poll has begun. `none`:
   * no grant is kept.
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
   * Waits for a poll of the coordinator. If a grant from the leader of the peers' vote was kept for
   * this poll, the grant is given up when the poll ends. A poll can fail before it has used the
   * grant, and the lock must then go to the next waiter at once.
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
      // Forget the request once the leader has answered it, so that `end` does not cancel it. A
      // poll of the coordinator may take over the granted lease, and a cancellation could then take
      // that lease away from the poll.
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
   * Returns whether this process may use a lock that the leader of the peers' vote has granted to
   * it. It first waits up to `KEEP_MS` for the previous holder to withdraw from the polling order,
   * which shows that the lock has been released at the coordinator. The result is false if another
   * waiter is ahead in the polling order. That waiter may run version 0.5, which never joins the
   * leader's queue and relies on us to let it go first.
   */
  private async isUsable(): Promise<boolean> {
    const { places } = this
    await places.changed.until(() => !places.hasHolder || !this.isWanted, KEEP_MS)
    return this.isWanted && !places.hasHolder && places.isFirst
  }
}

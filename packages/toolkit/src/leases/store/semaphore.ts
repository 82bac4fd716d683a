import { Queue } from '@hearsay/memberlist/internal'

/**
 * Limits how many callers run at once. Urgent callers are admitted first, and callers of the same
 * priority in order of arrival.
 */
export class Semaphore {
  private free: number
  private readonly urgent = new Queue<() => boolean>()
  private readonly others = new Queue<() => boolean>()

  constructor(size: number) {
    this.free = size
  }

  /** Takes a slot if one is free. If this returns true, the caller must call `leave` later. */
  tryEnter(): boolean {
    if (this.free === 0) return false
    this.free--
    return true
  }

  /**
   * Queues a caller for which `tryEnter` has failed. `admit` is called when a slot becomes free for
   * this caller. If `admit` returns true, the caller has taken the slot and must call `leave`
   * later.
   *
   * The returned function cancels the wait. It returns false if `admit` has already been called.
   */
  queue(admit: () => boolean, isUrgent: boolean): () => boolean {
    const queue = isUrgent ? this.urgent : this.others
    const place = queue.push(admit)
    return () => queue.remove(place)
  }

  leave(): void {
    const { urgent, others } = this
    while (urgent.size + others.size > 0) if ((urgent.shift() ?? others.shift())?.()) return
    this.free++
  }
}

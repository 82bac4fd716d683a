/**
 * Limits how many requests to the API server run at once, and decides which waiting request is next.
 *
 * A claim is a read and then a write, within one timeout. If a long queue were served in order of
 * arrival, each read would start just before its timeout, no write would finish, and the retries
 * would keep the queue long for ever. So writes go first, and then the newest read.
 */
export class Turns {
  private free: number
  private readonly writes: (() => void)[] = []
  private readonly reads: (() => void)[] = []

  constructor(size: number) {
    this.free = size
  }

  /** Takes a turn if one is free. If this returns true, the caller must call `leave` later. */
  tryEnter(): boolean {
    if (this.free === 0) return false
    this.free--
    return true
  }

  /** Waits for a turn after `tryEnter` has failed. Rejects and leaves the queue if `signal` aborts. */
  wait(isRead: boolean, signal: AbortSignal): Promise<void> {
    const queue = isRead ? this.reads : this.writes
    return new Promise((resolve, reject) => {
      const admit = (): void => {
        signal.removeEventListener('abort', withdraw)
        resolve()
      }
      const withdraw = (): void => {
        queue.splice(queue.indexOf(admit), 1)
        reject(new Error('the request was given up before it was sent'))
      }
      queue.push(admit)
      signal.addEventListener('abort', withdraw)
    })
  }

  leave(): void {
    const admit = this.writes.shift() ?? this.reads.pop()
    if (admit === undefined) this.free++
    else admit()
  }
}

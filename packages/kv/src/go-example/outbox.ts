/** Once this many batches are in flight, further updates wait until they fill a whole batch. */
const EAGER_BATCHES = 12
const BATCH_BYTES = 64 * 1024
const SENDING_BYTES = 16 * 1024 * 1024
const MAX_BYTES = 64 * 1024 * 1024

/** The updates that are sent in one message, by key. */
export interface Batch {
  readonly updates: ReadonlyMap<string, Uint8Array>
  readonly bytes: number
}

/**
 * Queues the updates that must be sent to one member by stream. Streams can overtake each other, so
 * an update waits while an earlier update of the same key is in flight.
 */
export class Outbox {
  /** Whether the most recently finished batch failed. */
  isFailing = false
  /** Resolves once the outbox is empty, with whether the member has received every update. */
  readonly emptied: Promise<boolean>
  private settle: (isComplete: boolean) => void = () => undefined
  private isComplete = true
  /** Updates that may go into the next batch. */
  private readonly ready = new UpdateQueue()
  /**
   * Updates that wait because an earlier update of their key is in flight. They are not counted
   * when `take` checks whether there are enough updates to fill a batch.
   */
  private readonly blocked = new UpdateQueue()
  private readonly sending = new Set<string>()
  private sendingBytes = 0
  private batches = 0

  constructor() {
    this.emptied = new Promise((resolve) => (this.settle = resolve))
  }

  get size(): number {
    return this.ready.size + this.blocked.size + this.sending.size
  }

  get isFull(): boolean {
    return this.ready.bytes + this.blocked.bytes + this.sendingBytes >= MAX_BYTES
  }

  has(key: string): boolean {
    return this.ready.has(key) || this.sending.has(key)
  }

  add(key: string, update: Uint8Array): void {
    const queue = this.sending.has(key) ? this.blocked : this.ready
    queue.set(key, update)
  }

  /**
   * Returns the next batch, if one may be sent now. Call `end` when the batch has been sent or has
   * failed.
   */
  take(): Batch | undefined {
    if (this.sendingBytes >= SENDING_BYTES) return undefined
    if (this.batches >= EAGER_BATCHES && this.ready.bytes < BATCH_BYTES) return undefined
    const updates = new Map<string, Uint8Array>()
    let bytes = 0
    for (const [key, update] of this.ready) {
      if (bytes > 0 && bytes + update.length > BATCH_BYTES) break
      this.ready.remove(key)
      this.sending.add(key)
      updates.set(key, update)
      bytes += update.length
    }
    if (updates.size === 0) return undefined
    this.sendingBytes += bytes
    this.batches++
    return { updates, bytes }
  }

  end({ updates, bytes }: Batch, hasArrived: boolean): void {
    for (const key of updates.keys()) {
      this.sending.delete(key)
      const next = this.blocked.remove(key)
      if (next !== undefined) this.ready.set(key, next)
    }
    this.sendingBytes -= bytes
    this.batches--
    this.isFailing = !hasArrived
    this.isComplete &&= hasArrived
    if (this.size === 0) this.settle(this.isComplete)
  }

  /**
   * Drops unsent updates until the outbox is no longer full, and returns their number. It begins
   * with the oldest updates in `ready`, and drops those in `blocked` last.
   */
  makeRoom(): number {
    const before = this.size
    for (const queue of [this.ready, this.blocked]) {
      for (const [key] of queue) {
        if (!this.isFull) break
        queue.remove(key)
        this.isComplete = false
      }
    }
    return before - this.size
  }
}

/** The latest update of each key, oldest key first, and their total size. */
class UpdateQueue {
  bytes = 0
  private readonly updates = new Map<string, Uint8Array>()

  get size(): number {
    return this.updates.size
  }

  has(key: string): boolean {
    return this.updates.has(key)
  }

  set(key: string, update: Uint8Array): void {
    this.bytes += update.length - (this.updates.get(key)?.length ?? 0)
    this.updates.set(key, update)
  }

  remove(key: string): Uint8Array | undefined {
    const update = this.updates.get(key)
    this.updates.delete(key)
    this.bytes -= update?.length ?? 0
    return update
  }

  [Symbol.iterator](): Iterator<[string, Uint8Array]> {
    return this.updates.entries()
  }
}

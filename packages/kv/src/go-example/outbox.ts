/** With so many batches on their way, updates wait until they fill another one. */
const EAGER_BATCHES = 12
const BATCH_BYTES = 64 * 1024
const SENDING_BYTES = 16 * 1024 * 1024
const MAX_BYTES = 64 * 1024 * 1024

/** Updates that travel in one message, by key. */
export interface Batch {
  readonly updates: ReadonlyMap<string, Uint8Array>
  readonly bytes: number
}

/**
 * The updates that one member has yet to get by stream. Streams overtake each other, so an update
 * waits while an earlier one of its key is on its way.
 */
export class Outbox {
  /** Whether the batch that ended last has failed. */
  isFailing = false
  /** Resolves once it is empty, with whether the member has got every update. */
  readonly emptied: Promise<boolean>
  private settle: (isComplete: boolean) => void = () => undefined
  private isComplete = true
  /** The latest update of each key, oldest first. */
  private readonly waiting = new Map<string, Uint8Array>()
  private waitingBytes = 0
  private readonly sending = new Set<string>()
  private sendingBytes = 0
  private batches = 0

  constructor() {
    this.emptied = new Promise((resolve) => (this.settle = resolve))
  }

  get size(): number {
    return this.waiting.size + this.sending.size
  }

  get isFull(): boolean {
    return this.waitingBytes + this.sendingBytes >= MAX_BYTES
  }

  has(key: string): boolean {
    return this.waiting.has(key) || this.sending.has(key)
  }

  add(key: string, update: Uint8Array): void {
    this.waitingBytes += update.length - (this.waiting.get(key)?.length ?? 0)
    this.waiting.set(key, update)
  }

  /** The next batch, if one may be sent now. Call `end` with it afterwards. */
  take(): Batch | undefined {
    if (this.sendingBytes >= SENDING_BYTES) return undefined
    if (this.batches >= EAGER_BATCHES && this.waitingBytes < BATCH_BYTES) return undefined
    const updates = new Map<string, Uint8Array>()
    let bytes = 0
    for (const [key, update] of this.waiting) {
      if (this.sending.has(key)) continue
      if (bytes > 0 && bytes + update.length > BATCH_BYTES) break
      this.waiting.delete(key)
      this.sending.add(key)
      updates.set(key, update)
      bytes += update.length
    }
    if (updates.size === 0) return undefined
    this.waitingBytes -= bytes
    this.sendingBytes += bytes
    this.batches++
    return { updates, bytes }
  }

  end({ updates, bytes }: Batch, hasArrived: boolean): void {
    for (const key of updates.keys()) this.sending.delete(key)
    this.sendingBytes -= bytes
    this.batches--
    this.isFailing = !hasArrived
    this.isComplete &&= hasArrived
    if (this.size === 0) this.settle(this.isComplete)
  }

  /** Drops the oldest waiting updates until it is no longer full. Returns their number. */
  makeRoom(): number {
    const before = this.waiting.size
    for (const [key, update] of this.waiting) {
      if (!this.isFull) break
      this.waiting.delete(key)
      this.waitingBytes -= update.length
      this.isComplete = false
    }
    return before - this.waiting.size
  }
}

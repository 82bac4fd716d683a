import type { OutgoingContent } from '../content.ts'
import type { LinkLimits } from '../limits.ts'
import { ITEM_BYTES, type Numbered } from './codec.ts'

/**
 * Collects the requests or the responses for one link, to write them as one frame. A batch stays
 * small, so only a frame with a single item can be large enough to be sent in parts.
 */
export class Batch<Item extends Numbered<OutgoingContent>> {
  private items: Item[] = []
  private bytes = 0
  private readonly limitBytes: number
  private readonly write: (now: number, items: readonly Item[]) => void

  constructor(limits: LinkLimits, write: (now: number, items: readonly Item[]) => void) {
    this.limitBytes = 2 * limits.partBytes
    this.write = write
  }

  /**
   * Adds an item. Returns true if it waits for `flush`, and false if it was written at once.
   * @param headLength the total length of the item's handler name, key and headers
   */
  add(now: number, item: Item, headLength: number): boolean {
    const { data } = item.body
    const bytes = ITEM_BYTES + 3 * (headLength + data.length)
    if (this.bytes + bytes > this.limitBytes) this.flush(now)
    this.items.push(item)
    this.bytes += bytes
    // Only JSON text may stay in the batch. A binary payload is written now, since the caller may
    // reuse its buffer after the call.
    if (typeof data === 'string' && this.bytes <= this.limitBytes) return true
    this.flush(now)
    return false
  }

  flush(now: number): void {
    if (this.items.length > 0) this.write(now, this.take())
  }

  /** Removes and returns the items that were not written. */
  take(): Item[] {
    const { items } = this
    this.items = []
    this.bytes = 0
    return items
  }
}

/** Tracks the batches that have unwritten items, and schedules their flush. */
export class PendingBatches {
  private batches: Pick<Batch<never>, 'flush'>[] = []
  private readonly flushSoon: () => void

  constructor(flushSoon: () => void) {
    this.flushSoon = flushSoon
  }

  add(batch: Pick<Batch<never>, 'flush'>): void {
    if (this.batches.length === 0) this.flushSoon()
    // Flushing a batch twice is harmless, so skip only the common case of a consecutive duplicate.
    if (this.batches.at(-1) !== batch) this.batches.push(batch)
  }

  flush(now: number): void {
    const { batches } = this
    if (batches.length === 0) return
    this.batches = []
    for (const batch of batches) batch.flush(now)
  }
}

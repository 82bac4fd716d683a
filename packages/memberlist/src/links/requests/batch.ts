import type { OutgoingContent } from '../content.ts'
import type { LinkLimits } from '../limits.ts'
import { ITEM_BYTES, type Numbered } from './codec.ts'

/**
 * Collects the requests or the responses for one link, to be written as one frame. Only a frame
 * with a single item can be large enough to travel in parts.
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
   * Returns whether the item waits for `flush`.
   * @param headLength the length of its text beside the content
   */
  add(now: number, item: Item, headLength: number): boolean {
    const { data } = item.body
    const bytes = ITEM_BYTES + 3 * (headLength + data.length)
    if (this.bytes + bytes > this.limitBytes) this.flush(now)
    this.items.push(item)
    this.bytes += bytes
    // The caller may change its bytes after the call, so they cannot wait.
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

/** The batches that have items waiting. */
export class PendingBatches {
  private batches: Pick<Batch<never>, 'flush'>[] = []
  private readonly flushSoon: () => void

  constructor(flushSoon: () => void) {
    this.flushSoon = flushSoon
  }

  add(batch: Pick<Batch<never>, 'flush'>): void {
    if (this.batches.length === 0) this.flushSoon()
    // Flushing twice does no harm, so only the common repetition is avoided.
    if (this.batches.at(-1) !== batch) this.batches.push(batch)
  }

  flush(now: number): void {
    const { batches } = this
    if (batches.length === 0) return
    this.batches = []
    for (const batch of batches) batch.flush(now)
  }
}

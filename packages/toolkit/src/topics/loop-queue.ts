import type { Share } from '../node/load/memory.ts'

/**
 * A decoded message is assumed to need this many bytes, plus a multiple of its size on the wire.
 */
const MESSAGE_BYTES = 128
const DECODED_FACTOR = 3
/** A string needs at most two bytes per character. */
const TEXT_FACTOR = 2

/** A message that at least one `for await` loop has not read yet. */
export interface Unread<Data> {
  readonly data: Data
  /**
   * The message's delivery information. All listeners get the same object, so it also identifies
   * the message.
   */
  readonly delivery: { readonly from: string }
  readonly bytes: number
  readers: number
  next: Unread<Data> | undefined
}

export interface Reader {
  /** The total size of the reader's unread messages. */
  readonly bytes: number
  /** Drops the reader's unread messages, and reports a gap. */
  drop(): void
}

/**
 * The messages that are waiting for the `for await` loops of one topic. Each loop has a cursor into
 * this list, so a message is stored and counted only once, until the last loop has read it.
 */
export class LoopQueue<Data> {
  /** The running loops. */
  readonly readers = new Set<Reader>()
  private readonly share: Share
  private last: Unread<Data> | undefined
  private bytes = 0

  constructor(share: Share) {
    this.share = share
  }

  /**
   * Stores a message for a loop. If another loop has just stored the same message, the two share
   * it. If memory is short, the loops that are furthest behind lose their unread messages, and the
   * topic emits `gap`.
   */
  hold(data: Data, delivery: Unread<Data>['delivery'], wireBytes: number): Unread<Data> {
    if (this.last?.delivery === delivery) {
      this.last.readers++
      return this.last
    }
    const factor = typeof data === 'string' ? TEXT_FACTOR : DECODED_FACTOR
    const bytes = MESSAGE_BYTES + factor * wireBytes
    if (!this.share.admit(bytes, this.bytes)) {
      const half = this.bytes / 2
      for (const reader of [...this.readers]) if (reader.bytes > half) reader.drop()
      this.share.add(bytes)
    }
    const unread = { data, delivery, bytes, readers: 1, next: undefined }
    if (this.last !== undefined) this.last.next = unread
    this.last = unread
    this.bytes += bytes
    return unread
  }

  release(unread: Unread<Data>): void {
    if (--unread.readers > 0) return
    if (unread === this.last) this.last = undefined
    this.bytes -= unread.bytes
    this.share.release(unread.bytes)
  }
}

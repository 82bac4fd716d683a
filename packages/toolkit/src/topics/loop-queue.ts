import type { Share } from '../node/load/memory.ts'

/** A decoded message takes this much, and up to a few times its size on the wire. */
const MESSAGE_BYTES = 128
const DECODED_FACTOR = 3
/** A character takes two bytes at most. */
const TEXT_FACTOR = 2

/** A message that some loops have not read yet. */
export interface Unread<Data> {
  readonly data: Data
  /** All listeners get the same object with a message, so it also identifies the message. */
  readonly delivery: { readonly from: string }
  readonly bytes: number
  readers: number
  next: Unread<Data> | undefined
}

export interface Reader {
  /** The size of what it has not read. */
  readonly bytes: number
  /** Drops its unread messages, and reports a gap. */
  drop(): void
}

/**
 * The messages that wait for the `for await` loops of one topic. Each loop has a cursor in this list,
 * so a message is kept and counted once, until the last of them has read it.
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

  /** Keeps a message for one more loop. Without room, the loops that are furthest behind get a gap. */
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

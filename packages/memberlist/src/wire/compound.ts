import type { RejectionReason } from './rejection.ts'
import { EMPTY } from './span.ts'

// A compound message packs several messages, called its parts, into one packet:
//
// compound = 07 count u8, count x (length u16), the messages in the same order
//
// We never send more than `limits.compoundParts` (127) parts, because Go's memberlist v0.1.5 and
// v0.2.2 misread a compound that has more.

/** The size of a compound message's header. Each part adds another PART_OVERHEAD bytes. */
export const COMPOUND_OVERHEAD = 2
export const PART_OVERHEAD = 2

/**
 * Iterates over the parts of a compound message. If the list of lengths is truncated, the whole
 * compound is rejected. If a part is truncated, the iteration ends there with 'truncated', and the
 * earlier parts are valid. Bytes after the last part are ignored. An empty part does not end the
 * iteration: the caller must reject that part.
 */
export class CompoundCursor {
  bytes: Uint8Array = EMPTY
  start = 0
  end = 0
  failure: RejectionReason | undefined = undefined
  /** How many parts follow the current one, according to the header. */
  left = 0
  private lengths = 0
  private limit = 0

  /**
   * Prepares to read a compound message, with `start` just after its type byte. Returns false and
   * sets `failure` if its header is truncated.
   */
  reset(bytes: Uint8Array, start: number, end: number): boolean {
    this.bytes = bytes
    this.start = end
    this.end = end
    this.left = 0
    this.limit = end
    const count = start < end ? bytes[start] : 0
    if (start >= end || end - start - 1 < count * PART_OVERHEAD) {
      this.failure = 'truncated'
      return false
    }
    this.failure = undefined
    this.left = count
    this.lengths = start + 1
    this.end = this.lengths + count * PART_OVERHEAD
    this.start = this.end
    return true
  }

  /**
   * Moves to the next part. Returns false at the end, or if the part is truncated (see `failure`).
   */
  next(): boolean {
    if (this.left === 0) return false
    const at = this.lengths
    const length = (this.bytes[at] << 8) | this.bytes[at + 1]
    if (length > this.limit - this.end) {
      this.failure = 'truncated'
      this.left = 0
      return false
    }
    this.left--
    this.lengths = at + PART_OVERHEAD
    this.start = this.end
    this.end += length
    return true
  }
}

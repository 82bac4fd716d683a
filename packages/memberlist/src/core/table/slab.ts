import { copyInto, EMPTY } from '../../wire/span.ts'

/** The size of a block: about ten gossip messages, or the names and addresses of thirty members. */
const SLAB_BYTES = 1_024
/** An array longer than this gets a block of its own. */
const MAX_SHARED_BYTES = SLAB_BYTES / 4

/**
 * Packs many short byte arrays into a few blocks of memory. In V8, a separate typed array takes two
 * objects, and above 64 bytes also an allocation outside the heap. That overhead is larger than a
 * name and an address.
 *
 * A block is garbage collected together with the last array in it, so a short array keeps at most a
 * kilobyte alive.
 */
export class Slab {
  /** The block in which the last call to `reserve` allocated its bytes. */
  block: Uint8Array = EMPTY
  private shared: Uint8Array = EMPTY
  private used = 0

  /** Allocates `length` bytes, and returns their offset in `block`. */
  reserve(length: number): number {
    if (length > MAX_SHARED_BYTES) {
      this.block = new Uint8Array(length)
      return 0
    }
    if (this.used + length > this.shared.length) {
      this.shared = new Uint8Array(SLAB_BYTES)
      this.used = 0
    }
    this.block = this.shared
    this.used += length
    return this.used - length
  }

  copy(bytes: Uint8Array, start: number, end: number): Uint8Array {
    const at = this.reserve(end - start)
    copyInto(this.block, at, bytes, start, end)
    return this.block.subarray(at, at + end - start)
  }
}

import { CompoundCursor } from './compound.ts'
import { COMPOUND, COMPRESS } from './message-type.ts'
import { expand, PACKET_DECOMPRESSED_BYTES } from './packet-compression.ts'
import type { RejectionReason } from './rejection.ts'
import { EMPTY } from './span.ts'

/**
 * The maximum nesting of compound and compressed messages. No sender needs more; Go has no limit.
 */
export const MAX_NESTED_LAYERS = 4

/**
 * Iterates over the messages of a decrypted packet, through any compound and compress layers. One
 * cursor is reused for all packets.
 *
 * A small packet must not expand without limit. So the cursor accepts at most `MAX_NESTED_LAYERS`
 * layers, and at most `PACKET_DECOMPRESSED_BYTES` of decompressed data in total. Compounds need no
 * size limit, because their parts are shorter than the compound itself. `PacketOpener` limits the
 * packet's outer compression separately.
 */
export class MessageCursor {
  type = 0
  /** The buffer with the current message. `start` is the offset after its type byte. */
  bytes: Uint8Array = EMPTY
  start = 0
  end = 0
  /** The reason why the current message is rejected, if it is. Other messages are not affected. */
  failure: RejectionReason | undefined = undefined
  private readonly compounds = Array.from({ length: MAX_NESTED_LAYERS }, () => new CompoundCursor())
  /** For each compound that we are reading, how many layers enclose its parts. */
  private readonly layersAt = new Uint8Array(MAX_NESTED_LAYERS + 1)
  private open = 0
  private started = true
  private allowance = 0

  /**
   * Prepares to read a packet that `PacketOpener` has unwrapped. `start` is the offset of the first
   * type byte.
   */
  reset(bytes: Uint8Array, start: number, end: number): void {
    this.bytes = bytes
    this.start = start
    this.end = end
    this.failure = undefined
    this.open = 0
    this.started = false
    this.allowance = PACKET_DECOMPRESSED_BYTES
  }

  /** Moves to the next message, or returns false at the end. An invalid message sets `failure`. */
  next(): boolean {
    if (!this.started) {
      this.started = true
      if (this.enter(0)) return true
    }
    this.failure = undefined
    while (this.open > 0) {
      const compound = this.compounds[this.open - 1]
      if (!compound.next()) {
        this.open--
        this.failure = compound.failure
        if (this.failure !== undefined) return true
        continue
      }
      this.bytes = compound.bytes
      this.start = compound.start
      this.end = compound.end
      if (this.enter(this.layersAt[this.open])) return true
    }
    return false
  }

  /**
   * Reads the type of the message at `start`, and decompresses the message if necessary. Returns
   * true if there is a message or a failure to report. For a valid compound it returns false, and
   * `next` continues with the parts.
   */
  private enter(layers: number): boolean {
    for (;;) {
      if (this.start >= this.end) return this.refuse('empty')
      this.type = this.bytes[this.start++]
      if (this.type !== COMPOUND && this.type !== COMPRESS) return true
      if (layers >= MAX_NESTED_LAYERS) return this.refuse('nested')
      layers++
      if (this.type === COMPOUND) return this.openCompound(layers)
      const content = expand(this.bytes, this.start, this.end, this.allowance)
      if (typeof content === 'string') {
        // A failed decompression may have produced up to the whole allowance. Charging half keeps
        // the packet's total work below twice the limit, and leaves room for its valid messages.
        this.allowance >>>= 1
        return this.refuse(content)
      }
      this.allowance -= content.length
      this.bytes = content
      this.start = 0
      this.end = content.length
    }
  }

  private openCompound(layers: number): boolean {
    const compound = this.compounds[this.open]
    if (!compound.reset(this.bytes, this.start, this.end)) {
      return this.refuse(compound.failure ?? 'truncated')
    }
    this.open++
    this.layersAt[this.open] = layers
    return false
  }

  private refuse(reason: RejectionReason): boolean {
    this.failure = reason
    return true
  }
}

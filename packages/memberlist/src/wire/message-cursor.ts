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
 * The work per packet is limited. An uncompressed layer is shorter than the layer around it, the
 * cursor decompresses at most PACKET_DECOMPRESSED_BYTES in total, and there are at most
 * MAX_NESTED_LAYERS layers. `PacketOpener` limits the packet's outer compression separately.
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
  /** The nesting depth of the parts of each open compound. */
  private readonly layersAt = new Uint8Array(MAX_NESTED_LAYERS + 1)
  private open = 0
  private started = true
  private allowance = 0

  /**
   * Starts on the content that `PacketOpener` found: a message or a compound, with its type byte.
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

  /** Unwraps the message at `start`. Returns false if it is a compound, whose parts come next. */
  private enter(layers: number): boolean {
    for (;;) {
      if (this.start >= this.end) return this.refuse('empty')
      this.type = this.bytes[this.start++]
      if (this.type !== COMPOUND && this.type !== COMPRESS) return true
      if (layers >= MAX_NESTED_LAYERS) return this.refuse('nested')
      layers++
      if (this.type === COMPOUND) return this.openCompound(layers)
      const content = expand(this.bytes, this.start, this.end, this.allowance)
      if (typeof content === 'string') return this.refuse(content)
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

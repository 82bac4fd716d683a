import { limits } from '../limits.ts'
import { CHECKSUM_LENGTH, crc32 } from './checksum.ts'
import { COMPOUND_OVERHEAD, PART_OVERHEAD } from './compound.ts'
import { encryptedLength, encryptInto } from './encryption.ts'
import { labelOverhead, writeLabel } from './label.ts'
import { COMPOUND, HAS_CRC } from './message-type.ts'
import { shrink } from './packet-compression.ts'
import { isSealing, messageBudget, type PacketSecurity } from './packet-security.ts'
import { copyInto, EMPTY } from './span.ts'
import { Writer } from './writer.ts'

/** Room for all headers in front of the messages, so that the messages are moved only once. */
const HEADROOM =
  2 + limits.labelBytes + CHECKSUM_LENGTH + COMPOUND_OVERHEAD + PART_OVERHEAD * limits.compoundParts

/** Packets are cut from chunks of this size, so that few arrays are allocated. */
const CHUNK_LENGTH = 64 * 1024

/** The length of a part is a u16. A longer message needs a packet of its own. */
const MAX_MESSAGE_BYTES = 0xffff

// All builders of the process share this memory, since a packet is begun and finished in one go.

/** headroom | the messages so far | what is being written. Bounded by twice the longest packet. */
const body = new Writer(HEADROOM + 2048)
const lengths = new Uint32Array(limits.compoundParts)
/** The number of the packet that was begun last. */
let begun = 0

/**
 * Builds a packet from messages, never longer than its limit. There is one builder for all packets:
 * begin, add messages while there is `room`, and finish before you begin the next one. Add a
 * message as existing bytes, or write it with `writer` and then call `addWritten`.
 */
export class PacketBuilder {
  private readonly security: PacketSecurity
  readonly writer = body
  private number = 0
  private bodyEnd = HEADROOM
  private parts = 0
  private budget = 0
  private sealing = false
  /** Of the packet that was finished last: its messages, and the type byte of the first of them. */
  finishedCount = 0
  finishedType = 0

  constructor(security: PacketSecurity) {
    this.security = security
  }

  /** Begins a packet of at most `maxBytes`. An unfinished packet is discarded. */
  begin(maxBytes: number): void {
    begun = (begun + 1) | 0
    this.number = begun
    this.budget = messageBudget(this.security, maxBytes)
    this.sealing = isSealing(this.security)
    this.empty()
  }

  get count(): number {
    return this.parts
  }

  /** How many bytes one more message may have. 0: none fits. */
  get room(): number {
    if (this.parts === 0) return this.budget
    if (this.parts >= limits.compoundParts || lengths[0] > MAX_MESSAGE_BYTES) return 0
    const taken = COMPOUND_OVERHEAD + PART_OVERHEAD * (this.parts + 1) + this.bodyEnd - HEADROOM
    return Math.min(MAX_MESSAGE_BYTES, Math.max(0, this.budget - taken))
  }

  /** Copies a message (type byte and struct) into the packet. Returns false if it does not fit. */
  add(message: Uint8Array): boolean {
    if (message.length > this.room) return false
    this.writer.raw(message)
    return this.addWritten()
  }

  /** Adds what `writer` has written. Returns false, and removes it, if it does not fit. */
  addWritten(): boolean {
    const length = this.writer.position - this.bodyEnd
    if (length === 0 || length > this.room) {
      this.writer.position = this.bodyEnd
      return false
    }
    this.bodyEnd = this.writer.position
    lengths[this.parts++] = length
    return true
  }

  /**
   * Returns the packet, which belongs to the receiver. A single message is sent without a compound.
   * There must be at least one message.
   *
   * @param checksum whether the peer understands checksums: protocol 5 or higher
   */
  finish(checksum: boolean): Uint8Array {
    if (this.parts === 0) throw new Error('a packet was finished without a message in it')
    if (this.number !== begun) throw new Error('a packet was finished after another was begun')
    this.finishedCount = this.parts
    this.finishedType = this.writer.bytes[HEADROOM]
    let start = this.parts === 1 ? HEADROOM : this.writeCompoundHeader()
    if (this.security.compression) {
      const smaller = shrink(this.writer.bytes, start, this.bodyEnd)
      if (smaller !== undefined) {
        this.writer.bytes.set(smaller, start)
        this.bodyEnd = start + smaller.length
      }
    }
    if (checksum) start = this.writeChecksum(start)
    const packet = this.wrap(start)
    this.empty()
    return packet
  }

  private empty(): void {
    this.parts = 0
    this.bodyEnd = HEADROOM
    this.writer.position = HEADROOM
  }

  private writeCompoundHeader(): number {
    const { bytes } = this.writer
    const start = HEADROOM - COMPOUND_OVERHEAD - PART_OVERHEAD * this.parts
    bytes[start] = COMPOUND
    bytes[start + 1] = this.parts
    for (let part = 0; part < this.parts; part++) {
      const at = start + COMPOUND_OVERHEAD + PART_OVERHEAD * part
      bytes[at] = lengths[part] >>> 8
      bytes[at + 1] = lengths[part]
    }
    return start
  }

  private writeChecksum(start: number): number {
    const { bytes } = this.writer
    const sum = crc32(bytes, start, this.bodyEnd)
    const at = start - CHECKSUM_LENGTH
    bytes[at] = HAS_CRC
    bytes[at + 1] = sum >>> 24
    bytes[at + 2] = sum >>> 16
    bytes[at + 3] = sum >>> 8
    bytes[at + 4] = sum
    return at
  }

  /** Adds encryption and label, in memory that is not reused. */
  private wrap(start: number): Uint8Array {
    const { label, keyring, encryptionVersion } = this.security
    const { bytes } = this.writer
    const end = this.bodyEnd
    const sealing = this.sealing && keyring !== undefined
    const length =
      labelOverhead(label) +
      (sealing ? encryptedLength(encryptionVersion, end - start) : end - start)
    const at = allocate(length)
    const position = label.length > 0 ? writeLabel(label, chunk, at) : at
    if (sealing) {
      const content = bytes.subarray(start, end)
      encryptInto(keyring, encryptionVersion, content, label, chunk, position)
    } else copyInto(chunk, position, bytes, start, end)
    return chunk.subarray(at, at + length)
  }
}

/** The chunk that packets are being cut from: one for all builders of the process. */
let chunk: Uint8Array = EMPTY
let chunkUsed = 0

/** Memory for a packet, within the current chunk. */
function allocate(length: number): number {
  if (chunkUsed + length > chunk.length) {
    chunk = new Uint8Array(Math.max(CHUNK_LENGTH, length))
    chunkUsed = 0
  }
  const at = chunkUsed
  chunkUsed += length
  return at
}

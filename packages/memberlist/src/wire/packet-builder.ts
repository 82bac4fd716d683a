import { limits } from '../limits.ts'
import { crc32 } from './checksum.ts'
import { COMPOUND_OVERHEAD, PART_OVERHEAD } from './compound.ts'
import { encryptedLength, encryptInto } from './encryption.ts'
import { labelOverhead, writeLabel } from './label.ts'
import { COMPOUND, HAS_CRC } from './message-type.ts'
import { shrink } from './packet-compression.ts'
import {
  CHECKSUM_LENGTH,
  isSealing,
  messageBudget,
  type PacketSecurity,
} from './packet-security.ts'
import { copyInto, EMPTY } from './span.ts'
import { Writer } from './writer.ts'

/** Room for all headers in front of the messages, so that the messages are moved only once. */
const HEADROOM =
  2 + limits.labelBytes + CHECKSUM_LENGTH + COMPOUND_OVERHEAD + PART_OVERHEAD * limits.compoundParts

/** Packets are allocated from chunks of this size, to keep the number of allocations low. */
const CHUNK_LENGTH = 64 * 1024

/** The length of a part is a u16. A longer message needs a packet of its own. */
const MAX_MESSAGE_BYTES = 0xffff

// All builders of the process share the buffers below, since each packet is built synchronously.

/**
 * The packet being built: room for headers, the added messages, then the message being written. The
 * buffer doubles when it is full, and never shrinks.
 */
const body = new Writer(HEADROOM + 2048)
const lengths = new Uint32Array(limits.compoundParts)
/** A counter that identifies the most recently begun packet. */
let begun = 0

/**
 * Builds packets from messages, within a size limit. One builder is reused for all packets: call
 * `begin`, add messages while there is `room`, and call `finish` before the next `begin`. Pass an
 * encoded message to `add`, or write it with `writer` and then call `addWritten`.
 */
export class PacketBuilder {
  private readonly security: PacketSecurity
  readonly writer = body
  private number = 0
  private bodyEnd = HEADROOM
  private parts = 0
  private budget = 0
  private sealing = false
  /** The message count of the last finished packet, and the type byte of its first message. */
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

  /** The maximum size of the next message, or 0 if the packet is full. */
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

  /**
   * Adds the message that was written to `writer`. If it does not fit, discards it and returns
   * false.
   */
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
   * Returns the finished packet, which the caller may keep. At least one message must have been
   * added. A single message is sent without a compound header.
   *
   * @param checksum whether to add a checksum, which peers understand from protocol version 5 on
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

  /** Adds encryption and the label, and copies the packet to memory that is never reused. */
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

/** The chunk from which packets are being allocated. All builders of the process share it. */
let chunk: Uint8Array = EMPTY
let chunkUsed = 0

/** Allocates memory for a packet, and returns its offset in `chunk`. */
function allocate(length: number): number {
  if (chunkUsed + length > chunk.length) {
    chunk = new Uint8Array(Math.max(CHUNK_LENGTH, length))
    chunkUsed = 0
  }
  const at = chunkUsed
  chunkUsed += length
  return at
}

import { crc32 } from './checksum.ts'
import { decrypt, looksEncrypted } from './encryption.ts'
import { beginsLikePacket } from './foreign-bytes.ts'
import { checkLabel } from './label.ts'
import { COMPRESS, HAS_CRC, INDIRECT_PING } from './message-type.ts'
import { decompressedLimit, expand } from './packet-compression.ts'
import { CHECKSUM_LENGTH, type PacketSecurity } from './packet-security.ts'
import type { RejectionReason } from './rejection.ts'
import { EMPTY } from './span.ts'

// The layers of a packet, from the outside in:
//
// packet = label? ( encrypted | plain )         encrypted holds plain
// plain  = checksum? ( compressed | content )   compressed holds content
// content is a message or a compound

/**
 * Removes a packet's label, encryption, checksum and compression. One opener is reused for all
 * packets, and plain content is not copied.
 */
export class PacketOpener {
  /** The buffer with the content: the packet itself, or its decrypted or decompressed form. */
  bytes: Uint8Array = EMPTY
  start = 0
  end = 0
  failure: RejectionReason | undefined = undefined
  /** Whether the packet was encrypted with one of our keys. */
  encrypted = false

  /** Unwraps a packet. Returns false and sets `failure` if it is rejected. Never throws. */
  open(packet: Uint8Array, security: PacketSecurity): boolean {
    this.bytes = packet
    this.start = 0
    this.end = packet.length
    this.failure = undefined
    this.encrypted = false
    if (!this.takeOffLabel(security) || !this.decrypt(security) || !this.checkSum()) return false
    if (this.bytes[this.start] === COMPRESS && !this.expand()) return false
    return this.start < this.end || this.reject('empty')
  }

  private reject(reason: RejectionReason): boolean {
    this.failure = reason
    return false
  }

  /**
   * Rejects a packet that lacks our key or label. If the packet does not look like memberlist's
   * protocol at all, the reason is 'unknown-type' instead.
   */
  private rejectMismatch(reason: RejectionReason): boolean {
    return this.reject(beginsLikePacket(this.bytes, this.start) ? reason : 'unknown-type')
  }

  private replace(bytes: Uint8Array): boolean {
    this.bytes = bytes
    this.start = 0
    this.end = bytes.length
    return bytes.length > 0 || this.reject('empty')
  }

  private takeOffLabel(security: PacketSecurity): boolean {
    const length = checkLabel(this.bytes, this.start, this.end, security)
    if (length === 'label-missing') return this.rejectMismatch(length)
    if (typeof length === 'string') {
      return this.reject(length === 'truncated' ? 'label-malformed' : length)
    }
    this.start += length
    return this.start < this.end || this.reject('empty')
  }

  private decrypt({ keyring, label, verifyIncoming }: PacketSecurity): boolean {
    if (keyring === undefined || keyring.size === 0) {
      return !looksEncrypted(this.bytes, this.start, this.end) || this.reject('no-key')
    }
    const sealed =
      this.start === 0 && this.end === this.bytes.length
        ? this.bytes
        : this.bytes.subarray(this.start, this.end)
    const text = decrypt(keyring, sealed, label)
    if (typeof text !== 'string') {
      this.encrypted = true
      return this.replace(text)
    }
    if (text === 'padding') return this.reject(text)
    // As in Go, a member that accepts plaintext treats a packet that it cannot decrypt as
    // plaintext.
    if (!verifyIncoming) {
      return !looksEncrypted(this.bytes, this.start, this.end) || this.reject(text)
    }
    return this.rejectMismatch(this.looksPlain() ? 'plaintext' : text)
  }

  /**
   * Whether the packet looks like plaintext. An encrypted packet starts with 0 or 1, but so do the
   * two ping messages. We recognise those by their first key, "Node" or "Nack".
   */
  private looksPlain(): boolean {
    const { bytes, start, end } = this
    if (bytes[start] > INDIRECT_PING) return true
    return end - start > 3 && bytes[start + 2] === 0xa4 && bytes[start + 3] === 0x4e
  }

  private checkSum(): boolean {
    const { bytes, start, end } = this
    if (bytes[start] !== HAS_CRC || end - start < CHECKSUM_LENGTH) return true
    const expected =
      ((bytes[start + 1] << 24) |
        (bytes[start + 2] << 16) |
        (bytes[start + 3] << 8) |
        bytes[start + 4]) >>>
      0
    if (crc32(bytes, start + CHECKSUM_LENGTH, end) !== expected) return this.reject('checksum')
    this.start += CHECKSUM_LENGTH
    return this.start < end || this.reject('empty')
  }

  private expand(): boolean {
    const limit = decompressedLimit(this.end - this.start)
    const content = expand(this.bytes, this.start + 1, this.end, limit)
    return typeof content === 'string' ? this.reject(content) : this.replace(content)
  }
}

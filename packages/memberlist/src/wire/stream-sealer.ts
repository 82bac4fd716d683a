import { limits } from '../limits.ts'
import { compress, compressMessage } from './compress.ts'
import { encryptedLength, encryptInto } from './encryption.ts'
import { labelOverhead, writeLabel } from './label.ts'
import { lzwCompress } from './lzw.ts'
import { LzwEncoder } from './lzw-encoder.ts'
import { isSealing, type PacketSecurity } from './packet-security.ts'
import type { RejectionReason } from './rejection.ts'
import { EMPTY } from './span.ts'
import { FRAME_LENGTH, type StreamRole, streamAdditional, writeFrame } from './stream.ts'

// The layers of a message on a stream, from the outside in:
//
// stream = label?                                      requests only, in the clear
//          ( 0a length u32 encrypted | plain )         encrypted holds plain
// plain  = 09 compress struct | message                compress struct holds message
//
// The length is the size of `encrypted`. The cipher also authenticates 0a, the length and the label.
// A reply does not carry the label, but the label is still authenticated with it.

/**
 * From this size on, we compress a few samples first to see whether compressing the message pays
 * off. A shorter message has room for too few samples, so it is compressed whenever compression is
 * enabled.
 */
const SAMPLED_FROM_BYTES = 8 * 1024
/**
 * The samples cover at most this fraction of a message, which limits the extra cost of sampling.
 */
const SAMPLED_SHARE = 1 / 8
const MAX_SAMPLES = 8
/** The minimum size of a sample. In a shorter sample, even text does not shrink. */
const MIN_SAMPLE_BYTES = 256
/** LZW starts afresh after some 4,000 codes, so a longer sample would show nothing new. */
const MAX_SAMPLE_BYTES = 4_096
/**
 * We skip compression only if it makes the samples grow by more than this factor. Slight growth
 * proves nothing, because short samples compress worse than the whole message.
 */
const CLEAR_GROWTH = 1.05

/**
 * Compresses, encrypts and labels a message for a stream. It compresses in slices, so that a
 * push/pull of a megabyte does not block the event loop.
 */
export class StreamSealer {
  /** Set to 'too-large' if peers would reject the message. The output is then empty. */
  failure: RejectionReason | undefined = undefined
  private readonly message: Uint8Array
  private readonly security: PacketSecurity
  private readonly label: Uint8Array
  private encoder: LzwEncoder | undefined
  private taken = 0
  /** The bytes to encrypt or send: the message itself, or its compressed form. */
  private plain: Uint8Array
  private chunks: readonly Uint8Array[] | undefined

  constructor(message: Uint8Array, security: PacketSecurity, role: StreamRole) {
    this.message = message
    this.plain = message
    this.security = security
    this.label = role === 'request' ? security.label : EMPTY
  }

  /** Processes about `maxBytes` of the message. Returns true once the output is ready. */
  step(maxBytes: number): boolean {
    const isTooLarge = this.message.length > limits.decompressedBytes
    if (this.chunks === undefined && (isTooLarge || this.compress(maxBytes))) {
      this.chunks = this.seal(isTooLarge)
    }
    return this.chunks !== undefined
  }

  /**
   * The chunks to write, in order, once `step` has returned true. One may be the message itself.
   */
  output(): readonly Uint8Array[] {
    return this.chunks ?? []
  }

  private compress(maxBytes: number): boolean {
    const { message, taken } = this
    if (!this.security.compression || (taken === 0 && isBetterPlain(message))) return true
    if (message.length <= maxBytes) {
      this.plain = compress(message)
      return true
    }
    this.encoder ??= new LzwEncoder()
    this.taken = Math.min(message.length, taken + maxBytes)
    this.encoder.write(message, taken, this.taken)
    if (this.taken < message.length) return false
    this.plain = compressMessage(this.encoder.finish())
    return true
  }

  private seal(isTooLarge: boolean): readonly Uint8Array[] {
    const { plain, security, label } = this
    const { keyring, encryptionVersion } = security
    const isEncrypted = isSealing(security) && keyring !== undefined
    const sealedLength = isEncrypted ? encryptedLength(encryptionVersion, plain.length) : 0
    if (isTooLarge || sealedLength > limits.encryptedStreamBytes) {
      this.failure = 'too-large'
      return []
    }
    const labelLength = labelOverhead(label)
    const start = labelLength + (isEncrypted ? FRAME_LENGTH : 0)
    const target = new Uint8Array(start + sealedLength)
    if (labelLength > 0) writeLabel(label, target, 0)
    if (!isEncrypted) return labelLength > 0 ? [target, plain] : [plain]
    writeFrame(sealedLength, target, labelLength)
    const additional = streamAdditional(sealedLength, security.label)
    encryptInto(keyring, encryptionVersion, plain, additional, target, start)
    return [target]
  }
}

/**
 * Whether a message is better sent uncompressed, because samples of it grow when compressed.
 * Compressing data that is already compressed or encrypted adds over a third to its size, and
 * doubles the CPU time on both sides. Go compresses such data anyway, but reads both forms.
 */
function isBetterPlain(message: Uint8Array): boolean {
  const { length } = message
  // Samples can mislead, so always compress a message that would be too large otherwise.
  const fits = encryptedLength(0, length) <= limits.encryptedStreamBytes
  if (length < SAMPLED_FROM_BYTES || !fits) return false
  const samples = Math.min(MAX_SAMPLES, Math.floor((length * SAMPLED_SHARE) / MIN_SAMPLE_BYTES))
  const sampleBytes = Math.min(MAX_SAMPLE_BYTES, Math.floor((length * SAMPLED_SHARE) / samples))
  let compressedBytes = 0
  for (let index = 0; index < samples; index++) {
    const start = Math.floor(((index + 0.5) * length) / samples)
    compressedBytes += lzwCompress(message.subarray(start, start + sampleBytes)).length
  }
  return compressedBytes > CLEAR_GROWTH * samples * sampleBytes
}

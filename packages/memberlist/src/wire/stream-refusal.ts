import { limits } from '../limits.ts'
import type { RejectionReason } from './rejection.ts'

/**
 * The texts of the err messages that we send if a request fails before its type is known, or if we
 * are overloaded. They follow Go's `readStream` where possible, because operators know those texts
 * and search for them. We send no reply for a wrong label, a stream that just ends, or an invalid
 * message whose type is known.
 */
export const refusals = {
  noKey: 'remote state is encrypted and encryption is not configured',
  plaintext: 'encryption is configured but remote state is not encrypted',
  sealedTooLarge: (length: number) => `remote node state is larger than limit (${length})`,
  sealed: (reason: RejectionReason, sealed: Uint8Array): string | undefined =>
    ({
      empty: 'cannot decrypt empty payload',
      'encryption-version': `unsupported encryption version ${sealed[0]}`,
      truncated: `payload is too small to decrypt: ${sealed.length}`,
      undecryptable: 'no installed keys could decrypt the message',
    })[reason as string],
  algorithm: (algorithm: number) => `cannot decompress unknown algorithm ${algorithm}`,
  /**
   * The error for a compress message that cannot be decoded. It starts like Go's text, but ends
   * with our rejection reason where Go has its codec's description.
   */
  malformedCompress: (offset: number, reason: string) =>
    `msgpack decode error [pos ${offset}]: ${reason}`,
  invalidCode: 'lzw: invalid code',
  /** The error for LZW data without an end code. */
  unfinished: 'unexpected EOF',
  expandedTooLarge: `decompressed message is larger than limit (${limits.decompressedBytes})`,
  expandedEmpty: 'decompressed message is empty',
  /**
   * The error for an overload, such as too many open streams. Go has no such text, and closes the
   * connection without a reply.
   */
  overloaded: 'too many streams are open here; try again later',
} as const

/**
 * Thrown when a peer's stream violates the protocol, has a label or key that we do not accept, or
 * arrives while we are overloaded.
 */
export class StreamRejection extends Error {
  readonly reason: RejectionReason
  /** The error text to send to the peer (see `refusals`), or undefined to send none. */
  readonly reply: string | undefined
  /** The peer's label, if the stream was rejected because of it. */
  readonly otherLabel: Uint8Array | undefined

  constructor(reason: RejectionReason, reply?: string, otherLabel?: Uint8Array) {
    super(`The peer's stream was refused: ${reason}.`)
    this.reason = reason
    this.reply = reply
    this.otherLabel = otherLabel
  }
}

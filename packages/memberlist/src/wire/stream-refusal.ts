import { limits } from '../limits.ts'
import type { RejectionReason } from './rejection.ts'

/**
 * What we answer in an err message if we cannot tell the type of a request. These are the words of
 * Go's `readStream`, which its operators know and search for. There is no answer to a wrong label,
 * to a stream that just ends, or to an error after the type is known.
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
  /** Go's codec says here what it met and what it wanted; the shape is the same. */
  malformedCompress: (offset: number, reason: string) =>
    `msgpack decode error [pos ${offset}]: ${reason}`,
  invalidCode: 'lzw: invalid code',
  /** An LZW stream without its end code. */
  unfinished: 'unexpected EOF',
  expandedTooLarge: `decompressed message is larger than limit (${limits.decompressedBytes})`,
  expandedEmpty: 'decompressed message is empty',
  /** Ours: Go closes without a word. */
  overloaded: 'too many streams are open here; try again later',
} as const

/** A peer sent something that is not the protocol, or that we may not read. */
export class StreamRejection extends Error {
  readonly reason: RejectionReason
  /** What we answer, if we answer. Go's words. */
  readonly reply: string | undefined
  /** The label that the stream was refused for. */
  readonly otherLabel: Uint8Array | undefined

  constructor(reason: RejectionReason, reply?: string, otherLabel?: Uint8Array) {
    super(`The peer's stream was refused: ${reason}.`)
    this.reason = reason
    this.reply = reply
    this.otherLabel = otherLabel
  }
}

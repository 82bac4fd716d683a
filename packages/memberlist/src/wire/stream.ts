import { ENCRYPT } from './message-type.ts'

// A stream is a TCP connection that carries one request and at most one reply. `StreamSealer`
// encodes these messages, `StreamReader` decodes them, and `stream-sealer.ts` describes the format.

/** Whether a message comes from the side that opened the stream, or from the side that answers. */
export type StreamRole = 'request' | 'reply'

/**
 * The result of one step of reading a stream. 'more' means that the reader needs more bytes from
 * the peer, and 'busy' that it needs another step for the bytes that it has. 'done' and 'rejected'
 * are final.
 */
export type StreamProgress = 'more' | 'busy' | 'done' | 'rejected'

/**
 * A complete, valid message from a stream. The range [start, end) holds its body:
 *
 *   ping, ack, err   the struct
 *   push/pull        the header, the members and the user state
 *   user message     the payload
 */
export interface StreamMessage {
  readonly type: number
  readonly bytes: Uint8Array
  readonly start: number
  readonly end: number
  /** The sender's name, if a user message states it. */
  readonly sender?: Uint8Array | undefined
}

// On a stream, encrypted data is preceded by a five-byte header, called the frame:
//
// frame = 0a length u32      the length covers version, nonce, ciphertext, padding and tag
//
// The frame and the label are the encryption's additional authenticated data. That also applies to
// replies, although they do not carry the label.
export const FRAME_LENGTH = 5

export function writeFrame(length: number, target: Uint8Array, offset: number): void {
  target[offset] = ENCRYPT
  target[offset + 1] = length >>> 24
  target[offset + 2] = length >>> 16
  target[offset + 3] = length >>> 8
  target[offset + 4] = length
}

export function frameLength(bytes: Uint8Array, offset: number): number {
  const high = (bytes[offset + 1] << 8) | bytes[offset + 2]
  return high * 0x10000 + ((bytes[offset + 3] << 8) | bytes[offset + 4])
}

export function streamAdditional(length: number, label: Uint8Array): Uint8Array {
  const additional = new Uint8Array(FRAME_LENGTH + label.length)
  writeFrame(length, additional, 0)
  additional.set(label, FRAME_LENGTH)
  return additional
}

import type { Keyring, RejectionReason } from '@hearsay/memberlist/wire'
import type { InspectedStruct } from './message.ts'
import { Undecodable } from './undecodable.ts'

/**
 * The kinds of input: a single datagram, or everything that the client or the server sent on one
 * TCP connection.
 */
export const channels = ['packet', 'stream-request', 'stream-reply'] as const

export type Channel = (typeof channels)[number]

export type InspectedLayer =
  | { type: 'label'; label: string }
  | { type: 'encrypt'; version: 0 | 1 }
  | { type: 'crc'; ok: boolean }
  /** `bytes` is the decompressed size, or 0 if decompression failed. */
  | { type: 'compress'; algo: number; bytes: number }
  /** `count` is the number of parts according to the compound header. */
  | { type: 'compound'; count: number }

export type InspectedMessage =
  | InspectedStruct
  | { type: 'user'; payload: string }
  /**
   * A decoding error. `offset` is relative to the innermost decrypted or decompressed buffer, or to
   * the input if it is neither encrypted nor compressed.
   */
  | { type: 'error'; reason: RejectionReason; offset: number }

export interface Inspection {
  channel: Channel
  /** The layers, outermost first. After a compound layer come the layers of its parts, in order. */
  layers: InspectedLayer[]
  messages: InspectedMessage[]
}

/** The state of one inspection: the sender's keys and label, and the layers decoded so far. */
export interface Context {
  readonly keyring: Keyring
  /**
   * The label to assume if the bytes do not start with one. Stream replies never contain a label.
   */
  readonly label: Uint8Array
  readonly layers: InspectedLayer[]
}

/**
 * Runs `read`. If it hits undecodable bytes, an `error` message is appended after the messages that
 * were already decoded.
 */
export function attempt(messages: InspectedMessage[], read: () => void): void {
  try {
    read()
  } catch (error) {
    if (!(error instanceof Undecodable)) throw error
    messages.push({ type: 'error', reason: error.reason, offset: error.offset })
  }
}

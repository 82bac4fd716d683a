import type { Keyring, RejectionReason } from '@hearsay/memberlist/wire'
import type { InspectedStruct } from './message.ts'
import { Undecodable } from './undecodable.ts'

/** Where bytes were seen: one datagram, or all that one side of a connection sent. */
export const channels = ['packet', 'stream-request', 'stream-reply'] as const

export type Channel = (typeof channels)[number]

export type InspectedLayer =
  | { type: 'label'; label: string }
  | { type: 'encrypt'; version: 0 | 1 }
  | { type: 'crc'; ok: boolean }
  /** `bytes`: after decompression; 0 if that failed. */
  | { type: 'compress'; algo: number; bytes: number }
  /** `count`: what the header says. */
  | { type: 'compound'; count: number }

export type InspectedMessage =
  | InspectedStruct
  | { type: 'user'; payload: string }
  /**
   * Something did not decode. `offset` counts from the start of the innermost decrypted or
   * decompressed bytes around it, or of the input if there are none.
   */
  | { type: 'error'; reason: RejectionReason; offset: number }

export interface Inspection {
  channel: Channel
  /** Outermost first. The layers of a compound's parts follow in the order of the parts. */
  layers: InspectedLayer[]
  messages: InspectedMessage[]
}

/** What is known about the sender's settings, and what was found so far. */
export interface Context {
  readonly keyring: Keyring
  /** The label to use if the bytes have none of their own: replies never do. */
  readonly label: Uint8Array
  readonly layers: InspectedLayer[]
}

/** Reads messages. If something does not decode, an error follows those before it. */
export function attempt(messages: InspectedMessage[], read: () => void): void {
  try {
    read()
  } catch (error) {
    if (!(error instanceof Undecodable)) throw error
    messages.push({ type: 'error', reason: error.reason, offset: error.offset })
  }
}

import type { Buffer } from 'node:buffer'
import type { RejectionReason } from '../../wire/rejection.ts'
import { canonicalHost } from '../address.ts'
import type { Endpoint } from '../transport.ts'

/**
 * A wire format for packets and streams over TCP, such as dskit's or Alertmanager's. It does no
 * I/O.
 */
export interface Framing {
  readonly maxPacketBytes: number
  /** Whether a connection carries many packets. Otherwise it is closed after one packet. */
  readonly reusesConnections: boolean
  /** The first bytes of a connection that carries a stream instead of packets. */
  readonly streamPreamble: Uint8Array
  encode(packet: Uint8Array, from: Endpoint): Uint8Array
  /** Reads the frame at the start of the bytes. Returns undefined if it is incomplete. */
  decode(bytes: Buffer, hasEnded: boolean): Frame | RejectionReason | undefined
}

/** A decoded frame. `length` is the number of input bytes that it occupied. */
export type Frame =
  | { readonly kind: 'stream'; readonly length: number }
  | {
      readonly kind: 'packet'
      readonly length: number
      readonly packet: Uint8Array
      readonly from: Endpoint
    }

/** Parses a sender's address, such as `10.0.0.1:7946` or `[fd00::1]:7946`. */
export function readSender(bytes: Buffer): Endpoint | undefined {
  const match = /^\[?([^[\]]{1,64})\]?:(\d{1,5})$/.exec(bytes.toString('latin1', 0, 255))
  const host = canonicalHost(match?.[1] ?? '')
  const port = Number(match?.[2])
  return host !== undefined && port > 0 && port <= 0xffff ? { host, port } : undefined
}

import { MemberlistError } from '@hearsay/memberlist'
import {
  type Address,
  type EventMessage,
  encodeMessage,
  type Message,
  type QueryMessage,
} from '../wire/messages.ts'
import type { MemberEventType, SerfMember } from './membership.ts'

export type DropReason =
  | 'malformed'
  | 'too-large'
  | 'clock-jump'
  | 'filter'
  | 'unknown-member'
  | 'missed-event'
  | 'missed-query'
  | 'unsent-event'

/**
 * The callbacks through which the Serf protocol sends messages, reports events and gets random
 * numbers.
 */
export interface Effects {
  /** Returns a random number from 0 up to, but not including, 1. */
  random(): number
  hasPeers(): boolean
  /**
   * Queues a message for gossip. `finished` is called later, when the message has left the
   * broadcast queue.
   */
  broadcast(bytes: Uint8Array, finished?: (isSent: boolean) => void): void
  send(to: Address, bytes: Uint8Array): void
  memberChanged(type: MemberEventType, member: SerfMember): void
  userEvent(event: EventMessage): void
  /** Delivers a new query whose filters match this member. */
  query(query: QueryMessage): void
  dropped(reason: DropReason, count?: number): void
}

/**
 * Encodes a message, and checks that it has at most `limit` bytes.
 * @throws MemberlistError ERR_TOO_LARGE
 */
export function encodeWithin(message: Message, limit: number): Uint8Array {
  const bytes = encodeMessage(message)
  if (bytes.length <= limit) return bytes
  throw new MemberlistError(
    'ERR_TOO_LARGE',
    `This ${message.type} takes ${bytes.length} bytes when encoded; the limit is ${limit}.`,
    { data: { bytes: bytes.length, limit } },
  )
}

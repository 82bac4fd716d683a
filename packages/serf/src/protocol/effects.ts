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

/** Everything that the protocol does to the outside. */
export interface Effects {
  /** A number from 0 up to, but not including, 1. */
  random(): number
  hasPeers(): boolean
  /** `finished` is called later, when the message has left the queue of broadcasts. */
  broadcast(bytes: Uint8Array, finished?: (isSent: boolean) => void): void
  send(to: Address, bytes: Uint8Array): void
  memberChanged(type: MemberEventType, member: SerfMember): void
  userEvent(event: EventMessage): void
  /** A new query has passed its filters here. */
  query(query: QueryMessage): void
  dropped(reason: DropReason, count?: number): void
}

/** @throws MemberlistError ERR_TOO_LARGE */
export function encodeWithin(message: Message, limit: number): Uint8Array {
  const bytes = encodeMessage(message)
  if (bytes.length <= limit) return bytes
  throw new MemberlistError(
    'ERR_TOO_LARGE',
    `This ${message.type} takes ${bytes.length} bytes when encoded; the limit is ${limit}.`,
    { data: { bytes: bytes.length, limit } },
  )
}

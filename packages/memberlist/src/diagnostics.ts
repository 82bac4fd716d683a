import { channel } from 'node:diagnostics_channel'
import { ACK, INDIRECT_PING, NACK, PING } from './wire/message-type.ts'

/**
 * The `node:diagnostics_channel` channels for tracing and tools. Publishing costs nothing without a
 * subscriber. Every message has `member`, the name of the local member.
 *
 *   hearsay:memberlist:event      { member, event }                 each MemberlistEvent
 *   hearsay:memberlist:rejected   { member, reason, host, port }
 *                                 each rejected packet, stream or single message
 *   hearsay:memberlist:packet.in  { member, bytes, host, port }     each received packet
 *   hearsay:memberlist:packet.out { member, bytes, host, port, kind, messages }
 *                                 each sent packet, with its PacketKind and its number of messages
 *   hearsay:memberlist:probe      { member, to, roundTripMs }
 *                                 each direct ack of a probe. `to` is the probed member's name
 *   hearsay:memberlist:exchange   { member, kind, role, host, port, durationMs, error? }
 *                                 each outgoing exchange whose `kind` is push-pull, ping or user
 */
export const channels = {
  event: channel('hearsay:memberlist:event'),
  rejected: channel('hearsay:memberlist:rejected'),
  packetIn: channel('hearsay:memberlist:packet.in'),
  packetOut: channel('hearsay:memberlist:packet.out'),
  probe: channel('hearsay:memberlist:probe'),
  exchange: channel('hearsay:memberlist:exchange'),
} as const

/**
 * The purpose of a packet, according to its first message. Piggybacked gossip does not change it.
 */
export type PacketKind = 'ping' | 'indirect-ping' | 'ack' | 'nack' | 'gossip'

/** @param type the type byte of the first message */
export function packetKind(type: number): PacketKind {
  switch (type) {
    case PING:
      return 'ping'
    case INDIRECT_PING:
      return 'indirect-ping'
    case ACK:
      return 'ack'
    case NACK:
      return 'nack'
    default:
      return 'gossip'
  }
}

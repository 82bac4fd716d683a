import {
  ACK,
  AccusationView,
  AckView,
  ALIVE,
  AliveView,
  DEAD,
  decodeAccusation,
  decodeAck,
  decodeAlive,
  decodePing,
  EMPTY,
  INDIRECT_PING,
  MessageCursor,
  NACK,
  PacketOpener,
  type PacketSecurity,
  PING,
  PingView,
  Reader,
  SUSPECT,
  spanText,
  USER,
} from '@hearsay/memberlist/wire'

/** A summary of one message in a packet: its type, and the member that it is about. */
export interface PacketMessage {
  readonly type: keyof typeof types | 'error'
  readonly sequence?: number
  readonly node?: string
  readonly incarnation?: number
  /** The name of the member that made the accusation. */
  readonly from?: string
}

/** The message types, by the names that Go's memberlist uses. */
const types = {
  ping: PING,
  indirectPing: INDIRECT_PING,
  ackResp: ACK,
  nackResp: NACK,
  suspect: SUSPECT,
  alive: ALIVE,
  dead: DEAD,
  user: USER,
} as const

/** The messages in a packet, for reports. */
export function messagesIn(packet: Uint8Array): PacketMessage[] {
  if (!opener.open(packet, inTheClear)) return [{ type: 'error' }]
  cursor.reset(opener.bytes, opener.start, opener.end)
  const messages: PacketMessage[] = []
  while (cursor.next()) {
    const message = cursor.failure === undefined ? read(cursor) : undefined
    messages.push(message ?? { type: 'error' })
  }
  return messages
}

function read({ type, bytes, start, end }: MessageCursor): PacketMessage | undefined {
  reader.reset(bytes, start, end)
  switch (type) {
    case types.ping:
    case types.indirectPing: {
      if (!decodePing(reader, ping)) return undefined
      const kind = type === types.ping ? 'ping' : 'indirectPing'
      return { type: kind, sequence: ping.sequence, node: spanText(ping.node) }
    }
    case types.ackResp:
    case types.nackResp: {
      if (!decodeAck(reader, ack)) return undefined
      return { type: type === types.ackResp ? 'ackResp' : 'nackResp', sequence: ack.sequence }
    }
    case types.alive:
      if (!decodeAlive(reader, alive)) return undefined
      return { type: 'alive', node: spanText(alive.node), incarnation: alive.incarnation }
    case types.suspect:
    case types.dead: {
      if (!decodeAccusation(reader, accusation)) return undefined
      const { node, from, incarnation } = accusation
      const kind = type === types.dead ? 'dead' : 'suspect'
      return { type: kind, node: spanText(node), incarnation, from: spanText(from) }
    }
    case types.user:
      return { type: 'user' }
    default:
      return undefined
  }
}

export const inTheClear: PacketSecurity = {
  label: EMPTY,
  skipInboundLabelCheck: false,
  keyring: undefined,
  verifyIncoming: true,
  verifyOutgoing: true,
  encryptionVersion: 1,
  compression: false,
}
const opener = new PacketOpener()
const cursor = new MessageCursor()
const reader = new Reader()
const ping = new PingView()
const ack = new AckView()
const alive = new AliveView()
const accusation = new AccusationView()

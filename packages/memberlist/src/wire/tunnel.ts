import { AckView, decodeAck, writeAck } from './ack.ts'
import { PING } from './message-type.ts'
import { Fields, readerOf } from './reader.ts'
import { Span } from './span.ts'
import type { StreamMessage } from './stream.ts'
import { Writer } from './writer.ts'

// Tunnels a packet over TCP, as a ping with an extra field. Members that do not know the field, such
// as Go's, skip it and reply with a plain ack, so the message is safe to send to any member.
//
// tunnelled = 00 map
//   Packet      bytes    the datagram, with all its layers
//   SourceNode  str      the sender's name
//   SourcePort  u16      the sender's gossip port
//
// receipt = an ack whose Payload is the byte 01
const PACKET = 0
const SOURCE_NODE = 1
const SOURCE_PORT = 2
const fields = new Fields('Packet', 'SourceNode', 'SourcePort')
const RECEIVED = Uint8Array.of(1)

export interface Tunnelled {
  readonly packet: Uint8Array
  readonly sourceNode: Uint8Array
  readonly sourcePort: number
}

export function encodeTunnelled({ packet, sourceNode, sourcePort }: Tunnelled): Uint8Array {
  const writer = new Writer(packet.length + sourceNode.length + 48)
  writer.u8(PING)
  writer.mapHeader(3)
  writer.key(fields, PACKET)
  writer.string(packet)
  writer.key(fields, SOURCE_NODE)
  writer.string(sourceNode)
  writer.key(fields, SOURCE_PORT)
  writer.unsigned(sourcePort)
  return writer.take()
}

/**
 * Extracts the tunnelled packet from a TCP ping. Returns undefined if the ping is malformed, if it
 * lacks the packet or the source port, or if the packet exceeds `maxBytes`.
 */
export function decodeTunnelled(ping: StreamMessage, maxBytes: number): Tunnelled | undefined {
  const reader = readerOf(ping)
  const packet = new Span()
  const sourceNode = new Span()
  let sourcePort = 0
  for (let left = reader.readMapHeader(); left > 0; left--) {
    const field = reader.readField(fields, 0)
    if (field === PACKET) reader.readSpan(packet)
    else if (field === SOURCE_NODE) reader.readSpan(sourceNode)
    else if (field === SOURCE_PORT) sourcePort = reader.readUnsigned(0xffff)
    else reader.skip()
    if (reader.failure !== undefined) return undefined
  }
  if (packet.length === 0 || packet.length > maxBytes || sourcePort === 0) return undefined
  return { packet: packet.copy(), sourceNode: sourceNode.copy(), sourcePort }
}

export function encodeReceipt(): Uint8Array {
  const writer = new Writer(32)
  writeAck(writer, 0, RECEIVED)
  return writer.take()
}

export function isReceipt(ack: StreamMessage): boolean {
  const view = new AckView()
  return decodeAck(readerOf(ack), view) && view.payload.equals(RECEIVED)
}

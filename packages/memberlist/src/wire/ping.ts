import { INDIRECT_PING, PING } from './message-type.ts'
import { Fields, type Reader } from './reader.ts'
import { EMPTY, Span } from './span.ts'
import type { Writer } from './writer.ts'

// The ping message, and the indirect ping, which asks its receiver to ping a third member.
//
// ping = 00 map
//   Node        str      the target's name; a member with another name does not reply
//   SeqNo       u32      the sequence number, which the ack repeats
//   SourceAddr  bytes    \
//   SourceNode  str       > the sender's address and name; each is omitted if empty or 0,
//   SourcePort  u16      /  and unknown to Go's memberlist before v0.2
//
// indirectPing = 01 map
//   Nack        bool     whether to answer with a nack when the target stays silent
//   Node        str      the target's name
//   Port        u16      the target's port; 0 for the receiver's own bind port
//   SeqNo, SourceAddr, SourceNode, SourcePort
//   Target      bytes    the target's address, 4 or 16 bytes
const NACK = 0
const NODE = 1
const PORT = 2
const SEQUENCE = 3
const SOURCE_ADDRESS = 4
const SOURCE_NODE = 5
const SOURCE_PORT = 6
const TARGET = 7
const fields = new Fields(
  'Nack',
  'Node',
  'Port',
  'SeqNo',
  'SourceAddr',
  'SourceNode',
  'SourcePort',
  'Target',
)

export class PingView {
  sequence = 0
  readonly node = new Span()
  readonly sourceAddress = new Span()
  sourcePort = 0
  readonly sourceNode = new Span()
  /** The fields from here on occur only in an indirect ping. */
  readonly target = new Span()
  port = 0
  nack = false

  clear(): void {
    this.sequence = 0
    this.node.clear()
    this.sourceAddress.clear()
    this.sourcePort = 0
    this.sourceNode.clear()
    this.target.clear()
    this.port = 0
    this.nack = false
  }
}

export function decodePing(reader: Reader, view: PingView): boolean {
  view.clear()
  let field = -1
  for (let left = reader.readMapHeader(); left > 0; left--) {
    field = reader.readField(fields, field + 1)
    if (field === NACK) view.nack = reader.readBoolean()
    else if (field === NODE) reader.readSpan(view.node)
    else if (field === PORT) view.port = reader.readUnsigned(0xffff)
    else if (field === SEQUENCE) view.sequence = reader.readUnsigned(0xffffffff)
    else if (field === SOURCE_ADDRESS) reader.readSpan(view.sourceAddress)
    else if (field === SOURCE_NODE) reader.readSpan(view.sourceNode)
    else if (field === SOURCE_PORT) view.sourcePort = reader.readUnsigned(0xffff)
    else if (field === TARGET) reader.readSpan(view.target)
    else reader.skip()
    if (reader.failure !== undefined) return false
  }
  return reader.failure === undefined
}

export function writePing(
  writer: Writer,
  sequence: number,
  node: Uint8Array,
  sourceAddress: Uint8Array = EMPTY,
  sourcePort = 0,
  sourceNode: Uint8Array = EMPTY,
): void {
  writer.u8(PING)
  writer.mapHeader(2 + countSource(sourceAddress, sourcePort, sourceNode))
  writer.key(fields, NODE)
  writer.string(node)
  writer.key(fields, SEQUENCE)
  writer.unsigned(sequence)
  writeSource(writer, sourceAddress, sourcePort, sourceNode)
}

export function writeIndirectPing(
  writer: Writer,
  sequence: number,
  target: Uint8Array,
  port: number,
  node: Uint8Array,
  nack: boolean,
  sourceAddress: Uint8Array = EMPTY,
  sourcePort = 0,
  sourceNode: Uint8Array = EMPTY,
): void {
  writer.u8(INDIRECT_PING)
  writer.mapHeader(5 + countSource(sourceAddress, sourcePort, sourceNode))
  writer.key(fields, NACK)
  writer.boolean(nack)
  writer.key(fields, NODE)
  writer.string(node)
  writer.key(fields, PORT)
  writer.unsigned(port)
  writer.key(fields, SEQUENCE)
  writer.unsigned(sequence)
  writeSource(writer, sourceAddress, sourcePort, sourceNode)
  writer.key(fields, TARGET)
  writer.string(target)
}

function countSource(address: Uint8Array, port: number, node: Uint8Array): number {
  return Number(address.length > 0) + Number(node.length > 0) + Number(port !== 0)
}

function writeSource(writer: Writer, address: Uint8Array, port: number, node: Uint8Array): void {
  if (address.length > 0) {
    writer.key(fields, SOURCE_ADDRESS)
    writer.string(address)
  }
  if (node.length > 0) {
    writer.key(fields, SOURCE_NODE)
    writer.string(node)
  }
  if (port !== 0) {
    writer.key(fields, SOURCE_PORT)
    writer.unsigned(port)
  }
}

import { ALIVE } from './message-type.ts'
import { Fields, type Reader } from './reader.ts'
import { Span } from './span.ts'
import type { Writer } from './writer.ts'

// The alive message, which announces a running member.
//
// alive = 04 map
//   Addr         bytes    4 or 16 bytes; must be forwarded in the form received
//   Incarnation  u32
//   Meta         bytes    the application's metadata, or nil
//   Node         str
//   Port         u16      0 for the receiver's own bind port
//   Vsn          bytes    the minimum, maximum and current protocol version, then the same three
//                         for the delegate. With three to five bytes, the protocol range is still
//                         validated, but no versions are stored.
//
// A member's entry in a push/pull is the same map, with Name instead of Node, and after Port:
//   State        int      0 alive, 1 suspect, 2 dead, 3 left
const ADDRESS = 0
const INCARNATION = 1
const META = 2
const NODE = 3
const NAME = 4
const PORT = 5
const STATE = 6
const VERSIONS = 7
const fields = new Fields('Addr', 'Incarnation', 'Meta', 'Node', 'Name', 'Port', 'State', 'Vsn')

export class AliveView {
  incarnation = 0
  readonly node = new Span()
  readonly address = new Span()
  port = 0
  readonly meta = new Span()
  readonly versions = new Span()
  /**
   * The member's state, which only a push/pull sets. The default 0 is alive. Go ignores an entry
   * with an unknown state.
   */
  state = 0

  clear(): void {
    this.incarnation = 0
    this.node.clear()
    this.address.clear()
    this.port = 0
    this.meta.clear()
    this.versions.clear()
    this.state = 0
  }
}

/** Decodes an alive message, or one member's entry in a push/pull. */
export function decodeAlive(reader: Reader, view: AliveView): boolean {
  view.clear()
  let field = -1
  for (let left = reader.readMapHeader(); left > 0; left--) {
    field = reader.readField(fields, field + 1)
    if (field === ADDRESS) reader.readSpan(view.address)
    else if (field === INCARNATION) view.incarnation = reader.readUnsigned(0xffffffff)
    else if (field === META) reader.readSpan(view.meta)
    else if (field === NODE || field === NAME) reader.readSpan(view.node)
    else if (field === PORT) view.port = reader.readUnsigned(0xffff)
    else if (field === STATE) view.state = reader.readUnsigned(Number.MAX_SAFE_INTEGER)
    else if (field === VERSIONS) reader.readSpan(view.versions)
    else reader.skip()
    if (reader.failure !== undefined) return false
  }
  return reader.failure === undefined
}

/** Writes an alive message with its type byte. Undefined values are written as nil. */
export function writeAlive(
  writer: Writer,
  incarnation: number,
  node: Uint8Array,
  address: Uint8Array | undefined,
  port: number,
  meta: Uint8Array | undefined,
  versions: Uint8Array | undefined,
): void {
  writer.u8(ALIVE)
  writer.mapHeader(6)
  writeMember(writer, NODE, incarnation, node, address, port, meta)
  writer.key(fields, VERSIONS)
  writer.optional(versions)
}

/** Writes one member's entry in a push/pull. Undefined values are written as nil. */
export function writePushPullNode(
  writer: Writer,
  name: Uint8Array,
  address: Uint8Array | undefined,
  port: number,
  meta: Uint8Array | undefined,
  incarnation: number,
  state: number,
  versions: Uint8Array | undefined,
): void {
  writer.mapHeader(7)
  writeMember(writer, NAME, incarnation, name, address, port, meta)
  writer.key(fields, STATE)
  writer.integer(state)
  writer.key(fields, VERSIONS)
  writer.optional(versions)
}

function writeMember(
  writer: Writer,
  nameField: number,
  incarnation: number,
  name: Uint8Array,
  address: Uint8Array | undefined,
  port: number,
  meta: Uint8Array | undefined,
): void {
  writer.key(fields, ADDRESS)
  writer.optional(address)
  writer.key(fields, INCARNATION)
  writer.unsigned(incarnation)
  writer.key(fields, META)
  writer.optional(meta)
  writer.key(fields, nameField)
  writer.string(name)
  writer.key(fields, PORT)
  writer.unsigned(port)
}

// The wire format of Alertmanager's TLS transport:
//
// frame = length u32, little endian | protobuf message
//   1 version   "v0.1.0"
//   2 kind      0 (left out): memberlist's stream follows this frame; 1: a packet
//   3 sender    "ip:port"
//   4 packet
import { Buffer } from 'node:buffer'
import { endpointText } from '../address.ts'
import { type Framing, readSender } from './framing.ts'

/** The tags of the fields: number << 3 | wire type. */
const TAGS = { version: 0x0a, kind: 0x10, sender: 0x1a, packet: 0x22 } as const
const VARINT = 0
const LENGTH_DELIMITED = 2
const STREAM = 0
const PACKET = 1
const VERSION = Buffer.from('v0.1.0')
const LENGTH_BYTES = 4
const PACKET_BYTES = 65_507
const MESSAGE_BYTES = PACKET_BYTES + 1_024

export const alertmanagerFraming: Framing = {
  maxPacketBytes: PACKET_BYTES,
  reusesConnections: true,
  streamPreamble: frame(),

  encode(packet, { host, port }) {
    const sender = Buffer.from(endpointText(host, port))
    return frame(
      Buffer.of(TAGS.kind, PACKET),
      ...field(TAGS.sender, sender),
      ...field(TAGS.packet, packet),
    )
  },

  decode(bytes) {
    if (bytes.length < LENGTH_BYTES) return undefined
    const length = LENGTH_BYTES + bytes.readUInt32LE()
    if (length > MESSAGE_BYTES) return 'too-large'
    if (bytes.length < length) return undefined
    const fields = readFields(bytes.subarray(LENGTH_BYTES, length))
    if (fields === undefined) return 'malformed'
    const bytesOf = (tag: number): Buffer => {
      const value = fields.get(tag)
      return typeof value === 'object' ? value : Buffer.alloc(0)
    }
    if (!VERSION.equals(bytesOf(TAGS.version))) return 'version'
    const kind = fields.get(TAGS.kind) ?? STREAM
    if (kind === STREAM) return { kind: 'stream', length }
    if (kind !== PACKET) return 'unknown-type'
    const from = readSender(bytesOf(TAGS.sender))
    return from ? { kind: 'packet', length, packet: bytesOf(TAGS.packet), from } : 'malformed'
  },
}

function frame(...fields: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.concat([
    Buffer.alloc(LENGTH_BYTES),
    ...field(TAGS.version, VERSION),
    ...fields,
  ])
  bytes.writeUInt32LE(bytes.length - LENGTH_BYTES)
  return bytes
}

function field(tag: number, value: Uint8Array): Uint8Array[] {
  const header = [tag]
  let rest = value.length
  for (; rest >= 0x80; rest >>>= 7) header.push((rest & 0x7f) | 0x80)
  return [Buffer.of(...header, rest), value]
}

function readFields(message: Buffer): Map<number, number | Buffer> | undefined {
  const fields = new Map<number, number | Buffer>()
  let at = 0
  const varint = (): number | undefined => {
    for (let value = 0, shift = 0; at < message.length && shift < 64; shift += 7) {
      value += (message[at] & 0x7f) * 2 ** shift
      if (message[at++] < 0x80) return value
    }
    return undefined
  }
  while (at < message.length) {
    const [tag, value] = [varint(), varint()]
    if (tag === undefined || value === undefined) return undefined
    if (tag % 8 === VARINT) fields.set(tag, value)
    else if (tag % 8 === LENGTH_DELIMITED && value <= message.length - at) {
      fields.set(tag, message.subarray(at, at + value))
      at += value
    } else return undefined
  }
  return fields
}

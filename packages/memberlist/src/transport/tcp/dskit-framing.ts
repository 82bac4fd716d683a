// The wire format of Grafana dskit's TCP transport:
//
// packet = 01 | length of sender u8 | sender as "ip:port" | packet | MD5 of packet | end of connection
// stream = 02 | memberlist's stream
import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'
import { endpointText } from '../address.ts'
import { type Framing, readSender } from './framing.ts'

const PACKET = 1
const STREAM = 2
const DIGEST_BYTES = 16
const PACKET_BYTES = 10 * 1024 * 1024
/**
 * The maximum frame size. It leaves room for the framing, and for a checksum that Go adds on top of
 * its packet limit.
 */
const FRAME_BYTES = PACKET_BYTES + 1_024

/** The digest detects a truncated packet. It is no protection against forgery. */
const digest = (packet: Uint8Array): Buffer => createHash('md5').update(packet).digest()

export const dskitFraming: Framing = {
  maxPacketBytes: PACKET_BYTES,
  reusesConnections: false,
  streamPreamble: Uint8Array.of(STREAM),

  encode(packet, { host, port }) {
    const sender = Buffer.from(endpointText(host, port))
    return Buffer.concat([Buffer.of(PACKET, sender.length), sender, packet, digest(packet)])
  },

  decode(bytes, hasEnded) {
    if (bytes.length === 0) return undefined
    if (bytes[0] === STREAM) return { kind: 'stream', length: 1 }
    if (bytes[0] !== PACKET) return 'unknown-type'
    if (bytes.length > FRAME_BYTES) return 'too-large'
    if (!hasEnded || bytes.length < 2 || bytes.length < 2 + bytes[1] + DIGEST_BYTES)
      return undefined
    const from = readSender(bytes.subarray(2, 2 + bytes[1]))
    if (from === undefined) return 'malformed'
    const packet = bytes.subarray(2 + bytes[1], -DIGEST_BYTES)
    if (!digest(packet).equals(bytes.subarray(-DIGEST_BYTES))) return 'checksum'
    return { kind: 'packet', length: bytes.length, packet, from }
  },
}

import type { Endpoint } from '@hearsay/memberlist'
import { hostFromBytes } from '@hearsay/memberlist/wire'
import type { Frame } from './pcap-file.ts'

export interface Segment {
  readonly protocol: 'udp' | 'tcp'
  readonly source: Endpoint
  readonly destination: Endpoint
  readonly sequence: number
  readonly flags: number
  readonly payload: Uint8Array
}

export type SkipReason =
  /** The frame uses an unsupported link type, network protocol or transport protocol. */
  | 'other-protocol'
  | 'fragment'
  /** The frame's IP or transport header is cut off or inconsistent. */
  | 'malformed'

const UDP = 17
const TCP = 6

/** The length of the link-layer header that precedes the IP header, for each LINKTYPE_ number. */
const linkHeaders: Readonly<Record<number, number>> = {
  0: 4, // BSD loopback
  108: 4, // OpenBSD loopback
  1: 14, // Ethernet
  113: 16, // Linux cooked capture (tcpdump -i any)
  276: 20, // Linux cooked capture, version 2
  ...{ 12: 0, 14: 0, 101: 0, 228: 0, 229: 0 }, // raw IP without a link-layer header
}
const vlanTags = new Set([0x8100, 0x88a8, 0x9100])

export function readSegment({ linkType, bytes }: Frame): Segment | SkipReason {
  let position = linkHeaders[linkType]
  if (position === undefined) return 'other-protocol'
  while (vlanTags.has(u16(bytes, position - 2))) position += 4
  const version = (bytes[position] ?? 0) >>> 4
  if (version === 4) return readIpv4(bytes, position)
  return version === 6 ? readIpv6(bytes, position) : 'other-protocol'
}

function readIpv4(bytes: Uint8Array, position: number): Segment | SkipReason {
  const headerLength = (bytes[position] & 0x0f) * 4
  // With TCP segmentation offload the length field is 0, so use the captured length instead.
  const length = u16(bytes, position + 2) || bytes.length - position
  const start = position + headerLength
  const end = Math.min(bytes.length, position + length)
  if (headerLength < 20 || start > end) return 'malformed'
  if ((u16(bytes, position + 6) & 0x3fff) !== 0) return 'fragment'
  const hosts = [
    hostFromBytes(bytes, position + 12, position + 16),
    hostFromBytes(bytes, position + 16, position + 20),
  ] as const
  return readTransport(bytes, bytes[position + 9], start, end, hosts)
}

/**
 * The IPv6 extension headers that are skipped: hop-by-hop options, routing and destination options.
 */
const extensions = new Set([0, 43, 60])

function readIpv6(bytes: Uint8Array, position: number): Segment | SkipReason {
  let start = position + 40
  if (start > bytes.length) return 'malformed'
  const length = u16(bytes, position + 4)
  const end = length === 0 ? bytes.length : Math.min(bytes.length, start + length)
  let next = bytes[position + 6]
  while (start + 8 <= end && extensions.has(next)) {
    next = bytes[start]
    start += (bytes[start + 1] + 1) * 8
  }
  if (next === 44) return 'fragment'
  const hosts = [
    hostFromBytes(bytes, position + 8, position + 24),
    hostFromBytes(bytes, position + 24, position + 40),
  ] as const
  return start > end ? 'malformed' : readTransport(bytes, next, start, end, hosts)
}

function readTransport(
  bytes: Uint8Array,
  protocol: number,
  start: number,
  end: number,
  [sourceHost, destinationHost]: readonly [string, string],
): Segment | SkipReason {
  if (protocol !== UDP && protocol !== TCP) return 'other-protocol'
  const isTcp = protocol === TCP
  const headerLength = isTcp ? (bytes[start + 12] >>> 4) * 4 : 8
  if (headerLength < (isTcp ? 20 : 8) || start + headerLength > end) return 'malformed'
  return {
    protocol: isTcp ? 'tcp' : 'udp',
    source: { host: sourceHost, port: u16(bytes, start) },
    destination: { host: destinationHost, port: u16(bytes, start + 2) },
    sequence: isTcp ? u16(bytes, start + 4) * 0x10000 + u16(bytes, start + 6) : 0,
    flags: isTcp ? bytes[start + 13] : 0,
    payload: bytes.subarray(start + headerLength, end),
  }
}

/** Reads a big-endian 16-bit integer. Bytes past the end of the buffer count as 0. */
function u16(bytes: Uint8Array, at: number): number {
  return ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0)
}

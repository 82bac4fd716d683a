import type { Endpoint } from '@hearsay/memberlist'
import type { Channel } from './inspection.ts'
import { readFrames } from './pcap-file.ts'
import { readSegment, type Segment, type SkipReason } from './pcap-segment.ts'

/** One UDP datagram, or all bytes that one side of a TCP connection sent. */
export interface CapturedInput {
  readonly channel: Channel
  readonly bytes: Uint8Array
  /**
   * The capture time of the first frame that has bytes of this input, in milliseconds since the
   * Unix epoch.
   */
  readonly timeMs: number
  readonly source: Endpoint
  readonly destination: Endpoint
}

interface CaptureReading {
  /** The inputs, in the order in which their first frames were captured. */
  readonly inputs: CapturedInput[]
  readonly skipped: Readonly<Record<SkipReason, number>>
  readonly truncated: boolean
}

/**
 * Reads a pcap file (either byte order, micro- or nanoseconds) or a pcapng file. It supports
 * Ethernet with VLAN tags, loopback, raw IP and Linux cooked frames, carrying unfragmented IPv4 or
 * IPv6. Each UDP payload becomes a packet. TCP is reassembled for each direction: the client's
 * bytes become a request, and the server's bytes a reply.
 *
 * @param ports keeps only traffic to or from these ports. By default all traffic is kept.
 * @returns undefined if the bytes are not a capture file
 */
export function readCapture(
  bytes: Uint8Array,
  { ports }: { readonly ports?: readonly number[] | undefined } = {},
): CaptureReading | undefined {
  const file = readFrames(bytes)
  if (file === undefined) return undefined
  const streams = new CapturedStreams()
  // The inputs are built after the last frame, because a TCP stream can continue until the end of
  // the file.
  const pending: (() => CapturedInput)[] = []
  const skipped = { 'other-protocol': 0, fragment: 0, malformed: 0 }
  for (const frame of file.frames) {
    const segment = readSegment(frame)
    if (typeof segment === 'string') skipped[segment]++
    else if (isWanted(segment, ports)) {
      const { destination, payload, protocol, source } = segment
      const seen = { timeMs: frame.timeMs, source, destination }
      if (protocol === 'udp') pending.push(() => ({ channel: 'packet', bytes: payload, ...seen }))
      const stream = protocol === 'tcp' ? streams.add(segment) : undefined
      if (stream !== undefined) pending.push(() => ({ ...stream(), ...seen }))
    }
  }
  return { inputs: pending.map((input) => input()), skipped, truncated: file.truncated }
}

function isWanted({ source, destination }: Segment, ports?: readonly number[]): boolean {
  return ports?.some((port) => port === source.port || port === destination.port) ?? true
}

const SYN = 2
const ACK = 16
/**
 * The start of Linux's default range of ephemeral (client) ports. Servers rarely listen on a higher
 * port.
 */
const FIRST_EPHEMERAL = 32_768

/**
 * The TCP segments that one side of a connection sent. They may be duplicated, overlapping or out
 * of order.
 */
interface Side {
  /** The sequence number of this side's first data byte, if its SYN was captured. */
  base: number | undefined
  readonly pieces: { readonly sequence: number; readonly bytes: Uint8Array }[]
}

interface Connection {
  /** The host and port of the side that opened the connection, once that is known or guessed. */
  client: string | undefined
  readonly sides: Map<string, Side>
}

class CapturedStreams {
  private readonly connections = new Map<string, Connection>()

  /**
   * Adds a TCP segment to its connection.
   * @returns a function that reassembles the sender's stream, if this is the sender's first segment
   * with data
   */
  add(segment: Segment): (() => Pick<CapturedInput, 'channel' | 'bytes'>) | undefined {
    const { source, destination, flags, payload } = segment
    const [from = '', to = ''] = [source, destination].map(({ host, port }) => `${host} ${port}`)
    const begins = (flags & SYN) !== 0
    // A SYN uses up one sequence number.
    const sequence = begins ? (segment.sequence + 1) >>> 0 : segment.sequence
    const opens = begins && (flags & ACK) === 0
    const key = [from, to].sort().join(' ')
    let connection = this.connections.get(key)
    if (connection === undefined || (opens && connection.sides.get(from)?.base !== sequence)) {
      connection = { client: undefined, sides: new Map() }
      this.connections.set(key, connection)
    }
    const { sides } = connection
    const side = sides.getOrInsert(from, { base: undefined, pieces: [] })
    if (begins) {
      side.base = sequence
      connection.client = opens ? from : to
    }
    if (payload.length === 0) return undefined
    // If the handshake was not captured, assume that the client is the side with an ephemeral port,
    // or else the first sender.
    const isAnswer = source.port < FIRST_EPHEMERAL && destination.port >= FIRST_EPHEMERAL
    connection.client ??= isAnswer ? to : from
    if (side.pieces.push({ sequence, bytes: payload }) > 1) return undefined
    const { client } = connection
    return () => ({
      channel: client === from ? 'stream-request' : 'stream-reply',
      bytes: assembled(side),
    })
  }
}

/** Reassembles the segments in sequence order, and stops at the first gap in the capture. */
function assembled({ base, pieces }: Side): Uint8Array {
  const origin = base ?? pieces[0]?.sequence ?? 0
  // TCP sequence numbers wrap around at 32 bits, so the offsets are computed as signed 32-bit
  // integers.
  const placed = pieces.map(({ sequence, bytes }) => ({ at: (sequence - origin) | 0, bytes }))
  placed.sort((a, b) => a.at - b.at)
  let end = base === undefined ? (placed[0]?.at ?? 0) : 0
  const parts: Uint8Array[] = []
  for (const { at, bytes } of placed) {
    if (at > end) break
    parts.push(bytes.subarray(end - at))
    end = Math.max(end, at + bytes.length)
  }
  return Buffer.concat(parts)
}

import type { Endpoint } from '@hearsay/memberlist'
import type { Channel } from './inspection.ts'
import { readFrames } from './pcap-file.ts'
import { readSegment, type Segment, type SkipReason } from './pcap-segment.ts'

export { isCapture } from './pcap-file.ts'

/** One datagram, or all that one side of a connection sent. */
export interface CapturedInput {
  readonly channel: Channel
  readonly bytes: Uint8Array
  /** Milliseconds since 1970, of the (first) frame. */
  readonly timeMs: number
  readonly source: Endpoint
  readonly destination: Endpoint
}

interface CaptureReading {
  /** In the order in which the first frame of each was captured. */
  readonly inputs: CapturedInput[]
  readonly skipped: Readonly<Record<SkipReason, number>>
  readonly truncated: boolean
}

/**
 * Reads a capture file: pcap of either byte order, in micro- or nanoseconds, or pcapng; Ethernet
 * (with VLAN tags), loopback, raw IP and Linux cooked frames; IPv4 and IPv6, not fragmented. UDP
 * payloads are packets. TCP is put together for each direction: what the side that opened the
 * connection sent is a request, the other's a reply.
 *
 * @param ports keep only traffic to or from these ports; all if it is left out
 * @returns undefined if this is no capture file
 */
export function readCapture(
  bytes: Uint8Array,
  { ports }: { readonly ports?: readonly number[] | undefined } = {},
): CaptureReading | undefined {
  const file = readFrames(bytes)
  if (file === undefined) return undefined
  const streams = new CapturedStreams()
  // Streams go on to the end of the file.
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
/** The lowest port that Linux gives to clients; servers rarely listen above. */
const FIRST_EPHEMERAL = 32_768

/** What one side of a connection sent: segments may come twice, overlap, and be out of order. */
interface Side {
  /** The number of its first byte, where its SYN was captured. */
  base: number | undefined
  readonly pieces: { readonly sequence: number; readonly bytes: Uint8Array }[]
}

interface Connection {
  /** The side that asks, as far as it is known. */
  client: string | undefined
  readonly sides: Map<string, Side>
}

class CapturedStreams {
  private readonly connections = new Map<string, Connection>()

  /** @returns with the first data of a side, what gives all that it sent */
  add(segment: Segment): (() => Pick<CapturedInput, 'channel' | 'bytes'>) | undefined {
    const { source, destination, flags, payload } = segment
    const [from = '', to = ''] = [source, destination].map(({ host, port }) => `${host} ${port}`)
    const begins = (flags & SYN) !== 0
    // The SYN counts as one.
    const sequence = begins ? (segment.sequence + 1) >>> 0 : segment.sequence
    const opens = begins && (flags & ACK) === 0
    const key = [from, to].sort().join(' ')
    let connection = this.connections.get(key)
    if (connection === undefined || (opens && connection.sides.get(from)?.base !== sequence)) {
      connection = { client: undefined, sides: new Map() }
      this.connections.set(key, connection)
    }
    const { sides } = connection
    const side: Side = sides.get(from) ?? { base: undefined, pieces: [] }
    sides.set(from, side)
    if (begins) {
      side.base = sequence
      connection.client = opens ? from : to
    }
    if (payload.length === 0) return undefined
    // Without a handshake, the client is the side with an ephemeral port, or else the first sender.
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

/** The bytes in order, up to the first that the capture does not have. */
function assembled({ base, pieces }: Side): Uint8Array {
  const origin = base ?? pieces[0]?.sequence ?? 0
  // Numbers wrap around.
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

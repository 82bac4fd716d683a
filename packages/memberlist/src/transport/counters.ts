import { isIPv6Host } from './address.ts'

/** The counters of a transport. The numbers only grow, except for `streamsOpen`. */
export class TransportCounters {
  /** Packets received, and their bytes. */
  packetsIn = 0
  packetBytesIn = 0
  /**
   * Packets sent, and their bytes. This includes packets that a full send queue dropped, or that
   * the network refused later.
   */
  packetsOut = 0
  packetBytesOut = 0
  /** Packets that arrived before `start`. */
  packetsEarly = 0
  /**
   * The number of packets that could not be sent, by the system's error code. We also detect
   * EMSGSIZE, EINVAL, EAFNOSUPPORT and ENOBUFS ourselves, before sending. For UDP packets to the
   * host that we last received from, only a sample of the failures is counted (see `udp.ts`).
   */
  readonly sendFailures: Record<string, number> = {}
  /** Errors while reading from the UDP socket or, in a TCP transport, rejected frames. */
  receiveErrors = 0
  /** Streams that peers have opened. */
  streamsIn = 0
  /** Streams that we opened. */
  streamsOut = 0
  /**
   * Incoming connections that were closed at once: they exceeded the limit, came before `start`,
   * had already hung up, or failed the TLS handshake.
   */
  streamsRefused = 0
  /**
   * How often the listener could not accept connections, for example because a burst of 32 or more
   * took the last file descriptor. Each time, any number of waiting connections may be lost.
   */
  acceptErrors = 0
  /** Streams that are open now, in both directions. */
  streamsOpen = 0
}

/** Creates the counters for a new transport, all at zero. */
export function createCounters(): TransportCounters {
  return new TransportCounters()
}

export function countSendFailure(counters: TransportCounters, code: string): void {
  counters.sendFailures[code] = (counters.sendFailures[code] ?? 0) + 1
}

/**
 * Returns true if a packet cannot be sent, and counts it under the error code that the system would
 * give. Call it in a transport's `sendPacket`, before sending.
 * @param isIPv6 whether the transport reaches only IPv6 or only IPv4, or undefined if it reaches
 * both
 */
export function isPacketRefused(
  counters: TransportCounters,
  bytes: Uint8Array,
  host: string,
  port: number,
  maxPacketBytes: number,
  isIPv6: boolean | undefined,
): boolean {
  let code: string
  if (bytes.length > maxPacketBytes) code = 'EMSGSIZE'
  else if (host === '' || port === 0 || (port & 0xffff) !== port) code = 'EINVAL'
  else if (isIPv6 !== undefined && isIPv6Host(host) !== isIPv6) code = 'EAFNOSUPPORT'
  else return false
  countSendFailure(counters, code)
  return true
}

import type { RemoteInfo } from 'node:dgram'
import { systemCode } from './errors.ts'

type MessageListener = (bytes: Uint8Array, from: RemoteInfo) => void
type ErrorListener = (error: Error) => void

/** The part of `dgram.Socket` that we use. */
export interface DatagramSocket {
  send(bytes: Uint8Array, port: number, host: string, sent?: (error: Error | null) => void): void
  /** Optional, because Deno's sockets lack this method. */
  getSendQueueSize?(): number
  close(closed: () => void): unknown
  on(event: 'message', listener: MessageListener): unknown
  on(event: 'error', listener: ErrorListener): unknown
}

/** The error codes that ICMP reports after a packet was sent to a crashed process or machine. */
const icmpErrors = new Set(['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'EHOSTDOWN'])

/**
 * The maximum number of attempts to send a packet. The kernel may refuse a packet because of an
 * earlier packet's ICMP error, and this can hit a retry too. In a burst, about half of the retries
 * fail again in each round.
 */
const SEND_ATTEMPTS = 12

/**
 * Wraps a socket on Bun, which asks the kernel for ICMP errors, unlike Node and Deno. The kernel
 * reports one packet's error by refusing the next packet, whatever its destination. So the wrapper
 * resends refused packets. It also hides ICMP error events, since they say nothing about our own
 * socket.
 */
export function withoutIcmpErrors(socket: DatagramSocket): DatagramSocket {
  let isClosed = false
  const isIcmp = (error: unknown): boolean => icmpErrors.has(systemCode(error))
  return {
    send: (bytes, port, host, sent) => {
      let attempts = 1
      const ended = (error: Error | null): void => {
        const isRetried = error !== null && !isClosed && isIcmp(error) && attempts++ < SEND_ATTEMPTS
        if (isRetried) socket.send(bytes, port, host, ended)
        else sent?.(error)
      }
      socket.send(bytes, port, host, ended)
    },
    getSendQueueSize: () => socket.getSendQueueSize?.() ?? 0,
    close: (closed) => {
      isClosed = true
      return socket.close(closed)
    },
    on: (event, listener) => {
      if (event === 'message') return socket.on(event, listener as MessageListener)
      return socket.on(event, (error) => {
        if (!isIcmp(error)) (listener as ErrorListener)(error)
      })
    },
  }
}

import type { ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'

/**
 * Limits the requests that wait behind another request of their connection, over all connections.
 * Pausing a connection is not enough, because Node parses all that it has read, and one read can
 * hold a thousand requests.
 */
export class PipelinedRequests {
  private readonly max: number
  private readonly counts = new Map<Duplex, number>()
  private total = 0

  constructor(max: number) {
    this.max = max
  }

  /** Returns whether the request may be served. If there is no room, it closes the connection. */
  admit(socket: Duplex, response: ServerResponse): boolean {
    // Node gives a response the socket once the earlier responses have been sent.
    if (response.socket !== null) return true
    // With TLS, a client can have its response before Node regards it as sent. The next request then
    // waits although the client does not pipeline, so every connection has room for one.
    if (this.total >= this.max && (this.counts.get(socket) ?? 0) > 0) socket.destroy()
    if (socket.destroyed) return false
    if (!this.counts.has(socket)) socket.once('close', () => this.closed(socket))
    this.add(socket, 1)
    response.once('socket', () => this.counts.has(socket) && this.add(socket, -1))
    return true
  }

  private add(socket: Duplex, count: number): void {
    this.counts.set(socket, (this.counts.get(socket) ?? 0) + count)
    this.total += count
  }

  private closed(socket: Duplex): void {
    this.total -= this.counts.get(socket) ?? 0
    this.counts.delete(socket)
  }
}

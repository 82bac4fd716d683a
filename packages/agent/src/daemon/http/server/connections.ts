import type { ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { isEventStream } from './event-streams.ts'

interface Connection {
  latest: ServerResponse | undefined
  /** Orders the connections by age. It is set from a counter on opening, and at each request. */
  at: number
}

/**
 * Limits the number of open connections. When there are too many, a new one replaces the one that
 * has waited longest for its client to send a request, finish sending it, or read the response. A
 * flood of connections therefore cannot keep out a health check. Event streams have their own
 * limits, and do not count.
 */
export class Connections {
  private readonly max: number
  private readonly open = new Map<Duplex, Connection>()
  /**
   * Connections that carry an event stream, and so do not count towards the limit. We move them
   * here from `open` only when `open` exceeds the limit.
   */
  private readonly streams = new WeakMap<Duplex, Connection>()
  private last = 0

  constructor(max: number) {
    this.max = max
  }

  opened(socket: Duplex): void {
    this.open.set(socket, { latest: undefined, at: ++this.last })
    socket.once('close', () => this.open.delete(socket))
    if (this.open.size <= this.max) return
    let longest: { readonly socket: Duplex; readonly at: number } | undefined
    for (const [each, connection] of this.open) {
      const { at, latest } = connection
      if (latest !== undefined && isEventStream(latest)) {
        this.open.delete(each)
        this.streams.set(each, connection)
        continue
      }
      const isOurTurn = latest?.req.complete === true && !latest.writableEnded
      if (!isOurTurn && at < (longest?.at ?? Number.POSITIVE_INFINITY))
        longest = { socket: each, at }
    }
    if (this.open.size > this.max) longest?.socket.destroy()
  }

  forget(socket: Duplex): void {
    this.open.delete(socket)
  }

  began(socket: Duplex, answer: ServerResponse): void {
    const connection = this.open.get(socket) ?? this.countAgain(socket)
    if (connection === undefined) return
    connection.latest = answer
    connection.at = ++this.last
  }

  latest(socket: Duplex): ServerResponse | undefined {
    return (this.open.get(socket) ?? this.streams.get(socket))?.latest
  }

  private countAgain(socket: Duplex): Connection | undefined {
    const connection = this.streams.get(socket)
    if (connection !== undefined && !socket.destroyed) this.open.set(socket, connection)
    return connection
  }
}

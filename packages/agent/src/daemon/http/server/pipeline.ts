import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Turns } from './turns.ts'

/** If more requests than this are queued on a connection, we stop reading from it. */
const maxWaiting = 64
/** If responses of this total size are queued on a connection, its next request has to wait. */
const maxQueuedBytes = 65_536

/**
 * Starts the requests of one connection in order, each after the previous one has taken effect.
 * Otherwise a pipelined write could overtake a request that is still queued, or is waiting for its
 * body or a check.
 */
export class Pipeline {
  private readonly socket: Socket
  private readonly turns: Turns
  private readonly waiting: (() => void)[] = []
  private isBusy = false
  /** The size of the responses that were queued since we last saw the queue empty. */
  private queuedBytes = 0

  constructor(socket: Socket, turns: Turns) {
    this.socket = socket
    this.turns = turns
    // Node resumes the socket after each request, so pause it again if the queue is still full.
    socket.on('resume', this.pauseIfFull)
    // The limit on pipelined requests does not count closed connections, so their long queues would
    // fill the heap. A short queue still runs, because a client may close without reading.
    socket.once('close', () => {
      if (this.waiting.length > maxWaiting) this.waiting.length = 0
    })
  }

  /** @param start starts the request, which must later call `next` or `nextAfter` exactly once */
  add(start: () => void): void {
    if (!this.isBusy) this.turns.run(start)
    // Pausing the socket has no effect while Node is parsing, so we pause in the next tick.
    else if (this.waiting.push(start) === maxWaiting + 1) process.nextTick(this.pauseIfFull)
    this.isBusy = true
  }

  next(): void {
    const start = this.waiting.shift()
    if (start === undefined) this.isBusy = false
    else this.turns.run(start)
    if (this.waiting.length === maxWaiting) this.socket.resume()
  }

  /**
   * Like `next`, for a request whose response is about to be written. Node keeps a response in
   * memory until the earlier ones are sent, and only then gives it the socket. Without a limit, a
   * client that does not read could make us hold thousands of responses.
   */
  nextAfter(response: ServerResponse, bytes: number): void {
    this.queuedBytes = response.socket === null ? this.queuedBytes + bytes : 0
    if (this.queuedBytes < maxQueuedBytes) this.next()
    else response.once('socket', () => this.nextAfter(response, bytes))
  }

  private readonly pauseIfFull = (): void => {
    if (this.waiting.length > maxWaiting) this.socket.pause()
  }
}

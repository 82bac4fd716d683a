import type { Socket } from 'node:net'
import type { Turns } from './turns.ts'

/** If more requests than this are queued on a connection, we stop reading from it. */
const maxWaiting = 64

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

  constructor(socket: Socket, turns: Turns) {
    this.socket = socket
    this.turns = turns
    // Node resumes the socket after each request, so pause it again if the queue is still full.
    socket.on('resume', this.pauseIfFull)
  }

  /** @param start starts the request, which must later call `next` exactly once */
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

  private readonly pauseIfFull = (): void => {
    if (this.waiting.length > maxWaiting) this.socket.pause()
  }
}

import type { Socket } from 'node:net'
import type { Turns } from './turns.ts'

/** With more waiting requests than this, we stop reading from their connection. */
const maxWaiting = 64

/**
 * Starts the requests of one connection in their order, each when the one before has taken effect.
 * Otherwise a pipelined write could overtake one that waits for its turn, its body or a check.
 */
export class Pipeline {
  private readonly socket: Socket
  private readonly turns: Turns
  private readonly waiting: (() => void)[] = []
  private isBusy = false

  constructor(socket: Socket, turns: Turns) {
    this.socket = socket
    this.turns = turns
    // Node resumes the socket after each request.
    socket.on('resume', this.pauseIfFull)
  }

  /** @param start must lead to one call of `next` */
  add(start: () => void): void {
    if (!this.isBusy) this.turns.run(start)
    // A pause has no effect while Node is parsing.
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

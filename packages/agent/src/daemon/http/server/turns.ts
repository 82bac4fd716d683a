const maxMs = 10

/**
 * Handles requests in batches, after the event loop has read all ready sockets. Reading many and
 * then answering many costs far less CPU than alternating between the two.
 *
 * After `maxMs` of work, the remaining requests wait for the next turn of the event loop, so that a
 * flood of expensive requests cannot starve health checks and gossip. While there is such a
 * backlog, the newest requests are handled first, because clients that have waited long may have
 * given up.
 */
export class Turns {
  private readonly waiting: (() => void)[] = []
  private isBehind = false
  private isScheduled = false

  run(work: () => void): void {
    this.waiting.push(work)
    if (!this.isScheduled) setImmediate(this.next)
    this.isScheduled = true
  }

  private readonly next = (): void => {
    const { waiting } = this
    const until = performance.now() + maxMs
    const isInOrder = !this.isBehind
    if (isInOrder) waiting.reverse()
    do waiting.pop()?.()
    while (waiting.length > 0 && performance.now() <= until)
    if (isInOrder) waiting.reverse()
    this.isBehind = waiting.length > 0
    this.isScheduled = this.isBehind
    if (this.isBehind) setImmediate(this.next)
  }
}

import { EventQueue } from './event-queue.ts'

/**
 * Virtual time. Tasks run in the order in which they are due; if the time is the same, in the order
 * in which they were added.
 */
export class VirtualTime {
  now = 0
  private readonly queue = new EventQueue<() => void>()

  after(delayMs: number, run: () => void): void {
    this.queue.add(this.now + Math.max(0, delayMs), run)
  }

  run(durationMs: number): void {
    this.runTo(this.now + durationMs)
  }

  /** Runs all tasks that are due up to `time`, including those that are added meanwhile. */
  runTo(time: number): void {
    for (let at = this.queue.nextAt; at <= time; at = this.queue.nextAt) {
      this.now = at
      this.queue.take()()
    }
    this.now = time
  }
}

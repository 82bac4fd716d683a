import { limits } from '../../limits.ts'
import { onAbort } from '../../on-abort.ts'
import type { MemberlistEvent } from './events.ts'

type Result = IteratorResult<MemberlistEvent, undefined>

const DONE: Result = { done: true, value: undefined }

/**
 * An async iterator over events. It holds either unread events, or reads that wait for an event.
 * Beyond `limits.bufferedEvents`, the oldest events are dropped, and the next read returns a
 * warning with their number.
 */
export class EventIterator implements AsyncIterableIterator<MemberlistEvent, undefined> {
  isClosed = false
  private readonly events: MemberlistEvent[] = []
  private readonly reads: ((result: Result) => void)[] = []
  private readonly ended: (queue: EventIterator) => void
  private readonly unwatch: () => void
  private dropped = 0

  constructor(ended: (queue: EventIterator) => void, signal: AbortSignal | undefined) {
    this.ended = ended
    this.isClosed = signal?.aborted === true
    this.unwatch = onAbort(signal, this.close)
  }

  push(event: MemberlistEvent): void {
    const read = this.reads.shift()
    if (read !== undefined) {
      read({ done: false, value: event })
      return
    }
    if (this.events.length >= limits.bufferedEvents) {
      this.events.shift()
      this.dropped++
    }
    this.events.push(event)
  }

  readonly close = (): void => {
    this.isClosed = true
    this.unwatch()
    this.ended(this)
    for (const read of this.reads.splice(0)) read(DONE)
  }

  next(): Promise<Result> {
    const event = this.dropped > 0 ? this.droppedWarning() : this.events.shift()
    if (event !== undefined) return Promise.resolve({ done: false, value: event })
    if (this.isClosed) return Promise.resolve(DONE)
    return new Promise((resolve) => this.reads.push(resolve))
  }

  return(): Promise<Result> {
    this.events.length = 0
    this.dropped = 0
    this.close()
    return Promise.resolve(DONE)
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  private droppedWarning(): MemberlistEvent {
    const text = `This iterator was too slow: ${this.dropped} older events were dropped.`
    this.dropped = 0
    return { type: 'warning', code: 'overload', text }
  }
}

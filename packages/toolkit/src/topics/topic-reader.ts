import type { Share } from '../node/load/memory.ts'
import type { Slices } from '../node/load/slices.ts'
import type { LoopQueue, Reader, Unread } from './loop-queue.ts'

export interface ReaderHost {
  readonly slices: Slices
  readonly share: Share
  /** For each running `for await` loop, the function that ends it. */
  readonly readers: Set<() => void>
  /**
   * Yields to the event loop, and resolves when application code may run again. The application's
   * topics get no messages until then.
   */
  nextSlice(): Promise<void>
  warn(text: string): void
}

/** A message, as a `for await` loop over a topic receives it. */
export interface Message<Data> {
  readonly data: Data
  /** The name of the member that published the message. */
  readonly from: string
}

type Next<Data> = Promise<IteratorResult<Message<Data>, undefined>>
type Missed = (gap: { readonly from: string; readonly reason: 'missed' }) => void

/** How many messages may wait for a slow loop. */
const MAX_WAITING = 10_000
/**
 * A `for await` loop counts as behind when it has this many unread messages. Delivery then pauses
 * after each batch to let promises run, so that a fast loop can catch up.
 */
const BEHIND = 1_000
const BEHIND_BYTES = 1024 * 1024

/** One `for await` loop over a topic. */
export class TopicReader<Data> implements Reader {
  bytes = 0
  private readonly topic: string
  private readonly host: ReaderHost
  private readonly missed: Missed
  private readonly queue: LoopQueue<Data>
  /** The loop's oldest unread message. `waiting` is the number of its unread messages. */
  private cursor: Unread<Data> | undefined
  private waiting = 0
  private wake: (() => void) | undefined
  private isOver = false
  private hasWarned = false

  constructor(topic: string, host: ReaderHost, queue: LoopQueue<Data>, missed: Missed) {
    this.queue = queue
    this.topic = topic
    this.host = host
    this.missed = missed
  }

  /** @param unsubscribe stops the topic from calling `add` */
  start(unsubscribe: () => void): AsyncIterableIterator<Message<Data>> {
    const end = (): void => {
      this.isOver = true
      this.host.readers.delete(end)
      this.queue.readers.delete(this)
      unsubscribe()
      this.wake?.()
    }
    this.host.readers.add(end)
    this.queue.readers.add(this)
    // Chain overlapping calls of `next`, so that they get the messages in order.
    let taken: Next<Data> | undefined
    const take = (): Next<Data> => this.take()
    const next = (): Next<Data> => (taken = taken?.then(take) ?? take())
    const finish = (): Next<Data> => {
      this.clear()
      end()
      return Promise.resolve({ done: true, value: undefined })
    }
    const iterator = { next, return: finish, [Symbol.asyncIterator]: () => iterator }
    return iterator
  }

  add(data: Data, delivery: Unread<Data>['delivery'], wireBytes: number): void {
    const { slices } = this.host
    if (this.waiting >= MAX_WAITING) this.drop()
    const unread = this.queue.hold(data, delivery, wireBytes)
    // Dropping messages emits `gap`, and a listener for that event may have ended this loop.
    if (this.isOver) {
      this.queue.release(unread)
      return
    }
    this.cursor ??= unread
    this.waiting++
    this.bytes += unread.bytes
    const isBehind = this.waiting >= BEHIND || this.bytes >= BEHIND_BYTES
    if (unread.bytes >= BEHIND_BYTES) slices.endBatch()
    else if (isBehind || this.wake !== undefined) slices.countAsync()
    this.wake?.()
    this.wake = undefined
  }

  drop(): void {
    const { waiting } = this
    const publishers = this.clear()
    if (!this.hasWarned) {
      this.hasWarned = true
      this.host.warn(
        `A loop over the topic ${JSON.stringify(this.topic)} is ${waiting} messages behind, ` +
          'so they are dropped and reported as a gap. Make the loop faster, or publish less.',
      )
    }
    for (const from of publishers) this.missed({ from, reason: 'missed' })
  }

  private async take(): Next<Data> {
    const { host } = this
    while (this.waiting === 0 && !this.isOver) {
      await new Promise<void>((resolve) => (this.wake = resolve))
    }
    // Yield when the time slice is used up. A loop that awaits nothing else would otherwise block
    // the event loop.
    if (!host.slices.isEarly) await host.nextSlice()
    const first = this.shift()
    if (first === undefined) return { done: true, value: undefined }
    return { done: false, value: { data: first.data, from: first.delivery.from } }
  }

  private shift(): Unread<Data> | undefined {
    const { cursor } = this
    if (cursor === undefined) return undefined
    this.cursor = --this.waiting > 0 ? cursor.next : undefined
    this.bytes -= cursor.bytes
    this.queue.release(cursor)
    return cursor
  }

  /** Drops all unread messages, and returns the names of their publishers. */
  private clear(): Set<string> {
    const publishers = new Set<string>()
    for (let each = this.shift(); each !== undefined; each = this.shift()) {
      publishers.add(each.delivery.from)
    }
    return publishers
  }
}

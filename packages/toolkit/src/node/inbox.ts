import { Buffer } from 'node:buffer'
import { detached } from '@hearsay/memberlist'
import { heapShare } from '@hearsay/memberlist/internal'
import type { GapReason, Messages } from '@hearsay/memberlist/links'
import { BYTES, decodeValues } from '../codec/values.ts'
import type { Clock } from '../runtime/runtime.ts'

/** Receives the messages of one topic. */
export interface Subscription {
  deliver(value: unknown, from: string, headers?: string): void
  gap(from: string, reason: GapReason): void
}

/** A subscription that may have ended while its messages waited. */
export interface Receiver {
  readonly topic: string
  subscription: Subscription | undefined
}

export interface InboxHost {
  readonly clock: Clock
  setBacklog(publisher: string, hasBacklog: boolean): void
  warn(text: string): void
}

export const inboxLimits = {
  /** Listeners get this much of each turn of the event loop. */
  sliceMs: 10,
  /** Promises run after so many waiting messages, so that a `for await` loop can keep up. */
  sliceMessages: 5_000,
  /** With more than this waiting, its publisher is asked to slow down. */
  backlogBytes: 1024 * 1024,
  /** With more than this waiting in all, the older half of the longest queue gives way to gaps. */
  bytes: heapShare(1 / 8, 64 * 1024 * 1024),
  /** A message that has waited for so long causes a warning, at most once in `warnEveryMs`. */
  lateMs: 2_000,
  warnEveryMs: 60_000,
} as const

/** About what an entry takes in memory beside its data. */
const ENTRY_BYTES = 256

interface Entry {
  readonly receiver: Receiver
  readonly since: number
  /** Counted when it has to wait. */
  bytes: number
  readonly headers: string | undefined
  readonly done: (() => void) | undefined
  /** It counts only while there are no `values`. */
  content: Messages | GapReason
  /** The messages, once they are decoded, and how many of them were delivered. */
  values: unknown[] | undefined
  index: number
  next: Entry | undefined
}

/** What waits from one publisher, in order. */
interface Queue {
  first: Entry | undefined
  last: Entry
  bytes: number
  /** Their messages were dropped. They get a gap before anything else. */
  readonly dropped: Set<Receiver>
}

/**
 * Calls listeners at once, until they have used their share of this turn of the event loop. The rest
 * waits here and not in the socket, so requests and timers never wait behind a slow listener.
 */
export class Inbox {
  private readonly host: InboxHost
  /** The publishers take turns, in this order. */
  private readonly queues = new Map<string, Queue>()
  private bytes = 0
  /** Undefined until something is delivered in this turn. */
  private sliceEndsAt: number | undefined
  /** The time after the latest listener. */
  private now = 0
  private delivered = 0
  private warnedAt = Number.NEGATIVE_INFINITY

  constructor(host: InboxHost) {
    this.host = host
  }

  /** @param done called when all of it was delivered or dropped */
  add(receiver: Receiver, from: string, content: Entry['content'], done?: () => void): void {
    const endsAt = this.sliceEndsAt ?? this.beginSlice()
    const entry: Entry = {
      receiver,
      since: this.now,
      bytes: ENTRY_BYTES,
      headers: typeof content === 'string' ? undefined : content.headers,
      done,
      content,
      values: undefined,
      index: 0,
      next: undefined,
    }
    const isFirst = this.queues.size === 0 || !this.queues.has(from)
    if (isFirst && this.deliver(entry, from, endsAt)) done?.()
    else this.enqueue(from, entry)
  }

  /** Delivers everything from that publisher, however long it takes. */
  flush(from: string): void {
    const queue = this.queues.get(from)
    if (queue !== undefined)
      this.drain(from, queue, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY)
  }

  /** Drops everything that waits. */
  clear(): void {
    for (const queue of this.queues.values()) {
      while (queue.first !== undefined) this.remove(queue, queue.first)
    }
    this.queues.clear()
  }

  private beginSlice(): number {
    const { clock } = this.host
    clock.defer(this.nextTurn)
    this.now = clock.now()
    this.delivered = 0
    this.sliceEndsAt = this.now + inboxLimits.sliceMs
    return this.sliceEndsAt
  }

  private readonly nextTurn = (): void => {
    this.sliceEndsAt = undefined
    if (this.queues.size === 0) return
    const endsAt = this.beginSlice()
    for (const [from, queue] of this.queues) {
      if (this.drain(from, queue, endsAt, inboxLimits.sliceMessages)) continue
      if (this.queues.delete(from)) this.queues.set(from, queue)
      if (queue.first !== undefined && this.now - queue.first.since >= inboxLimits.lateMs)
        this.warn(queue.first)
      return
    }
  }

  /** Returns whether the queue is empty. */
  private drain(from: string, queue: Queue, endsAt: number, mostMessages: number): boolean {
    for (const receiver of queue.dropped) {
      if (this.now >= endsAt) return false
      queue.dropped.delete(receiver)
      this.tellGap(receiver, from, 'missed')
    }
    for (let entry = queue.first; entry !== undefined; entry = queue.first) {
      if (this.delivered >= mostMessages || !this.deliver(entry, from, endsAt)) break
      this.remove(queue, entry)
    }
    this.host.setBacklog(from, queue.bytes > inboxLimits.backlogBytes)
    return queue.first === undefined && queue.dropped.size === 0 && this.queues.delete(from)
  }

  /** Returns false if the time was over before the entry's end. */
  private deliver(entry: Entry, from: string, endsAt: number): boolean {
    const { receiver, content } = entry
    if (this.now >= endsAt) return false
    if (typeof content !== 'string') entry.values ??= decodeValues(content)
    const { values } = entry
    if (values === undefined) {
      // A run that cannot be decoded had the right numbers, so only its own messages are lost.
      this.tellGap(receiver, from, typeof content === 'string' ? content : 'missed')
      return true
    }
    while (entry.index < values.length && receiver.subscription !== undefined) {
      if (this.now >= endsAt) return false
      const value = values[entry.index++]
      detached(() => receiver.subscription?.deliver(value, from, entry.headers))
      this.delivered++
      this.now = this.host.clock.now()
    }
    return true
  }

  private tellGap({ subscription }: Receiver, from: string, reason: GapReason): void {
    subscription?.gap(from, reason)
    this.now = this.host.clock.now()
  }

  private enqueue(from: string, entry: Entry): void {
    detach(entry)
    const queue = this.queues.get(from) ?? {
      first: undefined,
      last: entry,
      bytes: 0,
      dropped: new Set(),
    }
    this.queues.set(from, queue)
    if (queue.first === undefined) queue.first = entry
    else queue.last.next = entry
    queue.last = entry
    queue.bytes += entry.bytes
    this.bytes += entry.bytes
    if (queue.bytes > inboxLimits.backlogBytes) this.host.setBacklog(from, true)
    if (this.bytes > inboxLimits.bytes) this.dropOldest()
  }

  private dropOldest(): void {
    const queue = [...this.queues.values()].reduce((one, other) =>
      other.bytes > one.bytes ? other : one,
    )
    const half = queue.bytes / 2
    for (let entry = queue.first; entry !== undefined && queue.bytes > half; entry = queue.first) {
      this.warn(entry)
      queue.dropped.add(entry.receiver)
      this.remove(queue, entry)
    }
  }

  private remove(queue: Queue, entry: Entry): void {
    // A listener may have flushed the queue meanwhile.
    if (queue.first !== entry) return
    queue.first = entry.next
    queue.bytes -= entry.bytes
    this.bytes -= entry.bytes
    entry.done?.()
  }

  private warn({ receiver, since }: Entry): void {
    if (this.now - this.warnedAt < inboxLimits.warnEveryMs) return
    this.warnedAt = this.now
    this.host.warn(
      `Listeners do not keep up: a message on the topic ${JSON.stringify(receiver.topic)} has waited ` +
        `for ${Math.round(this.now - since)} ms. Beyond ${inboxLimits.bytes >> 20} MiB, waiting messages ` +
        'give way to a gap. Make the listeners faster, or publish less.',
    )
  }
}

/** The data is a view of what the socket read, so an entry that waits needs a copy. */
function detach(entry: Entry): void {
  if (typeof entry.content === 'string') return
  const { form, count, data } = entry.content
  entry.bytes += data.length + (entry.headers?.length ?? 0)
  // Decoding bytes is a copy already. Other values would take more memory than their encoding.
  if (form === BYTES) entry.values ??= decodeValues(entry.content)
  entry.content = entry.values === undefined ? { form, count, data: Buffer.from(data) } : 'missed'
}

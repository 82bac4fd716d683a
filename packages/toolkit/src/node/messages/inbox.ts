import { Buffer } from 'node:buffer'
import { type Place, Queue } from '@hearsay/memberlist/internal'
import { type GapReason, linkLimits, type Messages } from '@hearsay/memberlist/links'
import { BYTES, decodeValues } from '../../codec/values.ts'
import { WarningInterval } from '../../common/warning-interval.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Share } from '../load/memory.ts'
import { BATCH, type Backlog, type Slices } from '../load/slices.ts'

/**
 * Receives the messages of one topic. It is responsible for calling the application's listeners
 * outside the current async context.
 */
export interface Subscription {
  /** @param bytes the approximate size of the value on the wire */
  deliver(value: unknown, from: string, headers?: string, bytes?: number): void
  gap(from: string, reason: GapReason): void
}

/**
 * The destination of one topic's queued messages. `subscription` becomes undefined if the
 * application unsubscribes while messages are still queued.
 */
export interface Receiver {
  readonly topic: string
  subscription: Subscription | undefined
  /** The total size of this topic's queued messages. Only the inbox changes it. */
  backlogBytes: number
}

export interface InboxHost {
  readonly clock: Clock
  readonly slices: Slices
  readonly share: Share
  setBacklog(publisher: string, hasBacklog: boolean): void
  warn(text: string): void
}

const inboxLimits = {
  /** A publisher is asked to slow down when more than this many of its bytes are queued. */
  publisherBytes: 1024 * 1024,
  /**
   * When the queue overflows, at least this fraction of it is dropped (or `freedBytes`, if that is
   * less), so that the cost of trimming it is spread over many messages.
   */
  freedPart: 1 / 8,
  /**
   * Caps the number of bytes that an overflow aims to drop from each topic, so that trimming the
   * queue does not block the event loop for long.
   */
  freedBytes: 16 * 1024 * 1024,
  /** A message that has waited this long causes a warning, at most once a minute. */
  lateMs: 2_000,
  /**
   * The warning about late messages blames the application's other work if that work took more than
   * this fraction of the wait.
   */
  busyPart: 1 / 3,
} as const

/** The approximate memory overhead of a queue entry, excluding its data. */
const ENTRY_BYTES = 512
/** The memory overhead of a decoded buffer, excluding its bytes. */
const BUFFER_BYTES = 128

interface Entry {
  readonly receiver: Receiver
  readonly from: string
  /** `since`, `callbacksMsBefore` and `bytes` are set only when the entry is queued. */
  since: number
  callbacksMsBefore: number
  bytes: number
  readonly messageBytes: number
  readonly headers: string | undefined
  done: (() => void) | undefined
  /** The encoded messages, or the reason for a gap. It is ignored once `values` is set. */
  content: Messages | GapReason
  /** The decoded messages. `index` is the number that have been delivered. */
  values: unknown[] | undefined
  index: number
}

/**
 * Delivers incoming messages to listeners. Listeners are called immediately until they have used up
 * this turn's time slice. The remaining messages wait in one queue for all topics and publishers,
 * in order of arrival. They wait here instead of in the socket, so that requests and timers do not
 * have to wait for the whole backlog.
 */
export class Inbox implements Backlog {
  isScheduled = false
  private readonly host: InboxHost
  private readonly entries = new Queue<Entry>()
  /** The queued entries whose `done` callback has not been called yet. */
  private readonly awaited = new Queue<Entry>()
  /**
   * Callbacks that resume paused `for await` loops. A loop pauses so that it does not block the
   * event loop.
   */
  private readonly loops = new Queue<() => void>()
  private readonly backlogs = new Set<Receiver>()
  private readonly bytesByPublisher = new Map<string, number>()
  private bytes = 0
  private readonly warnings = new WarningInterval()

  constructor(host: InboxHost) {
    this.host = host
  }

  /**
   * @param done called when all the messages have been delivered or dropped, or have waited for
   * `holdUpMs`
   */
  add(receiver: Receiver, from: string, content: Entry['content'], done?: () => void): void {
    const isGap = typeof content === 'string'
    const entry: Entry = {
      receiver,
      from,
      since: 0,
      callbacksMsBefore: 0,
      bytes: 0,
      messageBytes: isGap ? 0 : averageBytes(content),
      headers: isGap ? undefined : content.headers,
      done,
      content,
      values: undefined,
      index: 0,
    }
    if (!this.isScheduled && this.deliver(entry, true)) done?.()
    else this.enqueue(entry)
  }

  /** Resolves in the next time slice, before any queued message is delivered. */
  nextSlice(): Promise<void> {
    this.host.slices.schedule(this)
    return new Promise((resolve) => this.loops.push(resolve))
  }

  /** Delivers all queued messages from one publisher now, ignoring the time slice. */
  flush(from: string): void {
    // Iterate over a copy, because listeners may change the queue.
    for (const place of [...this.entries.places()]) {
      if (place.isQueued && place.item.from === from) this.advance(place, false)
    }
  }

  /** Drops all queued messages. */
  clear(): void {
    for (const place of this.entries.places()) this.remove(place)
  }

  /**
   * Resumes up to `BATCH` paused `for await` loops. If no loop is paused, delivers the messages of
   * the oldest queue entry. Returns whether more work remains.
   */
  step(): boolean {
    const { entries, loops } = this
    const first = entries.firstPlace
    const now = this.host.clock.now()
    this.endWaits(now)
    if (loops.size > 0) {
      for (let left = BATCH; left > 0; left--) loops.shift()?.()
      this.host.slices.endBatch()
    } else if (first !== undefined) {
      if (now - first.item.since >= inboxLimits.lateMs) this.warn(first.item, now)
      this.advance(first, true)
    }
    return entries.size + loops.size > 0
  }

  private advance(place: Place<Entry>, isSliced: boolean): void {
    if (this.deliver(place.item, isSliced)) this.remove(place)
  }

  /**
   * Delivers an entry's messages. Returns false if the time slice ended before all of them were
   * delivered.
   */
  private deliver(entry: Entry, isSliced: boolean): boolean {
    const { slices } = this.host
    const { receiver, from, content } = entry
    if (receiver.subscription === undefined) return true
    if (isSliced && !slices.hasTime) return false
    if (typeof content !== 'string') entry.values ??= decodeValues(content)
    const { values } = entry
    if (values === undefined) {
      // The entry is a gap, or a batch that could not be decoded. An undecodable batch does not
      // affect the publisher's later messages, so reporting one gap is enough.
      receiver.subscription.gap(from, typeof content === 'string' ? content : 'missed')
      return true
    }
    while (entry.index < values.length) {
      deliverTo(entry, values[entry.index++])
      if (entry.index < values.length && isSliced && !slices.hasTime) return false
    }
    return true
  }

  private enqueue(entry: Entry): void {
    const { share, clock, slices } = this.host
    keep(entry, clock.now())
    entry.callbacksMsBefore = slices.callbacksMs
    // One topic may use half of the memory for messages, and all topics together 75%. The rest is
    // for `for await` loops and map changes. `admit` refuses once its second argument is as large
    // as the free memory. With `this.bytes / 3`, that happens when the queue holds three times as
    // much as is free.
    const fits = share.admit(entry.bytes, Math.max(entry.receiver.backlogBytes, this.bytes / 3))
    if (!fits) share.add(entry.bytes)
    this.entries.push(entry)
    if (entry.done !== undefined) this.awaited.push(entry)
    this.count(entry, entry.bytes)
    slices.schedule(this)
    if (!fits) this.overflow(entry.since)
  }

  /**
   * Drops the oldest messages of the topics with the largest backlogs. For each topic and
   * publisher, the first dropped entry stays in the queue without its data, so that the subscriber
   * gets a `gap` event.
   */
  private overflow(now: number): void {
    const trimmedTopics = largestBacklogs(this.backlogs, this.bytes)
    for (const place of this.entries.places()) {
      const { receiver, from } = place.item
      const trimmed = trimmedTopics.get(receiver)
      if (trimmed === undefined) continue
      this.warn(place.item, now)
      if (trimmed.publishers.has(from)) this.remove(place)
      else this.release(place.item)
      trimmed.publishers.add(from)
      if (receiver.backlogBytes <= trimmed.keptBytes) trimmedTopics.delete(receiver)
      if (trimmedTopics.size === 0) return
    }
  }

  private remove(place: Place<Entry>): void {
    // The entry may already have been removed, if a listener flushed the queue while it was being
    // delivered.
    if (this.entries.remove(place)) this.release(place.item)
  }

  /**
   * Frees an entry's messages. If the entry stays in the queue, its subscriber gets a `gap` event
   * in their place.
   */
  private release(entry: Entry): void {
    this.host.share.release(entry.bytes)
    this.count(entry, -entry.bytes)
    entry.bytes = 0
    entry.content = 'missed'
    entry.values = undefined
    finish(entry)
    while (this.awaited.size > 0 && this.awaited.first?.done === undefined) this.awaited.shift()
  }

  /**
   * Stops `publish` from waiting any longer for local listeners once a message has been queued for
   * `holdUpMs`. A slow local listener should not delay `publish` for longer than a slow peer can.
   */
  private endWaits(now: number): void {
    const { awaited } = this
    for (let entry = awaited.first; entry !== undefined; entry = awaited.first) {
      if (now - entry.since < linkLimits.holdUpMs) return
      awaited.shift()
      finish(entry)
    }
  }

  private count({ receiver, from }: Entry, addedBytes: number): void {
    const before = this.bytesByPublisher.get(from) ?? 0
    const bytes = before + addedBytes
    this.bytes += addedBytes
    receiver.backlogBytes += addedBytes
    if (receiver.backlogBytes > 0) this.backlogs.add(receiver)
    else this.backlogs.delete(receiver)
    if (bytes > 0) this.bytesByPublisher.set(from, bytes)
    else this.bytesByPublisher.delete(from)
    // Report the backlog at every change while it lasts, and not only when it begins. The publisher
    // may have opened a new link, on which it has not been told yet.
    const isBehind = bytes > inboxLimits.publisherBytes
    if (isBehind || before > inboxLimits.publisherBytes) this.host.setBacklog(from, isBehind)
  }

  private warn({ receiver, since, callbacksMsBefore }: Entry, now: number): void {
    if (!this.warnings.admit(now)) return
    const waitedMs = Math.round(now - since)
    const otherMs = Math.round(now - since - (this.host.slices.callbacksMs - callbacksMsBefore))
    const waited = `a message on the topic ${JSON.stringify(receiver.topic)} has waited for ${waitedMs} ms`
    const gap = 'If too many messages wait, the oldest are dropped and reported as a gap.'
    this.host.warn(
      otherMs > inboxLimits.busyPart * waitedMs
        ? `This process is busy: ${waited}, and work other than listeners took ${otherMs} ms of ` +
            `that. ${gap} Do that work in shorter steps or on a worker thread, or publish less.`
        : `Listeners do not keep up: ${waited}. ${gap} Make the listeners faster, or publish less.`,
    )
  }
}

/** A topic whose oldest messages are dropped because the queue has overflowed. */
interface TrimmedTopic {
  readonly keptBytes: number
  /** The publishers for which a gap is already queued. */
  readonly publishers: Set<string>
}

/** Chooses the fewest topics that free enough memory if each loses up to half of its backlog. */
function largestBacklogs(
  receivers: Iterable<Receiver>,
  totalBytes: number,
): Map<Receiver, TrimmedTopic> {
  const { freedPart, freedBytes } = inboxLimits
  const trimmedTopics = new Map<Receiver, TrimmedTopic>()
  let neededBytes = Math.min(freedPart * totalBytes, freedBytes)
  for (const receiver of [...receivers].sort((a, b) => b.backlogBytes - a.backlogBytes)) {
    if (neededBytes <= 0) break
    const lostBytes = Math.min(receiver.backlogBytes / 2, freedBytes)
    neededBytes -= lostBytes
    trimmedTopics.set(receiver, {
      keptBytes: receiver.backlogBytes - lostBytes,
      publishers: new Set(),
    })
  }
  return trimmedTopics
}

export function averageBytes(messages: Messages): number {
  return Math.ceil((messages.length ?? messages.data.length) / Math.max(1, messages.count))
}

/** Delivers one message, unless an earlier message of the same batch has ended the subscription. */
function deliverTo({ receiver, from, headers, messageBytes }: Entry, value: unknown): void {
  receiver.subscription?.deliver(value, from, headers, messageBytes)
}

function finish(entry: Entry): void {
  const { done } = entry
  entry.done = undefined
  done?.()
}

/**
 * Prepares an entry for the queue. Its data must be copied, because it is a view into the socket's
 * read buffer.
 */
function keep(entry: Entry, now: number): void {
  entry.since = now
  entry.bytes = ENTRY_BYTES
  if (typeof entry.content === 'string') return
  const { form, count, data } = entry.content
  entry.bytes += data.length + (entry.headers?.length ?? 0)
  // Decoding a byte array just copies it, and we need a copy anyway, so decode it now. Other values
  // stay encoded, which takes less memory.
  if (form === BYTES) entry.values ??= decodeValues(entry.content)
  if (entry.values !== undefined) entry.bytes += count * BUFFER_BYTES
  entry.content = entry.values === undefined ? { form, count, data: Buffer.from(data) } : 'missed'
}

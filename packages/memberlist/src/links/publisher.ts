import { SegmentedMap } from '../segmented-map.ts'
import type { Chores } from './chores.ts'
import { decodeFrame, encodeFrame, type OutgoingRun, type Wish } from './frame.ts'
import type { LinkLimits } from './limits.ts'
import type { Link } from './link.ts'
import { Log } from './log.ts'
import { type Listener, type LogEntry, Topic, type Unbatch } from './topic.ts'

/** Messages of one topic, to be numbered. */
export interface Publication extends Omit<OutgoingRun, 'topicId' | 'first'> {
  /** Given if peers of version 1 cannot read the form. */
  readonly unbatch?: Unbatch | undefined
  readonly headers?: string | undefined
}

/** What one peer listens to. */
interface Audience {
  readonly byTicket: SegmentedMap<number, Listener>
  readonly overrun: Set<Listener>
}

/** How many topics are checked for being idle: for each new topic, and at each `trim`. */
const SWEEP_PER_TOPIC = 2
const SWEEP_PER_TRIM = 5_000

/**
 * The sending side of topics. Every listener gets all messages of a topic in their order, or is told
 * that it missed some: a `position` says which number comes next, and whoever counted on from
 * another one knows.
 *
 *   publish   number it, append it to the log, and pump
 *   pump      send a peer what the log has from its place on, while its socket takes it
 *   wish      somebody listens: say where it begins, and move its place back to what it needs
 */
export class Publisher {
  readonly log: Log
  private readonly limits: LinkLimits
  private readonly topics = new SegmentedMap<string, Topic>()
  private sweep: Iterator<Topic, undefined> | undefined
  private readonly audiences = new WeakMap<Link, Audience>()
  private readonly chores: Chores
  private lastTopicId = 0
  /** Messages published in this life. */
  private published = 0
  /** The latest message of any topic that was forgotten. */
  private forgottenAt: number | undefined

  constructor(limits: LinkLimits, chores: Chores) {
    this.chores = chores
    this.limits = limits
    this.log = new Log(limits)
  }

  get hasPublished(): boolean {
    return this.published > 0
  }

  publish(now: number, name: string, { count, form, data, unbatch }: Publication): LogEntry {
    const topic = this.topic(name)
    const first = topic.number + 1
    const frame = encodeFrame({ type: 'messages', topicId: topic.id, first, count, form, data })
    this.published += count
    return this.log.append(now, topic, topic.number + count, frame, unbatch)
  }

  listen(now: number, link: Link, { topic: name, ticket, have, elapsedMs }: Wish): void {
    const topic = this.topic(name)
    // What was published while the wish was on its way counts, too.
    const since = now - elapsedMs - link.roundTripMs
    const beginning = topic.begin(
      have === undefined ? (entry) => entry.publishedAt >= since : (entry) => entry.last > have,
    )
    const { publishedAt, place } = beginning
    // A peer that gets its messages one by one may have stopped in the middle of a run.
    const after = Math.max(beginning.after, Math.min(have ?? 0, topic.number))
    const { byTicket, overrun } = this.audienceOf(link)
    const former = topic.listeners.get(link)
    if (former !== undefined) this.unlisten(link, former.ticket)
    const listener: Listener = {
      topic,
      link,
      overrun,
      ticket,
      after,
      missed: after === have ? 0 : after,
      isPlaced: false,
    }
    topic.listeners.set(link, listener)
    byTicket.set(ticket, listener)
    if (topic.hasPublished) tellPosition(now, link, listener, publishedAt)
    link.place = Math.min(link.place, place)
  }

  unlisten(link: Link, ticket: number): void {
    const { byTicket, overrun } = this.audienceOf(link)
    const listener = byTicket.get(ticket)
    if (listener === undefined) return
    byTicket.delete(ticket)
    overrun.delete(listener)
    listener.topic.listeners.delete(link)
  }

  /**
   * Sends what the peer needs, as far as its socket takes it.
   * @param besideBytes so much of what waits there does not count
   */
  pump(now: number, link: Link, besideBytes: number): void {
    const { log } = this
    const { pipe } = link.connection
    const waitingBytes = this.limits.waitingBytes + besideBytes
    while (link.place < log.end && !link.lanes.isBehind && pipe.waitingBytes < waitingBytes) {
      if (link.place < log.start) {
        if (!this.tellLost(now, link, waitingBytes)) return
        link.place = log.start
      }
      const entry = log.at(link.place++)
      const listener = entry?.topic.listeners.get(link)
      if (entry === undefined || listener === undefined || entry.last <= listener.after) continue
      if (!listener.isPlaced) tellPosition(now, link, listener, undefined)
      if (entry.unbatch === undefined || link.version >= 2) link.sendInOrder(now, entry.frame)
      else sendOneByOne(now, listener, entry.frame, entry.unbatch)
      listener.after = entry.last
    }
  }

  closed(now: number, link: Link): void {
    const listeners = this.audienceOf(link).byTicket.values()
    this.chores.each(now, listeners, ({ topic }) => topic.listeners.delete(link))
    this.audiences.delete(link)
  }

  /** Drops old messages, and topics that nobody needs. */
  trim(now: number): void {
    this.log.trim(now)
    this.forgetIdle(Math.min(SWEEP_PER_TRIM, this.topics.size))
  }

  /** How many topics the peer listens to. */
  wishesOf(link: Link): number {
    return this.audienceOf(link).byTicket.size
  }

  private audienceOf(link: Link): Audience {
    const known = this.audiences.get(link)
    if (known !== undefined) return known
    const audience: Audience = { byTicket: new SegmentedMap(), overrun: new Set() }
    this.audiences.set(link, audience)
    return audience
  }

  /**
   * The log has moved on beyond what the peer took: it is told so for each topic that lost something.
   * Returns false if the socket was full before the last one.
   */
  private tellLost(now: number, link: Link, waitingBytes: number): boolean {
    const { overrun } = this.audienceOf(link)
    for (const listener of overrun) {
      if (link.connection.pipe.waitingBytes >= waitingBytes) return false
      overrun.delete(listener)
      const { gone, goneAt } = listener.topic
      listener.after = gone
      listener.missed = gone
      tellPosition(now, link, listener, goneAt)
    }
    return true
  }

  private topic(name: string): Topic {
    const known = this.topics.get(name)
    if (known !== undefined) return known
    this.forgetIdle(SWEEP_PER_TOPIC)
    const topic = new Topic(name, ++this.lastTopicId, this.published, this.forgottenAt)
    this.topics.add(name, topic)
    return topic
  }

  /** Checks the next few topics in turn, so that no call pays for all of them. */
  private forgetIdle(count: number): void {
    for (let left = count; left > 0 && this.topics.size >= this.limits.topics; left--) {
      this.sweep ??= this.topics.values()
      const topic = this.sweep.next().value
      if (topic === undefined) this.sweep = undefined
      if (topic?.isIdle !== true) continue
      this.topics.delete(topic.name)
      if (topic.goneAt === undefined) continue
      this.forgottenAt = Math.max(this.forgottenAt ?? topic.goneAt, topic.goneAt)
    }
  }
}

function sendOneByOne(now: number, listener: Listener, frame: Uint8Array, unbatch: Unbatch): void {
  const run = decodeFrame(frame.subarray(4))
  if (typeof run !== 'object' || run.type !== 'messages') return
  for (const [index, { form, data }] of unbatch(run).entries()) {
    const first = run.first + index
    if (first <= listener.after) continue
    listener.link.sendInOrder(now, encodeFrame({ ...run, first, count: 1, form, data }))
  }
}

function tellPosition(
  now: number,
  link: Link,
  listener: Listener,
  publishedAt: number | undefined,
): void {
  listener.isPlaced = true
  const position = encodeFrame({
    type: 'position',
    topicId: listener.topic.id,
    ticket: listener.ticket,
    number: listener.after,
    ageMs: publishedAt === undefined ? undefined : Math.max(0, Math.floor(now - publishedAt)),
  })
  link.sendInOrder(now, position)
}

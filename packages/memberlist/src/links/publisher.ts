import { encodeFrame, type Run, type Wish } from './frame.ts'
import type { LinkLimits } from './limits.ts'
import type { Link } from './link.ts'
import { Log } from './log.ts'
import { type Listener, type LogEntry, Topic } from './topic.ts'

/** Messages of one topic, to be numbered. */
export type Publication = Omit<Run, 'topicId' | 'first'>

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
  private readonly topics = new Map<string, Topic>()
  /** What each peer listens to, by ticket. */
  private readonly listeners = new WeakMap<Link, Map<number, Listener>>()
  private lastTopicId = 0
  /** Messages published in this life. */
  private published = 0
  /** The latest message of any topic that was forgotten. */
  private forgottenAt: number | undefined

  constructor(limits: LinkLimits) {
    this.limits = limits
    this.log = new Log(limits)
  }

  get hasPublished(): boolean {
    return this.published > 0
  }

  publish(now: number, name: string, { count, form, data }: Publication): LogEntry {
    const topic = this.topic(name)
    const first = topic.number + 1
    const frame = encodeFrame({ type: 'messages', topicId: topic.id, first, count, form, data })
    this.published += count
    return this.log.append(now, topic, topic.number + count, frame)
  }

  listen(now: number, link: Link, { topic: name, ticket, have, elapsedMs }: Wish): void {
    const topic = this.topic(name)
    // What was published while the wish was on its way counts, too.
    const since = now - elapsedMs - link.roundTripMs
    const { after, publishedAt, place } = topic.begin(
      have === undefined ? (entry) => entry.publishedAt >= since : (entry) => entry.last > have,
    )
    const listeners = this.listenersOf(link)
    const former = topic.listeners.get(link)
    if (former !== undefined) listeners.delete(former.ticket)
    const listener: Listener = {
      topic,
      ticket,
      after,
      missed: after === have ? 0 : after,
      isPlaced: false,
    }
    topic.listeners.set(link, listener)
    listeners.set(ticket, listener)
    if (topic.hasPublished) tellPosition(now, link, listener, publishedAt)
    link.place = Math.min(link.place, place)
  }

  unlisten(link: Link, ticket: number): void {
    const listeners = this.listenersOf(link)
    const listener = listeners.get(ticket)
    if (listener === undefined) return
    listeners.delete(ticket)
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
        this.tellLost(now, link)
        link.place = log.start
      }
      const entry = log.at(link.place++)
      const listener = entry?.topic.listeners.get(link)
      if (entry === undefined || listener === undefined || entry.last <= listener.after) continue
      if (!listener.isPlaced) tellPosition(now, link, listener, undefined)
      listener.after = entry.last
      link.sendInOrder(now, entry.frame)
    }
  }

  closed(link: Link): void {
    for (const { topic } of this.listenersOf(link).values()) topic.listeners.delete(link)
    this.listeners.delete(link)
  }

  /** How many topics the peer listens to. */
  wishesOf(link: Link): number {
    return this.listenersOf(link).size
  }

  private listenersOf(link: Link): Map<number, Listener> {
    const known = this.listeners.get(link)
    if (known !== undefined) return known
    const listeners = new Map<number, Listener>()
    this.listeners.set(link, listeners)
    return listeners
  }

  /** The log has moved on beyond what the peer took: it is told so for each topic that lost something. */
  private tellLost(now: number, link: Link): void {
    for (const listener of this.listenersOf(link).values()) {
      const { gone, goneAt } = listener.topic
      if (gone <= listener.after) continue
      listener.after = gone
      listener.missed = gone
      tellPosition(now, link, listener, goneAt)
    }
  }

  private topic(name: string): Topic {
    const known = this.topics.get(name)
    if (known !== undefined) return known
    if (this.topics.size >= this.limits.topics) this.forgetIdle()
    const topic = new Topic(name, ++this.lastTopicId, this.published, this.forgottenAt)
    this.topics.set(name, topic)
    return topic
  }

  /** Makes room for a good many, so that it is not done for each new topic. */
  private forgetIdle(): void {
    const enough = this.limits.topics - (this.limits.topics >> 3)
    for (const [name, topic] of this.topics) {
      if (this.topics.size <= enough) return
      if (!topic.isIdle) continue
      this.topics.delete(name)
      if (topic.goneAt === undefined) continue
      this.forgottenAt = Math.max(this.forgottenAt ?? topic.goneAt, topic.goneAt)
    }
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

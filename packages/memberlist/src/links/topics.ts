import type { Alarm } from './alarm.ts'
import { checkName, checkSize } from './checks.ts'
import { Chores } from './chores.ts'
import type { Connector } from './connector.ts'
import type { FrameOf, Wish } from './frame.ts'
import type { LinkLimits } from './limits.ts'
import type { Link, Peer } from './link.ts'
import { type Publication, Publisher } from './publisher.ts'
import { Receipts } from './receipts.ts'
import { Subscriber, type SubscriberEffects } from './subscriber.ts'

type TopicFrame = FrameOf<'listens' | 'listen' | 'unlisten' | 'position' | 'messages' | 'backlog'>

/** Connects the publishing and the subscribing side of topics to the links of a member. */
export class Topics {
  readonly publisher: Publisher
  readonly subscriber: Subscriber
  readonly chores: Chores
  private readonly receipts: Receipts
  private readonly connector: Connector
  private readonly alarm: Alarm
  private readonly limits: LinkLimits

  constructor(connector: Connector, alarm: Alarm, limits: LinkLimits, effects: SubscriberEffects) {
    this.connector = connector
    this.alarm = alarm
    this.limits = limits
    this.chores = new Chores((now) => alarm.ringAfter(now, 0))
    this.publisher = new Publisher(limits, this.chores)
    this.subscriber = new Subscriber(effects, limits, this.chores)
    this.receipts = new Receipts(connector.peers, limits)
  }

  /** Appends to the log. Nothing is sent before `flush`. */
  append(
    now: number,
    topic: string,
    publication: Publication,
    settled: (receivers: number) => void,
  ): void {
    checkName('The name of a topic', topic)
    checkSize('A publication', publication.data, this.limits.questionBytes)
    if (publication.count < 1) settled(0)
    else this.receipts.add(this.publisher.publish(now, topic, publication), settled)
  }

  flush(now: number): void {
    for (const peer of this.connector.peers.values()) {
      if (peer.link === undefined) this.connector.dialIfNeeded(now, peer)
      else this.pump(now, peer.link)
    }
    this.settle(now)
  }

  /** Returns false if the frame breaks the protocol. */
  heard(now: number, link: Link, frame: TopicFrame): boolean {
    switch (frame.type) {
      case 'messages':
        return this.subscriber.received(link, frame)
      case 'listens':
        link.heardListens(now, frame.hasMore)
        return this.listen(now, link, frame.wishes)
      case 'listen':
        return this.listen(now, link, [frame.wish])
      case 'unlisten':
        this.publisher.unlisten(link, frame.ticket)
        return true
      case 'position':
        this.subscriber.positioned(now, link, frame)
        return true
      case 'backlog':
        link.hasBacklog = frame.hasBacklog
        this.settle(now)
        return true
    }
  }

  opened(now: number, link: Link): void {
    link.place = this.publisher.log.end
    this.subscriber.opened(now, link)
  }

  closed(now: number, link: Link): void {
    this.publisher.closed(now, link)
    this.subscriber.closed(link)
  }

  pump(now: number, link: Link, besideBytes = 0): void {
    this.publisher.pump(now, link, besideBytes)
    if (!this.connector.isLeaving || link.saidBye) return
    // Before it has said what it listens to, nobody knows what it needs.
    const hasAll = link.hasListened && link.hasAll && link.place === this.publisher.log.end
    if (!hasAll) return
    link.saidBye = true
    link.send(now, { type: 'bye', reason: 'leaving' })
  }

  settle(now: number): void {
    const againMs = this.receipts.settle(now)
    if (againMs !== undefined) this.alarm.watchAfter(now, againMs)
  }

  /** Tells a gap, once, when a publisher has been silent for too long. */
  watch(now: number, peer: Peer): void {
    const { publisher } = peer
    if (publisher === undefined || publisher.isSilent || !peer.isPresent) return
    if (now - peer.lastHeardAt < this.limits.silenceMs) return
    publisher.isSilent = true
    this.subscriber.lost(now, peer, 'silent')
  }

  private listen(now: number, link: Link, wishes: readonly Wish[]): boolean {
    for (const wish of wishes) this.publisher.listen(now, link, wish)
    this.pump(now, link)
    this.settle(now)
    return this.publisher.wishesOf(link) <= this.limits.wishes
  }
}

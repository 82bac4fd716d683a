import type { Alarm } from '../alarm.ts'
import type { LinkBudgets } from '../budget.ts'
import { checkPublication } from '../checks.ts'
import type { Connector } from '../connector.ts'
import type { FrameOf } from '../frame.ts'
import type { LinkLimits } from '../limits.ts'
import type { Link, Peer } from '../link.ts'
import { Confirmations } from './confirmations.ts'
import { Publisher } from './publisher.ts'
import { Receipts } from './receipts.ts'
import { SlicedLoops } from './sliced-loops.ts'
import { Subscriber, type SubscriberEffects } from './subscriber.ts'
import type { Publication } from './topic.ts'

type TopicFrame = FrameOf<
  'subscriptions' | 'subscribe' | 'unsubscribe' | 'position' | 'runs' | 'backlog'
>

/** The approximate size of the header that each batch of messages has in a frame. */
const RUN_HEAD_BYTES = 12
const REPLAY_DELAY_MS = 1

/** Connects the publishing and the subscribing side of topics to the links of a member. */
export class LinkTopics {
  readonly publisher: Publisher
  readonly subscriber: Subscriber
  readonly confirmations: Confirmations
  readonly loops: SlicedLoops
  private readonly receipts: Receipts
  private readonly connector: Connector
  private readonly alarm: Alarm
  private readonly limits: LinkLimits

  constructor(
    connector: Connector,
    alarm: Alarm,
    limits: LinkLimits,
    budgets: LinkBudgets,
    effects: SubscriberEffects,
  ) {
    this.connector = connector
    this.alarm = alarm
    this.limits = limits
    this.loops = new SlicedLoops((now) => alarm.fireAfter(now, 0))
    this.publisher = new Publisher(connector.peers, limits, budgets, this.loops)
    this.subscriber = new Subscriber(effects, limits, this.loops)
    this.confirmations = new Confirmations(this.subscriber, alarm, limits)
    budgets.subscriptions.track(() => this.publisher.bytes + this.subscriber.bytes)
    this.receipts = new Receipts(connector.peers, limits)
  }

  /**
   * Appends the publications to the log, in as few entries as their size allows, and sends them.
   * @throws MemberlistError ERR_TOO_LARGE; nothing is published then
   */
  publish(now: number, publications: readonly Publication[]): void {
    for (const publication of publications) checkPublication(publication, this.limits)
    let entry: Publication[] = []
    let entryBytes = 0
    for (const publication of publications) {
      const bytes = RUN_HEAD_BYTES + (publication.headers?.length ?? 0) + publication.data.length
      if (entryBytes + bytes > 2 * this.limits.runBytes) {
        this.append(now, entry)
        entry = []
        entryBytes = 0
      }
      if (publication.count < 1) publication.settle(0)
      else entry.push(publication)
      entryBytes += bytes
    }
    this.append(now, entry)
    for (const peer of this.connector.peers.values()) {
      if (peer.link === undefined) this.connector.dialIfNeeded(now, peer)
      else this.pump(now, peer.link)
    }
    this.settle(now)
  }

  /**
   * Reports to a publisher whether our application is behind with its messages, so it can slow
   * down.
   */
  setBacklog(now: number, name: string, hasBacklog: boolean): void {
    const link = this.connector.peers.get(name)?.link
    if (link === undefined || link.sentBacklog === hasBacklog) return
    link.sentBacklog = hasBacklog
    link.send(now, { type: 'backlog', hasBacklog })
  }

  /** Handles a frame about topics. Returns false if the frame violates the protocol. */
  received(now: number, link: Link, frame: TopicFrame): boolean {
    switch (frame.type) {
      case 'runs':
        return this.subscriber.received(link, frame.runs)
      case 'subscriptions':
        link.receivedSubscriptions(now, frame.hasMore)
        for (const each of frame.announcements) this.publisher.subscribe(now, link, each)
        this.pump(now, link)
        this.settle(now)
        return this.isWithinLimit(link)
      case 'subscribe':
        this.publisher.subscribe(now, link, frame.announcement)
        // Subscriptions often arrive in a burst. Wait a moment before replaying older messages, so
        // that the messages for all these subscriptions are sent in the order of publishing.
        if (link.cursor < this.publisher.log.end) this.alarm.watchAfter(now, REPLAY_DELAY_MS)
        return this.isWithinLimit(link)
      case 'unsubscribe':
        this.publisher.unsubscribe(link, frame.subscriptionId)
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
    link.cursor = this.publisher.log.end
    this.subscriber.opened(now, link)
  }

  closed(now: number, link: Link): void {
    this.publisher.closed(now, link)
    this.subscriber.closed(link)
    this.confirmations.settle(now)
  }

  /**
   * Sends the peer its pending messages. If this member is leaving, a `bye` frame follows the last
   * message.
   */
  pump(now: number, link: Link, besideBytes = 0): void {
    this.publisher.pump(now, link, besideBytes)
    const blockedInMs = link.window.blockedInMs(now, link.lanes.hasMessages)
    if (blockedInMs > 0) this.alarm.watchAfter(now, blockedInMs)
    if (!this.connector.isLeaving || link.sentBye) return
    // We know which messages a peer needs only after it has sent its subscriptions.
    const isDone =
      link.hasSubscribed && link.hasSentAllParts && link.cursor === this.publisher.log.end
    if (!isDone) return
    link.sentBye = true
    const { isExiting } = this.connector
    const { lastRequestId } = link
    link.send(now, {
      type: 'bye',
      reason: 'leaving',
      lastRequestId,
      ...(isExiting && { isExiting }),
    })
  }

  settle(now: number): void {
    const againMs = this.receipts.settle(now)
    if (againMs !== undefined) this.alarm.watchAfter(now, againMs)
  }

  /**
   * Reports a gap (possibly missed messages), once, when a publisher has been silent for too long.
   */
  watch(now: number, peer: Peer): void {
    const { publisher } = peer
    if (publisher === undefined || publisher.isSilent || !peer.isPresent || peer.link?.isIdle)
      return
    if (now - peer.lastReceivedAt < this.limits.silenceMs) return
    if (peer.link !== undefined && peer.link.wokeAt + this.limits.silenceMs > now) return
    publisher.isSilent = true
    this.subscriber.lost(now, peer, 'silent')
  }

  private append(now: number, publications: readonly Publication[]): void {
    if (publications.length === 0) return
    this.receipts.add(this.publisher.publish(now, publications), publications)
  }

  private isWithinLimit(link: Link): boolean {
    return this.publisher.subscriptionCount(link) <= this.limits.subscriptions
  }
}

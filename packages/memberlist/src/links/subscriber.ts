import type { FrameOf, Run, Wish } from './frame.ts'
import type { Link, Peer } from './link.ts'

/** Why a subscriber may have missed messages of a publisher. */
export type GapReason =
  /** They are no longer in the publisher's log, or were published before we met. */
  | 'missed'
  /** It failed; what it published last may not have come. */
  | 'failed'
  /** Another process has taken its name, without a goodbye from the one before. */
  | 'restarted'
  /** Nothing came from it for a while. */
  | 'silent'

export interface SubscriberEffects {
  deliver(topic: string, from: string, run: Run): void
  gap(topic: string, from: string, reason: GapReason): void
}

/** A publisher's clock may run this much faster than ours. */
const FASTEST_CLOCK = 1.03

/** What this process wants to hear; one for each topic, however many listeners it has. */
class Subscription {
  readonly topic: string
  readonly ticket: number
  private readonly since: number
  /** How far each publisher is. */
  readonly heard = new Map<Peer, Heard>()

  constructor(topic: string, ticket: number, since: number) {
    this.topic = topic
    this.ticket = ticket
    this.since = since
  }

  /** The most that a publisher's clock has counted since we subscribed. */
  elapsedMs(now: number): number {
    return (now - this.since) * FASTEST_CLOCK
  }

  /** What a publisher is told of it. */
  wish(now: number, { life, peer }: Link): Wish {
    const heard = this.heard.get(peer)
    const have = heard?.life === life ? heard.number : undefined
    return {
      topic: this.topic,
      ticket: this.ticket,
      have,
      elapsedMs: Math.ceil(this.elapsedMs(now)),
    }
  }
}

/** How far we are with one topic of one life of a publisher. */
interface Heard {
  readonly subscription: Subscription
  readonly life: string
  readonly topicId: number
  number: number
}

/**
 * The receiving side of topics: it counts. Where the publisher's count is another one, where the
 * publisher is lost, and where it is silent for too long, a gap is told.
 */
export class Subscriber {
  private readonly effects: SubscriberEffects
  private readonly byTopic = new Map<string, Subscription>()
  private readonly byTicket = new Map<number, Subscription>()
  /** What each peer sends us, by its number for the topic. */
  private readonly heard = new WeakMap<Link, Map<number, Heard>>()
  private lastTicket = 0

  constructor(effects: SubscriberEffects) {
    this.effects = effects
  }

  /** What to tell the peers of it. Once for a topic, until it is unsubscribed. */
  subscribe(now: number, topic: string): (link: Link) => Wish {
    const subscription = new Subscription(topic, ++this.lastTicket, now)
    this.byTopic.set(topic, subscription)
    this.byTicket.set(subscription.ticket, subscription)
    return (link) => subscription.wish(now, link)
  }

  /** Returns its ticket; undefined: there is no subscription. */
  unsubscribe(topic: string): number | undefined {
    const subscription = this.byTopic.get(topic)
    if (subscription === undefined) return undefined
    this.byTopic.delete(topic)
    this.byTicket.delete(subscription.ticket)
    for (const [peer, heard] of subscription.heard) this.release(peer, heard)
    return subscription.ticket
  }

  wishes(now: number, link: Link): Wish[] {
    return Array.from(this.byTopic.values(), (subscription) => subscription.wish(now, link))
  }

  /** The publisher says with which number it goes on. */
  positioned(
    now: number,
    link: Link,
    { topicId, ticket, number, ageMs }: FrameOf<'position'>,
  ): void {
    const subscription = this.byTicket.get(ticket)
    // Of a subscription that is over: the answer to an old wish.
    if (subscription === undefined) return
    const { peer, life } = link
    const former = subscription.heard.get(peer)
    const isMissing =
      former?.life === life
        ? former.number !== number
        : ageMs !== undefined && ageMs <= subscription.elapsedMs(now)
    peer.publisher ??= { life, isSilent: false }
    const heard = { subscription, life, topicId, number }
    const fromLink = this.heard.get(link) ?? new Map<number, Heard>()
    this.heard.set(link, fromLink)
    if (former !== undefined) this.release(peer, former)
    subscription.heard.set(peer, heard)
    fromLink.set(topicId, heard)
    if (isMissing) this.effects.gap(subscription.topic, peer.name, 'missed')
  }

  /** False: the peer does not count as it should. */
  received(link: Link, run: Run): boolean {
    const heard = this.heard.get(link)?.get(run.topicId)
    // What was on its way when we unsubscribed.
    if (heard === undefined || !this.byTicket.has(heard.subscription.ticket)) return true
    if (run.first !== heard.number + 1 || run.count === 0) return false
    heard.number += run.count
    this.effects.deliver(heard.subscription.topic, link.peer.name, run)
    return true
  }

  /** Of all topics that we heard from it something may be missing. */
  lost(peer: Peer, reason: GapReason): void {
    if (peer.publisher === undefined) return
    const { life } = peer.publisher
    for (const { topic, heard } of this.byTopic.values()) {
      if (heard.get(peer)?.life === life) this.effects.gap(topic, peer.name, reason)
    }
  }

  /** Where it is with our topics no longer matters: it is another process now, or gone for good. */
  forget(peer: Peer): void {
    peer.publisher = undefined
    for (const { heard } of this.byTopic.values()) heard.delete(peer)
  }

  /** The peer's link may live for much longer than the subscription. */
  private release({ link }: Peer, heard: Heard): void {
    const fromLink = link && this.heard.get(link)
    if (fromLink?.get(heard.topicId) === heard) fromLink.delete(heard.topicId)
  }
}

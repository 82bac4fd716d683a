import { MemberlistError } from '../errors.ts'
import { SegmentedMap } from '../segmented-map.ts'
import { Announcer } from './announcer.ts'
import { checkName } from './checks.ts'
import type { Chores } from './chores.ts'
import type { FrameOf, Run, Wish } from './frame.ts'
import type { LinkLimits } from './limits.ts'
import type { Link, Peer } from './link.ts'
import { type Subscription, Subscriptions } from './subscriptions.ts'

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
  /** That peer runs an earlier release, which takes fewer subscriptions than we have. */
  outgrown?(peer: string): void
}

/** A publisher's clock may run this much faster than ours. */
const FASTEST_CLOCK = 1.03

/** How far we are with one topic of one life of a publisher. */
interface Heard {
  readonly subscription: Subscription
  readonly topicId: number
  number: number
}

/**
 * The receiving side of topics: it counts. Where the publisher's count is another one, where the
 * publisher is lost, and where it is silent for too long, a gap is told.
 */
export class Subscriber {
  private readonly effects: SubscriberEffects
  private readonly limits: LinkLimits
  private readonly chores: Chores
  private readonly subscriptions = new Subscriptions()
  /** How far we are with the life in `peer.publisher`. It outlasts the links. */
  private readonly progress = new Map<Peer, SegmentedMap<Subscription, Heard>>()
  /** For each open link: what the peer sends us, by its number for the topic. */
  private readonly incoming = new Map<Link, SegmentedMap<number, Heard>>()
  /** Of each open link. That of an outgrown peer stays, for the gaps when the peer fails. */
  private readonly announcers = new WeakMap<Peer, Announcer>()
  /** Peers that could not be told of all subscriptions. */
  private readonly outgrown = new WeakSet<Peer>()

  constructor(effects: SubscriberEffects, limits: LinkLimits, chores: Chores) {
    this.effects = effects
    this.limits = limits
    this.chores = chores
  }

  /** @throws MemberlistError ERR_TOO_LARGE */
  subscribe(now: number, topic: string): void {
    if (this.subscriptions.has(topic)) return
    checkName('The name of a topic', topic)
    if (this.subscriptions.size >= this.limits.wishes) {
      const text = `A process may subscribe to ${this.limits.wishes} topics. End others first.`
      throw new MemberlistError('ERR_TOO_LARGE', text)
    }
    this.subscriptions.add(now, topic)
    for (const link of this.incoming.keys()) this.announce(now, link)
  }

  unsubscribe(now: number, topic: string): void {
    const subscription = this.subscriptions.remove(topic)
    if (subscription === undefined) return
    for (const [peer, progress] of this.progress) {
      this.release(peer, progress.get(subscription))
      progress.delete(subscription)
    }
    for (const { peer } of this.incoming.keys()) {
      this.announcers.get(peer)?.withdraw(now, subscription)
    }
  }

  opened(now: number, link: Link): void {
    const { peer } = link
    const announcer = new Announcer(link, this.subscriptions, this.limits, {
      wish: (then, subscription) => this.wish(then, link, subscription),
      full: () => {
        this.outgrown.add(peer)
        this.effects.outgrown?.(peer.name)
      },
    })
    this.incoming.set(link, new SegmentedMap())
    this.announcers.set(peer, announcer)
    announcer.advance(now)
  }

  announce(now: number, { peer }: Link): void {
    this.announcers.get(peer)?.advance(now)
  }

  closed(link: Link): void {
    this.incoming.delete(link)
    if (!this.outgrown.has(link.peer)) this.announcers.delete(link.peer)
  }

  /** The publisher says with which number it goes on. */
  positioned(
    now: number,
    link: Link,
    { topicId, ticket, number, ageMs }: FrameOf<'position'>,
  ): void {
    const subscription = this.subscriptions.withTicket(ticket)
    // Of a subscription that is over: the answer to an old wish.
    if (subscription === undefined) return
    const { peer, life } = link
    const progress = this.progress.get(peer) ?? new SegmentedMap<Subscription, Heard>()
    const former = progress.get(subscription)
    const isMissing =
      former === undefined
        ? ageMs !== undefined && ageMs <= elapsedMs(now, subscription)
        : former.number !== number
    peer.publisher ??= { life, isSilent: false }
    const heard = { subscription, topicId, number }
    this.release(peer, former)
    progress.set(subscription, heard)
    this.progress.set(peer, progress)
    this.incoming.get(link)?.set(topicId, heard)
    if (isMissing) this.effects.gap(subscription.topic, peer.name, 'missed')
  }

  /** False: the peer does not count as it should. */
  received(link: Link, run: Run): boolean {
    const heard = this.incoming.get(link)?.get(run.topicId)
    // What was on its way when we unsubscribed.
    if (heard?.subscription.isActive !== true) return true
    if (run.first !== heard.number + 1 || run.count === 0) return false
    heard.number += run.count
    this.effects.deliver(heard.subscription.topic, link.peer.name, run)
    return true
  }

  /** Of all topics that we heard from it something may be missing. */
  lost(now: number, peer: Peer, reason: GapReason): void {
    this.tellGaps(now, peer, this.progress.get(peer)?.keys(), reason)
    if (peer.link === undefined) this.tellUntold(now, peer)
  }

  /** It has sent everything, but only on the topics that it knew we listen to. */
  saidBye(now: number, peer: Peer): void {
    this.tellUntold(now, peer)
    this.forget(peer)
  }

  /** Where it is with our topics no longer matters: it is another process now, or gone for good. */
  forget(peer: Peer): void {
    peer.publisher = undefined
    this.progress.delete(peer)
  }

  private tellUntold(now: number, peer: Peer): void {
    const untold = this.announcers.get(peer)?.untold
    this.announcers.delete(peer)
    this.outgrown.delete(peer)
    this.tellGaps(now, peer, untold?.values(), 'missed')
  }

  private tellGaps(
    now: number,
    peer: Peer,
    subscriptions: Iterator<Subscription> | undefined,
    reason: GapReason,
  ): void {
    if (subscriptions === undefined) return
    this.chores.each(now, subscriptions, ({ topic, isActive }) => {
      if (isActive) this.effects.gap(topic, peer.name, reason)
    })
  }

  private wish(now: number, { peer, life }: Link, subscription: Subscription): Wish {
    const { topic, ticket } = subscription
    const progress = peer.publisher?.life === life ? this.progress.get(peer) : undefined
    const have = progress?.get(subscription)?.number
    return { topic, ticket, have, elapsedMs: Math.ceil(elapsedMs(now, subscription)) }
  }

  /** The peer's link may live for much longer than the subscription. */
  private release({ link }: Peer, heard: Heard | undefined): void {
    const fromLink = link && this.incoming.get(link)
    if (heard !== undefined && fromLink?.get(heard.topicId) === heard)
      fromLink.delete(heard.topicId)
  }
}

/** The most that a publisher's clock has counted since we subscribed. */
function elapsedMs(now: number, { since }: Subscription): number {
  return (now - since) * FASTEST_CLOCK
}

import { MemberlistError } from '../../errors.ts'
import { SegmentedMap } from '../../segmented-map.ts'
import { PROGRESS_BYTES } from '../budget.ts'
import { checkName } from '../checks.ts'
import type { Announcement, FrameOf } from '../frame.ts'
import type { LinkLimits } from '../limits.ts'
import type { Link, Peer } from '../link.ts'
import { Announcer } from './announcer.ts'
import type { Run } from './codec.ts'
import type { SlicedLoops } from './sliced-loops.ts'
import { type Subscription, Subscriptions } from './subscriptions.ts'

/** Why a subscriber may have missed messages of a publisher. */
export type GapReason =
  /**
   * The publisher has dropped the messages from its log, skipped them to keep the order across
   * topics, or published them before we had a link to it. This reason also applies if a publisher
   * departs before it has learned of our subscription.
   */
  | 'missed'
  /** The publisher failed, or left without a goodbye. Its last messages may not have arrived. */
  | 'failed'
  /** Another process has taken the publisher's name, and the previous one never said goodbye. */
  | 'restarted'
  /** Nothing has arrived from the publisher for `silenceMs`. */
  | 'silent'

export interface SubscriberEffects {
  deliver(topic: string, from: string, run: Run): void
  gap(topic: string, from: string, reason: GapReason): void
}

/** The factor by which a publisher's clock may run faster than ours. */
const FASTEST_CLOCK = 1.03

/** The number of the last message that we received on one topic from one publishing process. */
interface Progress {
  readonly subscription: Subscription
  readonly topicId: number
  number: number
}

/**
 * The receiving side of topics. It tracks each publisher's message numbers, and reports a gap when
 * messages may be missing. That is the case when a publisher skips numbers, fails, restarts, or is
 * silent for too long.
 */
export class Subscriber {
  private readonly effects: SubscriberEffects
  private readonly limits: LinkLimits
  private readonly loops: SlicedLoops
  readonly subscriptions = new Subscriptions()
  /**
   * The last message number that we received on each topic from each peer's process
   * (`peer.publisher`). These records survive reconnects.
   */
  private readonly progress = new Map<Peer, SegmentedMap<Subscription, Progress>>()
  /**
   * Finds the `Progress` (the last message number received) for an incoming message. The keys are
   * the open link, and then the id that the peer gave the topic.
   */
  private readonly incoming = new Map<Link, SegmentedMap<number, Progress>>()
  /** The `Announcer` that sends our subscriptions on each open link. */
  private readonly announcers = new Map<Link, Announcer>()
  /**
   * The publishing processes whose message numbers we forgot during a long absence, by instance id.
   * The value is the time at which the process reconnected, or undefined until it does. We do not
   * ask it for messages from before that time, because we may already have received them.
   */
  private readonly forgotten = new Map<string, number | undefined>()

  constructor(effects: SubscriberEffects, limits: LinkLimits, loops: SlicedLoops) {
    this.effects = effects
    this.limits = limits
    this.loops = loops
  }

  /** The approximate heap size of our progress records for all peers. */
  get bytes(): number {
    let count = 0
    for (const { size } of this.progress.values()) count += size
    return PROGRESS_BYTES * count
  }

  /** @throws MemberlistError ERR_TOO_LARGE */
  subscribe(now: number, topic: string): void {
    if (this.subscriptions.get(topic) !== undefined) return
    checkName('The name of a topic', topic)
    if (this.subscriptions.size >= this.limits.subscriptions) {
      const text = `A process may subscribe to ${this.limits.subscriptions} topics. Unsubscribe from another topic first.`
      throw new MemberlistError('ERR_TOO_LARGE', text)
    }
    this.subscriptions.add(now, topic)
    for (const announcer of this.announcers.values()) announcer.advance(now)
  }

  /**
   * Asks the peers with an open link to confirm our subscriptions up to `wantedId`, unless they
   * already have. Returns the highest id that all of them have confirmed, at most `wantedId`.
   */
  confirm(now: number, wantedId: number): number {
    let id = wantedId
    for (const announcer of this.announcers.values()) {
      id = Math.min(id, announcer.confirm(now, wantedId))
    }
    return id
  }

  unsubscribe(now: number, topic: string): void {
    const subscription = this.subscriptions.remove(topic)
    if (subscription === undefined) return
    for (const [peer, progress] of this.progress) {
      this.release(peer, progress.get(subscription))
      progress.delete(subscription)
    }
    for (const announcer of this.announcers.values()) announcer.withdraw(now, subscription)
  }

  opened(now: number, link: Link): void {
    const { instanceId } = link
    const { forgotten } = this
    if (forgotten.has(instanceId)) forgotten.set(instanceId, forgotten.get(instanceId) ?? now)
    const announcer = new Announcer(link, this.subscriptions, this.limits, (then, subscription) =>
      this.announcement(then, link, subscription),
    )
    this.incoming.set(link, new SegmentedMap())
    this.announcers.set(link, announcer)
    announcer.advance(now)
  }

  announce(now: number, link: Link): void {
    this.announcers.get(link)?.advance(now)
  }

  closed(link: Link): void {
    this.incoming.delete(link)
    this.announcers.delete(link)
  }

  /**
   * Handles a `position` frame, in which a publisher states the message number after which a topic
   * continues. Reports a gap if that number shows that we have missed messages.
   */
  positioned(
    now: number,
    link: Link,
    { topicId, subscriptionId, number, ageMs }: FrameOf<'position'>,
  ): void {
    const subscription = this.subscriptions.withId(subscriptionId)
    // The position is for a subscription that has since ended.
    if (subscription === undefined) return
    const { peer, instanceId } = link
    const progress = this.progress.get(peer) ?? new SegmentedMap<Subscription, Progress>()
    const former = progress.get(subscription)
    const isMissing =
      former === undefined
        ? !subscription.isAwaited && ageMs !== undefined && ageMs <= elapsedMs(now, subscription)
        : former.number !== number
    peer.publisher ??= { instanceId, isSilent: false }
    const current = { subscription, topicId, number }
    this.release(peer, former)
    progress.set(subscription, current)
    this.progress.set(peer, progress)
    this.incoming.get(link)?.set(topicId, current)
    if (isMissing) this.effects.gap(subscription.topic, peer.name, 'missed')
  }

  /** Delivers received messages. Returns false if their numbers do not follow the previous ones. */
  received(link: Link, runs: readonly Run[]): boolean {
    const byTopicId = this.incoming.get(link)
    for (const run of runs) {
      const progress = byTopicId?.get(run.topicId)
      // These messages were already in flight when we unsubscribed.
      if (progress?.subscription.isActive !== true) continue
      if (run.first !== progress.number + 1 || run.count === 0) return false
      progress.number += run.count
      this.effects.deliver(progress.subscription.topic, link.peer.name, run)
    }
    return true
  }

  /**
   * Reports a gap (possibly missed messages) on each of our subscribed topics that the peer has
   * published on.
   */
  lost(now: number, peer: Peer, reason: GapReason): void {
    this.reportGaps(now, peer, this.progress.get(peer)?.keys(), reason)
  }

  /**
   * Handles a peer's `bye`. The peer has sent all its messages, but only on the topics that we had
   * announced to it. On our other topics, we report that messages may be missing.
   */
  receivedBye(now: number, link: Link): void {
    const unannounced = this.announcers.get(link)?.unannounced
    this.announcers.delete(link)
    this.reportGaps(now, link.peer, unannounced?.values(), 'missed')
    this.forget(link.peer)
  }

  /** Forgets the message numbers of a peer that has restarted or is gone for good. */
  forget(peer: Peer): void {
    peer.publisher = undefined
    this.progress.delete(peer)
  }

  /**
   * Forgets the message numbers of a peer that has been gone for a long time, but may still come
   * back.
   */
  forgetAbsent(peer: Peer): void {
    const { forgotten } = this
    if (peer.publisher !== undefined) forgotten.set(peer.publisher.instanceId, undefined)
    const [oldest] = forgotten.keys()
    if (forgotten.size > this.limits.forgottenPeers) forgotten.delete(oldest)
    this.forget(peer)
  }

  private reportGaps(
    now: number,
    peer: Peer,
    subscriptions: Iterator<Subscription> | undefined,
    reason: GapReason,
  ): void {
    if (subscriptions === undefined) return
    this.loops.each(now, subscriptions, ({ topic, isActive }) => {
      if (isActive) this.effects.gap(topic, peer.name, reason)
    })
  }

  private announcement(
    now: number,
    { peer, instanceId }: Link,
    subscription: Subscription,
  ): Announcement {
    const { topic, id } = subscription
    const progress = peer.publisher?.instanceId === instanceId ? this.progress.get(peer) : undefined
    const have = progress?.get(subscription)?.number
    const since = Math.max(subscription.since, this.forgotten.get(instanceId) ?? -Infinity)
    return { topic, id, have, elapsedMs: Math.ceil(elapsedMs(now, { since })) }
  }

  /**
   * Removes a progress record from the link's index, since the link may far outlive the
   * subscription.
   */
  private release({ link }: Peer, current: Progress | undefined): void {
    const fromLink = link && this.incoming.get(link)
    if (current !== undefined && fromLink?.get(current.topicId) === current)
      fromLink.delete(current.topicId)
  }
}

/**
 * Returns the time since we subscribed, increased slightly in case the publisher's clock runs
 * faster than ours.
 */
function elapsedMs(now: number, { since }: Pick<Subscription, 'since'>): number {
  return (now - since) * FASTEST_CLOCK
}

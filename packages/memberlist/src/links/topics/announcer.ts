import type { Announcement } from '../frame.ts'
import type { LinkLimits } from '../limits.ts'
import type { Link } from '../link.ts'
import type { Subscription, Subscriptions } from './subscriptions.ts'

type Announce = (now: number, subscription: Subscription) => Announcement

/**
 * Announces our subscriptions to one peer, oldest first.
 *
 * A million subscriptions at once would block the event loop and delay the link's requests. So we
 * pause after `subscriptionBatchSize` of them, until the peer confirms that it has read them. We ask
 * for that confirmation with a probe frame.
 *
 * Each announcement includes the subscription's age, so that the publisher can replay the messages
 * published since then.
 */
export class Announcer {
  private readonly link: Link
  private readonly subscriptions: Subscriptions
  private readonly limits: LinkLimits
  private readonly announce: Announce
  /** We have sent the peer all our subscriptions up to this subscription id. */
  private sentId = 0
  /** The value of `sentId` before the latest batch of subscriptions was sent to the peer. */
  private readId = 0
  private sentCount = 0
  private sinceProbe = 0
  private awaitedProbe = 0
  /** The peer has confirmed that it has read our subscriptions up to this subscription id. */
  private confirmedId = 0
  /**
   * The latest probe frame that `confirm` has sent. The peer reads frames in order, so its reply
   * confirms our subscriptions up to `id`.
   */
  private confirming = { probe: 0, id: 0 }
  /**
   * Whether we are in the middle of sending a list of subscriptions, such as the initial list on a
   * new link. The peer then expects the rest of the list.
   */
  private isListing = true

  constructor(link: Link, subscriptions: Subscriptions, limits: LinkLimits, announce: Announce) {
    this.link = link
    this.subscriptions = subscriptions
    this.limits = limits
    this.announce = announce
  }

  /**
   * The subscriptions that the peer may not know yet. These are the ones that we have not sent,
   * plus the last batch that we sent if we are still waiting for the peer to acknowledge it.
   */
  get unannounced(): Subscription[] {
    const id = this.link.probesAnswered < this.awaitedProbe ? this.readId : this.sentId
    return this.subscriptions.after(id, Number.POSITIVE_INFINITY)
  }

  /** Sends as many announcements as flow control allows. */
  advance(now: number): void {
    const { link, limits } = this
    if (link.probesAnswered < this.awaitedProbe) {
      this.beginList()
      return
    }
    const next = this.subscriptions.after(this.sentId, limits.subscriptionBatchSize)
    const announcements = next.map((subscription) => this.announce(now, subscription))
    const isBacklog = next.length > 1 && this.awaitedProbe > 0
    this.readId = this.sentId
    this.sentId = next.at(-1)?.id ?? this.sentId
    this.sentCount += next.length
    const hasMore = this.sentCount < this.subscriptions.size
    if (this.isListing || announcements.length > 1 || hasMore) {
      // The frame is never split into parts, because an `unsubscribe` could then overtake it.
      link.connection.send({ type: 'subscriptions', announcements, hasMore })
    } else
      for (const announcement of announcements) link.send(now, { type: 'subscribe', announcement })
    this.isListing = hasMore
    this.sinceProbe += next.length
    if (isBacklog || this.sinceProbe >= limits.subscriptionBatchSize) {
      this.sinceProbe = 0
      this.awaitedProbe = link.probe(now)
    }
  }

  /**
   * Returns the subscription id up to which the peer has confirmed our subscriptions. If that is
   * below `wantedId`, this sends a probe frame, unless one is pending or nothing new was announced.
   * The peer reads frames in order, so its reply confirms the subscriptions sent before the probe.
   */
  confirm(now: number, wantedId: number): number {
    const { link, confirming } = this
    if (link.probesAnswered < confirming.probe) return this.confirmedId
    this.confirmedId = confirming.id
    if (this.confirmedId >= wantedId) return this.confirmedId
    // Subscriptions that ended before they were announced need no confirmation.
    const id = this.sentCount < this.subscriptions.size ? this.sentId : this.subscriptions.lastId
    if (id > this.confirmedId) this.confirming = { probe: link.probe(now), id }
    return this.confirmedId
  }

  withdraw(now: number, { id }: Subscription): void {
    if (id > this.sentId) return
    this.sentCount--
    this.link.send(now, { type: 'unsubscribe', subscriptionId: id })
    this.advance(now)
  }

  /**
   * Informs the peer that more subscriptions will follow. The peer then holds back its new
   * messages, so that they do not overtake the older messages that it will replay for those
   * subscriptions.
   */
  private beginList(): void {
    if (this.isListing || this.sentCount >= this.subscriptions.size) return
    this.isListing = true
    this.link.connection.send({ type: 'subscriptions', announcements: [], hasMore: true })
  }
}

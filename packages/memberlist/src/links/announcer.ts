import type { Wish } from './frame.ts'
import type { LinkLimits } from './limits.ts'
import type { Link } from './link.ts'
import type { Subscription, Subscriptions } from './subscriptions.ts'

export interface AnnouncerHooks {
  wish(now: number, subscription: Subscription): Wish
  /** The peer takes no more subscriptions. Told once. */
  full(): void
}

/**
 * Tells one peer what we subscribe to, oldest first. After `wishesAtOnce` it waits for the answer to
 * a probe, so that a million subscriptions hold up neither an event loop nor the requests on the
 * link. A late wish loses nothing: it carries its age, and the publisher goes back in its log.
 */
export class Announcer {
  private readonly link: Link
  private readonly subscriptions: Subscriptions
  private readonly limits: LinkLimits
  private readonly hooks: AnnouncerHooks
  /** The peer was told of all subscriptions up to this ticket. */
  private toldTicket = 0
  /** What `toldTicket` was before the latest wishes went out. */
  private readTicket = 0
  private toldCount = 0
  private sinceProbe = 0
  private awaitedProbe = 0
  /** The peer does not know yet that it has the whole list with which the link began. */
  private isListing = true
  private wasFull = false

  constructor(link: Link, subscriptions: Subscriptions, limits: LinkLimits, hooks: AnnouncerHooks) {
    this.link = link
    this.subscriptions = subscriptions
    this.limits = limits
    this.hooks = hooks
  }

  /** The subscriptions that the peer was not told of, or has not read yet in a long list. */
  get untold(): Subscription[] {
    const ticket = this.link.probesAnswered < this.awaitedProbe ? this.readTicket : this.toldTicket
    return this.subscriptions.after(ticket, Number.POSITIVE_INFINITY)
  }

  /** Sends as many wishes as may go out now. */
  advance(now: number): void {
    const { link, limits } = this
    if (link.probesAnswered < this.awaitedProbe) return
    const isFirstVersion = link.version < 2
    const room = (isFirstVersion ? limits.firstVersionWishes : limits.wishes) - this.toldCount
    const next = this.subscriptions.after(this.toldTicket, Math.min(room, limits.wishesAtOnce))
    const wishes = next.map((subscription) => this.hooks.wish(now, subscription))
    const isBacklog = next.length > 1 && this.awaitedProbe > 0
    this.readTicket = this.toldTicket
    this.toldTicket = next.at(-1)?.ticket ?? this.toldTicket
    this.toldCount += next.length
    const hasMore = this.toldCount < this.subscriptions.size
    // Version 1 takes the time until a `listens` for the round trip, so it gets only one.
    if (this.isListing || (wishes.length > 1 && !isFirstVersion)) {
      // It is never cut into parts, since an `unlisten` must not overtake it.
      link.connection.send({ type: 'listens', wishes, hasMore })
    } else for (const wish of wishes) link.send(now, { type: 'listen', wish })
    this.isListing &&= hasMore && !isFirstVersion
    this.sinceProbe += next.length
    if (isBacklog || this.sinceProbe >= limits.wishesAtOnce) {
      this.sinceProbe = 0
      this.awaitedProbe = link.probe(now)
    }
    if (!hasMore || next.length < room || this.wasFull) return
    this.wasFull = true
    this.hooks.full()
  }

  withdraw(now: number, { ticket }: Subscription): void {
    if (ticket > this.toldTicket) return
    this.toldCount--
    this.link.send(now, { type: 'unlisten', ticket })
    this.advance(now)
  }
}

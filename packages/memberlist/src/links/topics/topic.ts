import type { Link } from '../link.ts'
import type { Messages, RunPosition } from './codec.ts'

/** A batch of messages that the application publishes on one topic. */
export interface Publication extends Messages {
  readonly topic: string
  /**
   * Whether the topic's messages need no ordering relative to other topics. All publications on one
   * topic must have the same value.
   */
  readonly isIndependent?: boolean
  /**
   * Called once the messages are written to the links of all subscribed peers. A slow or
   * unreachable peer delays the call only for a limited time; see `Receipts`.
   * @param receivers how many subscribed peers have been sent the messages, or can still get them
   * from the log
   */
  settle(receivers: number): void
}

/** The log's index record for one run, which is a batch of consecutive messages of one topic. */
export interface LoggedRun extends RunPosition {
  readonly topic: LinkTopic
  /** The sequence number of the batch's last message. */
  readonly last: number
  /** A number that increases with each published batch, and so orders the batches of all topics. */
  readonly serial: number
  /** The offset of the log entry that contains the batch. */
  readonly offset: number
  readonly publishedAt: number
  /** The next batch of the same topic in the log. */
  next: LoggedRun | undefined
}

/** A peer's subscription to one of our topics. */
export interface PeerSubscription {
  readonly topic: LinkTopic
  readonly link: Link
  /**
   * The link's subscriptions whose next message has already been dropped from the log. All
   * subscriptions of one link share this set.
   */
  readonly overrun: Set<PeerSubscription>
  readonly id: number
  /**
   * The peer's next message is the one after this sequence number. Earlier messages were either
   * sent to the peer or skipped.
   */
  after: number
  /** The number of the last message that the peer missed, by subscribing late or reading slowly. */
  missed: number
  /**
   * Whether we have sent the peer a `position` frame, which gives the sequence number at which the
   * topic continues. It must precede the first message.
   */
  hasPosition: boolean
}

/** The place in a topic at which a new subscription starts. */
export interface Beginning {
  /** The subscriber needs the messages whose numbers are greater than this. */
  readonly after: number
  /**
   * When the last message before the subscription's start was published, or undefined if there is
   * none. The value may be only an upper bound: to save memory we forget idle topics, and keep just
   * one time for all of them.
   */
  readonly publishedAt: number | undefined
  /**
   * The `LoggedRun.serial` of the last message before the subscription's start, or 0 if that
   * message is not in the log. Serials order the messages of all topics.
   */
  readonly serial: number
  /** The offset of the first log entry that the subscriber needs, or Infinity if it needs none. */
  readonly offset: number
}

/**
 * A publisher's state for one topic. The topic's sequence numbers do not start at 0, but at the
 * total number of messages that this process has published on all topics. So an idle topic that is
 * removed and later used again never repeats a number.
 */
export class LinkTopic {
  readonly name: string
  readonly id: number
  readonly subscriptions = new Map<Link, PeerSubscription>()
  /** The number of the last published message. */
  number: number
  /** The number of the last message that has left the log, and when it was published. */
  lastDropped: number
  lastDroppedAt: number | undefined
  /** Whether we have published on the topic since this object was created. */
  isUsed = false
  isIndependent = false
  /** The two ends of the linked list of this topic's batches in the log. */
  private oldest: LoggedRun | undefined
  private newest: LoggedRun | undefined

  /**
   * @param lastDroppedAt an upper bound for the time of this topic's last message. The topic may
   * have been used before, and then forgotten while it was idle.
   */
  constructor(name: string, id: number, number: number, lastDroppedAt: number | undefined) {
    this.name = name
    this.id = id
    this.number = number
    this.lastDropped = number
    this.lastDroppedAt = lastDroppedAt
  }

  get hasPublished(): boolean {
    return this.oldest !== undefined || this.lastDroppedAt !== undefined
  }

  /** Whether the topic has no subscribers and no messages in the log. */
  get isIdle(): boolean {
    return this.subscriptions.size === 0 && this.oldest === undefined
  }

  logged(run: LoggedRun): void {
    this.number = run.last
    this.isUsed = true
    if (this.newest === undefined) this.oldest = run
    else this.newest.next = run
    this.newest = run
  }

  /**
   * Records that the log has dropped this topic's oldest batch of messages, and marks the peers
   * that missed it.
   */
  dropped(run: LoggedRun): void {
    this.lastDropped = run.last
    this.lastDroppedAt = run.publishedAt
    this.oldest = run.next
    if (run === this.newest) this.newest = undefined
    run.next = undefined
    for (const subscription of this.subscriptions.values()) {
      if (subscription.after < run.last) subscription.overrun.add(subscription)
    }
  }

  /**
   * Finds the place at which a new subscriber starts: the first batch of messages in the log that
   * passes `isNeeded`.
   */
  begin(isNeeded: (run: LoggedRun) => boolean): Beginning {
    let after = this.lastDropped
    let publishedAt = this.lastDroppedAt
    let serial = 0
    for (let run = this.oldest; run !== undefined; run = run.next) {
      if (isNeeded(run)) return { after, publishedAt, serial, offset: run.offset }
      after = run.last
      publishedAt = run.publishedAt
      serial = run.serial
    }
    return { after, publishedAt, serial, offset: Number.POSITIVE_INFINITY }
  }
}

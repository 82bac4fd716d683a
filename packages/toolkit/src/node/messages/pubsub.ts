import { SegmentedMap } from '@hearsay/memberlist/internal'
import { type GapReason, type LinkNode, linkLimits, type Messages } from '@hearsay/memberlist/links'
import { decodeValues } from '../../codec/values.ts'
import { HearsayError } from '../../common/errors.ts'
import { oncePerTurn } from '../../common/timing.ts'
import type { Logger } from '../../config/settings.ts'
import type { KeepAlive } from '../lifecycle/keep-alive.ts'
import type { Memory } from '../load/memory.ts'
import type { WaitParts } from '../load/wait-budget.ts'
import { averageBytes, Inbox, type Receiver, type Subscription } from './inbox.ts'
import { Outbox, type Published } from './outbox.ts'
import { UnknownSubscribers } from './unknown-subscribers.ts'

/** The estimated memory use of a subscription, including its topic and one listener. */
function bytesOf(topic: string): number {
  return 1_200 + topic.length
}

/** A message of this size is always allowed, however small the heap is. */
const MIN_MESSAGE_LIMIT_BYTES = 1024 * 1024

interface Subscribed extends Receiver {
  readonly isUrgent: boolean
  ready: Promise<void> | undefined
}

/**
 * Publishes messages to all processes, and routes incoming messages to the subscription of their
 * topic.
 */
export class PubSub {
  /** Called before messages are sent, so that earlier map writes can be sent first. */
  beforeSend: (() => void) | undefined
  /**
   * Sends the presence changes that are waiting for the end of the turn. We call it before the next
   * message, request or response, so that the changes arrive first. It is cleared after one call.
   */
  pendingChanges: (() => void) | undefined
  readonly unknownSubscribers: UnknownSubscribers
  private readonly receivers = new SegmentedMap<string, Subscribed>()
  /**
   * The subscriptions that have ended in this turn of the event loop. Peers are told only after the
   * turn, so that a program that subscribes again at once misses no message.
   */
  private readonly ended = new Map<string, Subscribed>()
  private readonly announceEndsSoon: () => void
  private readonly outbox: Outbox
  private readonly inbox: Inbox
  private links: LinkNode | undefined
  private readonly shares: Memory['shares']
  /** The maximum size of a message that this process sends or accepts. */
  readonly messageBytes: number
  private self = ''

  constructor({ clock, slices, memory }: WaitParts, keepAlive: KeepAlive, logger: Logger) {
    this.shares = memory.shares
    this.announceEndsSoon = oncePerTurn(clock, () => this.announceEnds())
    this.unknownSubscribers = new UnknownSubscribers(clock, logger)
    this.messageBytes = Math.min(
      linkLimits.publicationBytes,
      Math.max(MIN_MESSAGE_LIMIT_BYTES, Math.floor(memory.shares.log.maxBytes / 2)),
    )
    this.inbox = new Inbox({
      clock,
      slices,
      share: memory.shares.messages,
      setBacklog: (publisher, hasBacklog) => this.links?.setBacklog(publisher, hasBacklog),
      warn: (text) => logger.warn(text),
    })
    this.outbox = new Outbox(
      {
        clock,
        messageBytes: this.messageBytes,
        send: (publications) => {
          this.beforeSend?.()
          if (this.links !== undefined) this.links.publish(publications)
          else for (const publication of publications) publication.settle(0)
        },
        isSubscribed: (topic) => this.receivers.has(topic),
        isIndependent: (topic) => this.receivers.get(topic)?.isUrgent === true,
        unknownReceivers: (topic) => this.unknownSubscribers.count(topic, this.links),
        deliver: (publication, done) => {
          const receiver = this.receivers.get(publication.topic)
          if (receiver === undefined) done(0)
          else this.inbox.add(receiver, this.self, publication, () => done(1))
        },
      },
      keepAlive,
    )
  }

  attach(self: string, links: LinkNode): void {
    this.self = self
    this.links = links
    for (const topic of this.receivers.keys()) links.subscribe(topic)
  }

  /** @throws HearsayError ERR_DATA, ERR_TOO_LARGE */
  publish(topic: string, value: unknown, self: boolean, headers?: string): Promise<Published> {
    this.takeChanges()
    return this.outbox.add(topic, value, self, headers)
  }

  /**
   * Sends pending presence changes now, so that they arrive before the next request or response.
   */
  sendChanges(): void {
    if (this.takeChanges()) this.outbox.sendCollected()
  }

  /**
   * Subscribes to a topic. A node has one subscription per topic. An urgent subscription, the
   * default for hearsay's internal topics, gets its messages immediately, however far the
   * application's listeners are behind.
   * @throws HearsayError ERR_TOO_LARGE, ERR_OVERLOAD
   */
  subscribe(topic: string, subscription: Subscription, isUrgent = true): void {
    if (this.receivers.size >= linkLimits.subscriptions) {
      const max = linkLimits.subscriptions.toLocaleString('en')
      const text = `A process may subscribe to ${max} topics at a time. End other subscriptions first.`
      throw new HearsayError('ERR_TOO_LARGE', text)
    }
    if (!this.shares.subscriptions.reserve(bytesOf(topic))) {
      const text = `There is no memory for a subscription to "${topic}". End other subscriptions first.`
      throw new HearsayError('ERR_OVERLOAD', text)
    }
    const resumed = this.ended.get(topic)
    if (resumed !== undefined) {
      this.ended.delete(topic)
      resumed.subscription = subscription
      this.receivers.set(topic, resumed)
      return
    }
    // The links still hold the ended subscriptions, so those count towards both limits.
    const max = Math.min(linkLimits.subscriptions, this.shares.subscriptions.maxBytes / bytesOf(''))
    if (this.receivers.size + this.ended.size >= max) this.announceEnds()
    this.links?.subscribe(topic)
    this.receivers.set(topic, { topic, subscription, isUrgent, backlogBytes: 0, ready: undefined })
  }

  /**
   * Resolves when every process to which we have a link knows of our subscription, or has had 2 s
   * to confirm it.
   */
  async ready(topic: string): Promise<void> {
    const receiver = this.receivers.get(topic)
    if (receiver === undefined) return
    receiver.ready ??= this.links?.confirm(topic)
    await receiver.ready
  }

  /**
   * Lets a `for await` loop that has used up its time slice wait for the next one. Until the loop
   * resumes, no more messages are delivered on the application's topics.
   */
  nextSlice(): Promise<void> {
    return this.inbox.nextSlice()
  }

  /** Whether this process subscribes to any topic besides hearsay's internal ones. */
  get hasApplicationTopics(): boolean {
    for (const { isUrgent } of this.receivers.values()) if (!isUrgent) return true
    return false
  }

  unsubscribe(topic: string): void {
    const receiver = this.receivers.get(topic)
    if (receiver === undefined) return
    receiver.subscription = undefined
    this.receivers.delete(topic)
    this.shares.subscriptions.release(bytesOf(topic))
    this.ended.set(topic, receiver)
    this.announceEndsSoon()
  }

  deliver(topic: string, from: string, run: Messages): void {
    const receiver = this.receivers.get(topic)
    if (receiver?.isUrgent === false) {
      // The size limit depends on the heap limit, so a peer with a larger heap can send a message
      // that is too large for us. Report that as a gap. The 2 extra bytes are the brackets of the
      // JSON array.
      const fits = averageBytes(run) <= this.messageBytes + 2 || this.shares.messages.refuse()
      this.inbox.add(receiver, from, fits ? run : 'missed')
      return
    }
    const values = decodeValues(run)
    if (values === undefined) this.gap(topic, from, 'missed')
    else for (const value of values) receiver?.subscription?.deliver(value, from)
  }

  gap(topic: string, from: string, reason: GapReason): void {
    const receiver = this.receivers.get(topic)
    if (receiver?.isUrgent === false) this.inbox.add(receiver, from, reason)
    else receiver?.subscription?.gap(from, reason)
  }

  /** Sends and delivers our queued messages now, because the event loop may not run again. */
  end(): void {
    this.outbox.end()
    this.inbox.flush(this.self)
  }

  /** Drops undelivered messages after the node has left. */
  close(): void {
    this.inbox.clear()
  }

  private announceEnds(): void {
    for (const topic of this.ended.keys()) this.links?.unsubscribe(topic)
    this.ended.clear()
  }

  private takeChanges(): boolean {
    const { pendingChanges } = this
    if (pendingChanges === undefined) return false
    this.pendingChanges = undefined
    pendingChanges()
    return true
  }
}

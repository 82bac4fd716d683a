import { SegmentedMap } from '../../segmented-map.ts'
import { type Budget, type LinkBudgets, PEER_SUBSCRIPTION_BYTES, TOPIC_BYTES } from '../budget.ts'
import type { Announcement } from '../frame.ts'
import type { LinkLimits } from '../limits.ts'
import type { Link, Peer } from '../link.ts'
import { sendEntry, sendPosition } from './delivery.ts'
import { Log } from './log.ts'
import type { SlicedLoops } from './sliced-loops.ts'
import { LinkTopic, type LoggedRun, type PeerSubscription, type Publication } from './topic.ts'

/** The subscriptions that a peer has announced on one link. */
interface PeerSubscriptions {
  readonly byId: SegmentedMap<number, PeerSubscription>
  readonly overrun: Set<PeerSubscription>
}

/**
 * How many topics we check for idleness whenever a topic is created, and in each `trim`. No topics
 * are checked while we have fewer than `limits.topics`.
 */
const SWEEP_PER_TOPIC = 2
const SWEEP_PER_TRIM = 5_000

/**
 * The sending side of topics. A subscriber receives all messages of a topic in order, or can detect
 * that it missed some. Messages are numbered, and a `position` frame tells the subscriber where the
 * numbers continue. The subscriber compares that with the last number that it received.
 *
 * - `publish` numbers the messages and appends them to the log.
 * - `pump` sends a peer the log from its cursor on, as long as its socket has room.
 * - `subscribe` sends the position, and moves the cursor back to the first entry that the peer
 *   needs.
 *
 * The order also holds across topics. To keep it, a new subscription skips the messages that are
 * older than the last one sent to that peer. There is no order across topics for a topic marked
 * `isIndependent`.
 *
 * When memory runs short, we discard new subscriptions to topics on which we have not published. If
 * we later publish on a new topic, we reopen the link, and the peer announces all its subscriptions
 * again. It then gets the message from the log, or sees from the position that it has missed it.
 */
export class Publisher {
  readonly log: Log
  private readonly limits: LinkLimits
  private readonly topics = new SegmentedMap<string, LinkTopic>()
  private sweep: Iterator<LinkTopic, undefined> | undefined
  private readonly subscriptions = new WeakMap<Link, PeerSubscriptions>()
  /** The highest `lastSerial` of the closed links to each peer's latest process. */
  private readonly former = new WeakMap<Peer, { instanceId: string; serial: number }>()
  private readonly loops: SlicedLoops
  private readonly budget: Budget
  /** The links on which we discarded some of the peer's subscriptions for lack of memory. */
  private readonly incomplete = new Set<Link>()
  private subscriptionTotal = 0
  private lastTopicId = 0
  /** The number of messages that this process has published. */
  private published = 0
  /** The time of the latest message on any topic that we have since removed for being idle. */
  private forgottenAt: number | undefined

  constructor(
    peers: ReadonlyMap<string, Peer>,
    limits: LinkLimits,
    budgets: LinkBudgets,
    loops: SlicedLoops,
  ) {
    this.budget = budgets.subscriptions
    this.loops = loops
    this.limits = limits
    this.log = new Log(peers, limits, budgets.log)
  }

  /** The approximate heap size of the topics and the peers' subscriptions. */
  get bytes(): number {
    return TOPIC_BYTES * this.topics.size + PEER_SUBSCRIPTION_BYTES * this.subscriptionTotal
  }

  get hasPublished(): boolean {
    return this.published > 0
  }

  /** Appends one entry to the log. Returns the log's index record for each publication. */
  publish(now: number, publications: readonly Publication[]): LoggedRun[] {
    const runs = publications.map(({ topic: name, count, isIndependent = false }) => {
      const topic = this.topic(name)
      if (!topic.isUsed) this.scheduleReannouncements(now)
      topic.isIndependent = isIndependent
      this.published += count
      const run: LoggedRun = {
        topic,
        last: topic.number + count,
        serial: this.published,
        offset: this.log.end,
        publishedAt: now,
        headStart: 0,
        payloadStart: 0,
        next: undefined,
      }
      topic.logged(run)
      return run
    })
    this.log.append(now, runs, publications)
    return runs
  }

  subscribe(now: number, link: Link, { topic: name, id, have, elapsedMs }: Announcement): void {
    const former = this.topics.get(name)?.subscriptions.get(link)
    if (former !== undefined) this.unsubscribe(link, former.id)
    const topic = this.topic(name)
    // Include the messages that were published while the announcement was in flight.
    // A blocked thread can inflate the round trip by seconds. That must not repeat the messages
    // that an earlier subscription got on an earlier link.
    const formerSerial = this.formerSerial(link)
    const isSince = ({ publishedAt, serial }: LoggedRun): boolean =>
      publishedAt >= now - elapsedMs - (serial > formerSerial ? link.roundTripMs : link.allowanceMs)
    const isOrdered = !topic.isIndependent
    const lastSerial = isOrdered ? link.lastSerial : 0
    const beginning = topic.begin((run) =>
      have === undefined ? isSince(run) && run.serial > lastSerial : run.last > have,
    )
    // A peer that reconnects reports the last message that it received on this topic (`have`).
    // Treat that message as sent on this link. Otherwise a later subscription could replay older
    // messages, which would arrive out of order.
    if (isOrdered && have !== undefined) link.lastSerial = Math.max(lastSerial, beginning.serial)
    const { after } = beginning
    const { byId, overrun } = this.subscriptionsOf(link)
    const missed = after === have ? 0 : after
    const subscription = { topic, link, overrun, id, after, missed, hasPosition: false }
    topic.subscriptions.set(link, subscription)
    byId.set(id, subscription)
    this.subscriptionTotal++
    if (topic.hasPublished) sendPosition(now, subscription, beginning.publishedAt)
    link.cursor = Math.min(link.cursor, beginning.offset)
    // Leave a quarter of the memory budget for our own subscriptions. Once the peers' subscriptions
    // fill the other three quarters, we keep a new one only if we have published on its topic.
    if (topic.isUsed || this.bytes < 3 * this.budget.room) return
    this.budget.refuse()
    this.incomplete.add(link)
    this.unsubscribe(link, id)
    if (topic.isIdle) this.topics.delete(name)
  }

  unsubscribe(link: Link, id: number): void {
    const { byId, overrun } = this.subscriptionsOf(link)
    const subscription = byId.get(id)
    if (subscription === undefined) return
    byId.delete(id)
    overrun.delete(subscription)
    this.remove(subscription)
  }

  /**
   * Sends the peer the log entries that it needs, until its socket is full.
   * @param besideBytes how many of the bytes queued in the socket do not count against the limit
   */
  pump(now: number, link: Link, besideBytes: number): void {
    // The peer is still sending its subscriptions. Wait for the rest, since they may need older
    // messages, which must be sent first.
    if (link.isAnnouncing) return
    const { log } = this
    const waitingBytes = this.limits.waitingBytes + besideBytes
    while (link.cursor < log.end && !link.lanes.isBehind && hasRoom(link, waitingBytes)) {
      if (link.cursor < log.start) {
        if (!this.reportOverrun(now, link, waitingBytes)) return
        link.cursor = log.start
      }
      const entry = log.at(link.cursor++)
      if (entry !== undefined) sendEntry(now, link, entry)
    }
  }

  closed(now: number, link: Link): void {
    const subscriptions = this.subscriptionsOf(link).byId.values()
    this.loops.each(now, subscriptions, (subscription) => this.remove(subscription))
    const serial = Math.max(link.lastSerial, this.formerSerial(link))
    this.former.set(link.peer, { instanceId: link.instanceId, serial })
    this.incomplete.delete(link)
    this.subscriptions.delete(link)
    this.log.ring.forget(link)
  }

  /** Drops old messages, and also idle topics if we have too many topics. */
  trim(now: number): void {
    this.log.trim(now)
    this.log.ring.shrink()
    // Advance the iterator. When a Map grows, V8 replaces its hash table, and an iterator that is
    // not advanced keeps all the old tables alive.
    this.sweep?.next()
    this.forgetIdle(Math.min(SWEEP_PER_TRIM, this.topics.size))
  }

  subscriptionCount(link: Link): number {
    return this.subscriptionsOf(link).byId.size
  }

  private formerSerial({ peer, instanceId }: Link): number {
    const former = this.former.get(peer)
    return former?.instanceId === instanceId ? former.serial : 0
  }

  private remove({ topic, link }: PeerSubscription): void {
    if (topic.subscriptions.delete(link)) this.subscriptionTotal--
    // A topic that we never published on has no state worth keeping.
    if (!topic.hasPublished && topic.isIdle) this.topics.delete(topic.name)
  }

  private scheduleReannouncements(now: number): void {
    for (const link of this.incomplete) {
      link.reopensAt = Math.min(link.reopensAt, now + this.limits.announceAgainMs)
    }
    this.incomplete.clear()
  }

  private subscriptionsOf(link: Link): PeerSubscriptions {
    const known = this.subscriptions.get(link)
    if (known !== undefined) return known
    const created: PeerSubscriptions = { byId: new SegmentedMap(), overrun: new Set() }
    this.subscriptions.set(link, created)
    return created
  }

  /**
   * Sends the peer a `position` frame for each topic whose messages were dropped from the log
   * before we could send them. The frame tells the peer at which message number the topic
   * continues. Returns false if the socket filled up before all these frames were sent.
   */
  private reportOverrun(now: number, link: Link, waitingBytes: number): boolean {
    const { overrun } = this.subscriptionsOf(link)
    for (const subscription of overrun) {
      if (!hasRoom(link, waitingBytes)) return false
      overrun.delete(subscription)
      const { lastDropped, lastDroppedAt } = subscription.topic
      subscription.after = lastDropped
      subscription.missed = lastDropped
      sendPosition(now, subscription, lastDroppedAt)
    }
    return true
  }

  private topic(name: string): LinkTopic {
    const known = this.topics.get(name)
    if (known !== undefined) return known
    this.forgetIdle(SWEEP_PER_TOPIC)
    const topic = new LinkTopic(name, ++this.lastTopicId, this.published, this.forgottenAt)
    this.topics.add(name, topic)
    return topic
  }

  /**
   * Forgets idle topics once we have `limits.topics` or more. A call checks at most `count` topics,
   * so that it stays short. The next call continues where this one stopped.
   */
  private forgetIdle(count: number): void {
    for (let left = count; left > 0 && this.topics.size >= this.limits.topics; left--) {
      this.sweep ??= this.topics.values()
      const topic = this.sweep.next().value
      if (topic === undefined) this.sweep = undefined
      if (topic?.isIdle !== true) continue
      this.topics.delete(topic.name)
      if (topic.lastDroppedAt === undefined) continue
      this.forgottenAt = Math.max(this.forgottenAt ?? topic.lastDroppedAt, topic.lastDroppedAt)
    }
  }
}

function hasRoom({ lanes, connection }: Link, waitingBytes: number): boolean {
  return !lanes.isFull && connection.pipe.waitingBytes < waitingBytes
}

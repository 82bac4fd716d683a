import { Alarm } from './alarm.ts'
import { fitToBudgets, type LinkBudgets, noBudgets } from './budget.ts'
import { Connector, type ConnectorEffects, type ConnectorOptions } from './connector.ts'
import { decodeFrame, type Frame, type FrameOf } from './frame.ts'
import { type LinkLimits, linkLimits } from './limits.ts'
import type { Connection, Link, LinkState, Peer } from './link.ts'
import { LinkLiveness } from './liveness.ts'
import { Reassembly } from './reassembly.ts'
import { LinkRequests, type RequestEffects } from './requests/requests.ts'
import { SpeedTestQueue } from './speed-test-queue.ts'
import type { SubscriberEffects } from './topics/subscriber.ts'
import type { Publication } from './topics/topic.ts'
import { LinkTopics } from './topics/topics.ts'

/** The I/O that the links request from their driver, and the events that they report. */
export interface LinkEffects extends ConnectorEffects, SubscriberEffects, RequestEffects {
  /**
   * Reports that a live peer has been unreachable for 8 s. The wait is 15 s if the peer seems to
   * have crashed (see `Peer.hasHungUp`). Called once per outage.
   */
  unreachable(peer: string): void
  /**
   * Whether unused links may become idle, and so do without frequent probes. Return false while
   * anything relies on timely gaps, or on knowing at all times which peers can be reached. Default: false.
   */
  mayIdle?(): boolean
  /** Reports, once, that the line to the peer is slower than `limits.minKbitPerSecond`. */
  slow?(peer: string, kbitPerSecond: number): void
  /** Reports that a peer's process has announced on its link that it is leaving the cluster. */
  bye?(peer: string, instanceId: string, isExiting: boolean): void
  /** Reports that a link has closed. A new link may follow. The callback must not call back. */
  unlinked?(peer: string): void
  /** Requests a call of `tick` after this delay, which replaces any earlier request. */
  wakeAfter(delayMs: number): void
}

/** The longest time between two checks of all peers. */
const WATCH_MS = 1_000
/** On a slow line, the headers of TCP and TLS leave about this share for our data. */
const PAYLOAD_SHARE = 0.875

export type LinksOptions = Omit<ConnectorOptions, 'limits'> & {
  /** Overrides the limits, so that tests can use smaller ones. */
  readonly limits?: LinkLimits
  /** The memory budgets. Without them, only the fixed limits apply. */
  readonly budgets?: LinkBudgets | undefined
}

/**
 * The links of one member. A link is a persistent connection to a peer, which carries published
 * messages (topics) and requests.
 *
 * This class does no I/O. Each call is synchronous and receives the time in monotonic ms. Results
 * go out through `LinkEffects` and the pipes. The effects that reach the application may publish,
 * subscribe, request and respond within the call. The other effects must not call back.
 *
 * A gap is a notice to a subscriber that it may have missed messages. For each subscriber, topic
 * and publishing process, the links guarantee:
 *
 * - Order: messages arrive in the order in which they were published. That also holds across
 *   topics, except for topics marked `isIndependent`.
 * - No silent loss: the subscriber gets each message published after it subscribed, or else a gap.
 *   The exception is a publisher that died before it ever reached the subscriber.
 * - Timely gaps: if a known publisher is silent for 15 s, the next periodic check reports a gap.
 * - No false gaps: without a fault there is no gap, once the publisher knows the subscription.
 * - Recovery: once the faults are over, every new message arrives.
 */
export class Links {
  readonly liveness: LinkLiveness
  readonly topics: LinkTopics
  readonly requests: LinkRequests
  readonly connector: Connector
  private readonly reassembly: Reassembly
  private readonly speedTests = new SpeedTestQueue()
  private readonly limits: LinkLimits
  private readonly alarm: Alarm
  private readonly effects: LinkEffects

  constructor(options: LinksOptions, effects: LinkEffects) {
    this.effects = effects
    this.alarm = new Alarm((delayMs) => effects.wakeAfter(delayMs))
    const { limits = linkLimits, budgets = noBudgets } = options
    this.limits = fitToBudgets(limits, budgets)
    this.reassembly = new Reassembly(this.limits)
    this.connector = new Connector({ ...options, limits: this.limits }, effects, {
      wakeAfter: (now, delayMs) => this.alarm.watchAfter(now, delayMs),
      isNeeded: (peer) =>
        this.topics.publisher.hasPublished ||
        peer.publisher !== undefined ||
        this.requests.needsLink(peer),
      opened: (now, link) => this.opened(now, link),
      closed: (now, link) => {
        this.topics.closed(now, link)
        this.requests.closed(link)
        if (this.connector.isLeaving) this.requests.lost(link.peer)
        this.reassembly.closed(now, link)
        this.speedTests.closed(link)
        effects.unlinked?.(link.peer.name)
      },
      lost: (now, peer) => this.lost(now, peer),
    })
    this.topics = new LinkTopics(this.connector, this.alarm, this.limits, budgets, effects)
    this.requests = new LinkRequests(this.connector, this.alarm, this.limits, effects)
    this.liveness = new LinkLiveness(this.connector.peers, this.limits, (name) =>
      effects.unreachable(name),
    )
  }

  // The application calls the following methods.

  /** @throws MemberlistError ERR_TOO_LARGE; nothing is published then */
  publish(now: number, publications: readonly Publication[]): void {
    // Flush first, so that messages do not overtake earlier requests and responses.
    this.requests.flush(now)
    this.topics.publish(now, publications)
    // Old messages are removed from the log by the periodic check. Without peers, that check may
    // not be scheduled yet.
    if (this.connector.peers.size === 0) this.alarm.watchAfter(now, WATCH_MS)
  }

  subscribe(now: number, topic: string): void {
    this.topics.subscriber.subscribe(now, topic)
  }

  /** Calls `done` when every linked peer knows our subscription to the topic, or after `confirmMs`. */
  confirm(now: number, topic: string, done: () => void): void {
    this.topics.confirmations.add(now, topic, done)
  }

  unsubscribe(now: number, topic: string): void {
    this.topics.subscriber.unsubscribe(now, topic)
  }

  /**
   * Starts leaving: each peer gets `bye` after the last message that it needs. Nothing may be
   * published after this call.
   * @param isExiting whether the peers should report when this process has ended
   */
  leave(now: number, isExiting = false): void {
    this.requests.flush(now)
    this.connector.isExiting = isExiting
    this.connector.isLeaving = true
    for (const peer of this.connector.peers.values()) {
      peer.link?.sendAll(now)
      if (peer.link !== undefined) this.topics.pump(now, peer.link)
      // No link will open any more, so fail the requests that are waiting for one.
      else this.requests.lost(peer)
    }
    this.topics.settle(now)
  }

  /** Whether no link is open. After `leave`, this means that nothing is left to send. */
  get isIdle(): boolean {
    for (const { link } of this.connector.peers.values()) if (link !== undefined) return false
    return true
  }

  states(now: number): LinkState[] {
    return [...this.connector.peers.values()].flatMap(({ name: member, link }) => {
      if (link === undefined) return []
      const openMs = Math.round(now - link.openedAt)
      const roundTripMs = Math.round(link.roundTripMs)
      return { member, openMs, roundTripMs, waitingBytes: link.lanes.unsentBytes }
    })
  }

  // The following methods receive membership changes from gossip.

  /** Records that a member which accepts links is in the cluster, and dials it if necessary. */
  present(now: number, name: string): void {
    const peer = this.connector.peer(name)
    if (peer.isPresent) return
    peer.isPresent = true
    peer.presentSince = now
    peer.retryAt = now
    peer.resetFailures()
    if (peer.link === undefined && peer.attempt === undefined) peer.answered()
    this.requests.endAt(peer, Number.POSITIVE_INFINITY)
    this.connector.dialIfNeeded(now, peer)
    this.alarm.watchAfter(now, WATCH_MS)
  }

  /**
   * Records that a member has left or failed. Its link stays open while data still arrives, since
   * responses may be in flight.
   */
  absent(now: number, name: string, hasFailed: boolean): void {
    const peer = this.connector.peers.get(name)
    if (!peer?.isPresent) return
    peer.isPresent = false
    peer.notedAt = now
    const { link } = peer
    if (link === undefined) this.lost(now, peer)
    else if (link.isSilent(now)) this.connector.drop(now, link)
    if (hasFailed) {
      const waitMs = this.limits.lastResponsesMs + (link?.allowanceMs ?? 0)
      this.requests.endAt(peer, now + waitMs)
      this.alarm.fireAfter(now, waitMs)
    }
  }

  // The following methods receive the events of connections.

  /**
   * Resumes sending published messages after the socket has drained. Normally we pause them while
   * `limits.waitingBytes` are queued in the socket. Here we ignore the bytes that are already
   * queued, so that a flood of requests cannot starve the messages.
   */
  drained(now: number, connection: Connection): void {
    const link = openLink(connection)
    if (link !== undefined) this.topics.pump(now, link, connection.pipe.waitingBytes)
    this.topics.settle(now)
  }

  /** Handles one received frame, without its length prefix. */
  received(now: number, connection: Connection, bytes: Uint8Array): void {
    if (this.connector.exiting.has(connection)) return
    const frame = decodeFrame(bytes)
    if (frame === 'unknown') return
    if (frame === undefined) {
      this.connector.refuse(now, connection, 'protocol')
      return
    }
    if (frame.type === 'hello') this.connector.noteDelay(now, this.alarm.lateMs(now))
    if (openLink(connection) === undefined && !this.connector.greeted(now, connection, frame)) {
      this.connector.close(now, connection)
      return
    }
    const link = openLink(connection)
    if (link !== undefined && !this.handle(now, link, frame))
      this.connector.refuse(now, connection, 'protocol')
  }

  /**
   * Runs timeouts and periodic checks. Call it when `wakeAfter` asks, after reading the sockets.
   */
  tick(now: number): void {
    this.connector.noteDelay(now, this.alarm.lateMs(now))
    const isDue = this.alarm.fired(now)
    this.requests.tick(now)
    this.topics.confirmations.settle(now)
    this.topics.loops.resume(now)
    if (!isDue) return
    this.topics.publisher.trim(now)
    for (const link of this.reassembly.stalled(now)) this.connector.drop(now, link)
    for (const peer of this.connector.peers.values()) this.watch(now, peer)
    this.connector.tick(now)
    this.topics.settle(now)
    const isBusy = this.connector.needsTicks || this.topics.publisher.log.hasOldEntries
    if (isBusy) this.alarm.watchAfter(now, WATCH_MS)
  }

  /**
   * Replaces `tick` while the links close. Requests still time out, but no peer is checked or
   * dialled.
   */
  tickRequests(now: number): void {
    this.alarm.fired(now)
    this.requests.tick(now)
  }

  /** Handles a frame on an open link. Returns false if the frame violates the protocol. */
  private handle(now: number, link: Link, frame: Frame): boolean {
    const { peer } = link
    link.arrivals.hasFrame = true
    this.heard(now, link)
    if (frame.type === 'probe' || frame.type === 'probed') {
      this.handleProbe(now, link, frame.type)
      return true
    }
    if (frame.type !== 'ping' && frame.type !== 'resume') link.lastUsedAt = now
    switch (frame.type) {
      case 'requests':
      case 'responses':
      case 'cancel':
        this.requests.received(now, link, frame)
        return true
      case 'part':
        peer.movedAt = now
        return this.handlePart(now, link, frame)
      case 'taken':
        if (!link.lanes.taken(now, frame.lane, frame.bytes)) return false
        if (frame.bytes === 0) link.movedSlowly(now)
        peer.movedAt = now
        this.topics.pump(now, link)
        this.topics.settle(now)
        return true
      case 'checkpoint':
        if (frame.isSlow) link.movedSlowly(now)
        link.send(now, { type: 'reached' })
        return true
      case 'resume':
        peer.lastResume = { instanceId: link.instanceId, number: frame.number }
        this.requests.resumed(now, link, frame.seen)
        return true
      case 'reached':
        this.confirmed(now, link)
        return true
      case 'bye':
        if (frame.reason === 'leaving') this.handleGoodbye(now, link, frame)
        else this.connector.drop(now, link, frame.reason === 'limit')
        return true
      case 'welcome':
      case 'ping':
        return true
      case 'hello':
        return false
      default:
        return this.topics.received(now, link, frame)
    }
  }

  private heard(now: number, link: Link): void {
    const { peer } = link
    link.lastReceivedAt = now
    link.unprovenAfter = undefined
    if (peer.awaitedSince !== undefined) this.connector.answered(now, peer)
    peer.lastReceivedAt = now
    if (peer.publisher !== undefined) peer.publisher.isSilent = false
  }

  private confirmed(now: number, link: Link): void {
    const { peer, lanes, window } = link
    const wasWaiting = lanes.queuedBytes > 0
    if (!link.confirmed(now) || !wasWaiting) return
    this.topics.pump(now, link)
    this.topics.settle(now)
    const rate = window.kbitPerSecond
    if (rate === undefined || rate >= PAYLOAD_SHARE * this.limits.minKbitPerSecond) return
    if (!peer.isReportedSlow) this.effects.slow?.(peer.name, rate)
    peer.isReportedSlow = true
  }

  /** Takes the bytes of an incomplete frame as a sign of life, and shows the peer that we read. */
  private watchArrivals(now: number, link: Link): void {
    if (link.arrivals.poll(now)) {
      this.heard(now, link)
      link.movedSlowly(now)
      link.send(now, { type: 'taken', lane: 0, bytes: 0 })
    }
    if (link.isSlow) this.alarm.watchAfter(now, this.limits.probeAfterMs)
  }

  private watchWindow(now: number, link: Link): void {
    this.speedTests.offer(now, link)
    if (link.window.blockedInMs(now, link.lanes.hasMessages) > 0) return
    // Another link may be filling a line that the two share, which would explain the silence too.
    for (const other of this.connector.peers.values()) if (other.link?.isSlow) return
    link.window.widen()
    link.useWindow(now)
  }

  private watchUse(now: number, link: Link): void {
    const { peer } = link
    const mayIdle = this.effects.mayIdle?.() === true
    if (!mayIdle || !peer.isPresent || now - link.lastReceivedAt >= this.limits.idleProbeMs) {
      link.wake(now)
    } else if (link.hasLasted && !link.isSlow && peer.awaitedSince === undefined) {
      link.isIdle ||= link.lanes.unsentBytes === 0 && !this.requests.isWaitingFor(peer)
    }
  }

  private handleGoodbye(now: number, link: Link, frame: FrameOf<'bye'>): void {
    const { peer, instanceId } = link
    const { isExiting = false, lastRequestId = Number.POSITIVE_INFINITY } = frame
    link.unreadAfterId = lastRequestId
    if (isExiting) this.connector.awaitExit(now, link)
    peer.departedInstanceId = instanceId
    this.topics.subscriber.receivedBye(now, link)
    this.connector.drop(now, link)
    this.effects.bye?.(peer.name, instanceId, isExiting)
  }

  private handleProbe(now: number, link: Link, type: 'probe' | 'probed'): void {
    if (type === 'probe') link.answerProbe(now)
    else {
      link.probeAnswered(now)
      this.speedTests.probeAnswered(now, link)
      this.topics.subscriber.announce(now, link)
      this.topics.confirmations.settle(now)
    }
  }

  private handlePart(now: number, link: Link, part: FrameOf<'part'>): boolean {
    const whole = this.reassembly.add(now, link, part)
    if (whole === undefined || whole === false) return whole === undefined
    const frame = decodeFrame(whole)
    if (frame === 'unknown') return true
    return frame !== undefined && frame.type !== 'part' && this.handle(now, link, frame)
  }

  private opened(now: number, link: Link): void {
    this.topics.opened(now, link)
    link.sendResume()
    this.requests.opened(now, link)
    link.speedTest.timed(now, link.window.roundTripMs)
    this.speedTests.offer(now, link)
    // If the peer has restarted, notify the application that it may have missed messages. This
    // comes last, because the application's listener may send on this link.
    const { peer, instanceId } = link
    if (peer.publisher !== undefined && peer.publisher.instanceId !== instanceId) {
      this.topics.subscriber.lost(now, peer, 'restarted')
      this.topics.subscriber.forget(peer)
    }
  }

  private lost(now: number, peer: Peer): void {
    this.topics.subscriber.lost(now, peer, 'failed')
    this.requests.lost(peer)
  }

  private watch(now: number, peer: Peer): void {
    const { link } = peer
    if (this.connector.forgetIfGone(now, peer)) {
      this.topics.subscriber.forgetAbsent(peer)
      return
    }
    if (link !== undefined) {
      this.watchArrivals(now, link)
      this.watchWindow(now, link)
      this.watchUse(now, link)
      this.topics.pump(now, link)
      if (link.isSilent(now) || now >= link.reopensAt) this.connector.drop(now, link)
      else link.keepAlive(now)
    }
    this.topics.watch(now, peer)
    this.alarm.watchAfter(now, Math.ceil(this.liveness.watch(now, peer)))
  }
}

function openLink(connection: Connection): Link | undefined {
  const link = connection.peer?.link
  return link?.connection === connection ? link : undefined
}

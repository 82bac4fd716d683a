import { Arrivals } from './arrivals.ts'
import { encodeFrame, type OutgoingFrame } from './frame.ts'
import { Lanes, type LargeFrame, type Pipe } from './lanes.ts'
import type { LinkLimits } from './limits.ts'
import { SpeedTest } from './speed-test.ts'
import { LinkWindow } from './window.ts'

const PROBE = encodeFrame({ type: 'probe' })
const PROBE_ANSWER = encodeFrame({ type: 'probed' })

/** Another member, whether or not there is a link to it. */
export class Peer {
  /** The instance id of the last process with this name that announced its departure with `bye`. */
  departedInstanceId: string | undefined
  readonly name: string
  /** Whether gossip lists the peer as a current member that accepts links. */
  isPresent = false
  /** When gossip last reported the peer as joined, or as back after a failure. */
  presentSince = Number.NEGATIVE_INFINITY
  /** When gossip last reported the peer as gone, or the peer last sent us a `hello`. */
  notedAt = Number.NEGATIVE_INFINITY
  link: Link | undefined
  attempt: DialAttempt | undefined
  retryAt = Number.NEGATIVE_INFINITY
  retries = 0
  /**
   * The time since which every dial has failed or every link has broken early. It is undefined
   * while the peer is not failing.
   */
  failingSince: number | undefined
  /**
   * When we dialled or probed the peer, if it has not answered since. On a slow line, `slowAnswerMs`
   * is added.
   */
  awaitedSince: number | undefined
  /** Whether the peer has left a dial or a probe unanswered for `overdueMs`. */
  isOverdue = false
  /**
   * Whether the last link ended because its connection closed unexpectedly, or because we called
   * `Connector.close`. A `bye` from the peer does not count. This is reset when the peer answers
   * again.
   */
  hasHungUp = false
  /** How many stalled links to the peer were replaced recently, and when the last one was. */
  stalls = { count: 0, at: Number.NEGATIVE_INFINITY }
  /** The id of the peer's process while it has not confirmed our padding, on whichever link. */
  paddedInstanceId: string | undefined
  /** Whether we have already warned that the peer is unreachable. */
  isReported = false
  /** Whether we have already warned that the line to the peer is too slow. */
  isReportedSlow = false
  /** The id of the peer's process, if it has published on one of our subscribed topics. */
  publisher: { readonly instanceId: string; isSilent: boolean } | undefined
  lastReceivedAt = Number.NEGATIVE_INFINITY
  /** The last `resume` frame that we have read from the peer. */
  lastResume: { readonly instanceId: string; readonly number: number } | undefined
  /** When a piece of a transfer last arrived from the peer, or was confirmed by the peer. */
  movedAt = Number.NEGATIVE_INFINITY
  /**
   * When the peer was last seen lagging, or undefined if it has never delayed a publish. A publish
   * does not wait for a peer that lagged recently; see `Receipts`.
   */
  excusedAt: number | undefined

  constructor(name: string) {
    this.name = name
  }

  /** Records that the peer has answered, so that it is no longer overdue. */
  answered(): void {
    this.awaitedSince = undefined
    this.isOverdue = false
    this.hasHungUp = false
  }

  resetFailures(): void {
    this.retries = 0
    this.failingSince = undefined
    this.isReported = false
  }
}

/**
 * One attempt to dial a peer. Each attempt is a new object, so that we can recognize and ignore a
 * late result of an earlier attempt.
 */
export interface DialAttempt {
  readonly peer: Peer
  readonly since: number
  /** When the dial's timeout started. It restarts after our own thread was blocked. */
  awakeSince: number
  /** How many times our own thread was blocked during this attempt. */
  blocks: number
  connection: Connection | undefined
  /**
   * The time at which this connection replaces the existing, unresponsive link, unless that link
   * answers first.
   */
  opensAt?: number
}

/** A connection to a peer, both during the handshake and after it has become a link. */
export class Connection {
  readonly pipe: Pipe
  readonly since: number
  /** The peer that we dialled, or the peer that introduced itself in `hello`. */
  peer: Peer | undefined
  /** The id of the peer's process. It is empty until the peer has sent `hello` or `welcome`. */
  instanceId = ''

  constructor(pipe: Pipe, since: number) {
    this.pipe = pipe
    this.since = since
  }

  send(frame: OutgoingFrame): void {
    this.pipe.write(encodeFrame(frame))
  }
}

/** Statistics of an open link. */
export interface LinkState {
  readonly member: string
  readonly openMs: number
  /** How long the peer took to answer the link's handshake. */
  readonly roundTripMs: number
  /** The bytes that were written to the link but have not been sent yet. */
  readonly waitingBytes: number
}

/** An open link, which is the single connection that two members use in both directions. */
export class Link {
  readonly peer: Peer
  readonly connection: Connection
  readonly lanes: Lanes
  readonly window: LinkWindow
  readonly speedTest = new SpeedTest(this)
  readonly arrivals: Arrivals
  /** The id of the process at the other end. */
  readonly instanceId: string
  /**
   * How long the peer took to answer the handshake. We assume that a frame takes no longer than
   * this to arrive.
   */
  roundTripMs: number
  readonly openedAt: number
  /** The offset, in our log of published messages, of the next entry to send to this peer. */
  cursor = Number.POSITIVE_INFINITY
  /**
   * The `serial` of the latest batch of messages that we have sent to this peer, or that the peer
   * reported having when it reconnected. Serials order the batches across topics. Topics that need
   * no such order (`isIndependent`) do not update this field.
   */
  lastSerial = 0
  /**
   * The time at which we close this link on purpose. On the next link, the peer announces all its
   * subscriptions again, including those that we dropped for lack of memory.
   */
  reopensAt = Number.POSITIVE_INFINITY
  lastReceivedAt: number
  lastSentAt: number
  /** When the link last carried a frame other than a ping or a probe. */
  lastUsedAt: number
  /** When a transfer in either direction last moved over a slow line. */
  slowAt = Number.NEGATIVE_INFINITY
  /** Whether nothing depends on the link now, so that we expect no signs of life on it. */
  isIdle = false
  /** When the link last stopped being idle. */
  wokeAt = Number.NEGATIVE_INFINITY
  /**
   * Set from the end of an idle period until the peer is next heard. It is the number of our last
   * `resume` frame before that period. A peer that has seen no later one has read nothing since.
   */
  unprovenAfter: number | undefined
  sentBye = false
  /** The highest id of the peer's requests that we have accepted. Our `bye` reports it. */
  lastRequestId = 0
  /** Our requests with a higher id have crossed the peer's `bye`, so the peer has not run them. */
  unreadAfterId = Number.POSITIVE_INFINITY
  /** Whether the peer has sent all of its initial subscriptions. */
  hasSubscribed = false
  /** Whether the peer is in the middle of sending a list of subscriptions. */
  isAnnouncing = false
  /** Whether the peer's application is behind in handling the messages that it has received. */
  hasBacklog = false
  /** The last backlog state that we reported to the peer. */
  sentBacklog = false
  /** How many parts of large requests have arrived. */
  requestParts = 0
  probesAnswered = 0
  /**
   * The total bytes passed to `sendInOrder`. Length prefixes are not counted, because `Lanes` does
   * not count them either.
   */
  givenBytes = 0
  private lastResume = 0
  private readonly nextResume: () => number
  private probesSent = 0
  private probedAt = Number.NEGATIVE_INFINITY
  private checkpointsSent = 0
  private checkpointsReached = 0
  private isTimed = false
  private readonly limits: LinkLimits

  constructor(
    connection: Connection,
    peer: Peer,
    now: number,
    limits: LinkLimits,
    nextResume: () => number,
  ) {
    this.nextResume = nextResume
    this.connection = connection
    this.limits = limits
    const { pipe } = connection
    this.window = new LinkWindow(limits, now - connection.since, pipe.isLocal === true)
    pipe.limitRecords?.(this.window.recordBytes)
    this.lanes = new Lanes(this, limits)
    this.arrivals = new Arrivals(pipe, limits)
    this.peer = peer
    this.instanceId = connection.instanceId
    this.roundTripMs = now - connection.since
    this.openedAt = now
    this.lastReceivedAt = now
    this.lastSentAt = now
    this.lastUsedAt = now
  }

  get isOpen(): boolean {
    return this.peer.link === this
  }

  /** A lower bound for how many of the bytes passed to `sendInOrder` have left this process. */
  get releasedBytes(): number {
    return this.givenBytes - this.lanes.unsentBytes
  }

  /** Sends a frame that steers the link. Only `cancel` waits for the window, behind its request. */
  send(now: number, frame: OutgoingFrame): void {
    this.lastSentAt = now
    if (frame.type !== 'ping') this.lastUsedAt = now
    if (frame.type === 'cancel') this.lanes.write(now, encodeFrame(frame))
    else this.connection.send(frame)
  }

  /** Sends a small encoded frame as its `Priority` demands, unless the peer has stopped reading. */
  sendOutOfTurn(now: number, frame: Uint8Array, priority: 'unordered' | 'trailing'): void {
    this.lastSentAt = now
    this.lastUsedAt = now
    if (this.connection.pipe.waitingBytes > this.limits.inFlightBytes) return
    this.lanes.writeOutOfTurn(now, frame, priority)
  }

  /** Sends a batch of requests or responses. Returns its progress if it is sent in parts. */
  sendEncoded(now: number, frame: Uint8Array): LargeFrame | undefined {
    this.lastSentAt = now
    this.lastUsedAt = now
    return this.lanes.write(now, frame)
  }

  /**
   * Sends a batch of published messages, or a `position` frame, which says where a subscription's
   * messages continue. These frames must not overtake each other.
   */
  sendInOrder(now: number, frame: Uint8Array): void {
    this.wake(now)
    this.lastSentAt = now
    this.lastUsedAt = now
    this.givenBytes += frame.length - 4
    this.lanes.writeInOrder(now, frame, this.cursor - 1)
  }

  /**
   * Sends a probe. Returns the value that `probesAnswered` will have once the peer has answered it.
   */
  probe(now: number): number {
    this.lastSentAt = now
    this.connection.pipe.write(PROBE)
    this.probedAt = now
    return ++this.probesSent
  }

  /** Also corrects the round trip of the handshake, during which either process was often busy. */
  probeAnswered(now: number): void {
    this.speedTest.probeAnswered(now, ++this.probesAnswered)
    if (this.probesAnswered !== this.probesSent) return
    this.window.timed(now - this.probedAt)
    this.speedTest.timed(now, now - this.probedAt)
  }

  /**
   * Answers a probe. The answer confirms the peer's subscriptions, so it follows their `position`
   * frames.
   */
  answerProbe(now: number): void {
    this.lastSentAt = now
    this.lanes.write(now, PROBE_ANSWER)
  }

  sendResume(): void {
    const theirs = this.peer.lastResume
    const seen = theirs?.instanceId === this.instanceId ? theirs.number : 0
    this.lastResume = this.nextResume()
    this.connection.send({ type: 'resume', number: this.lastResume, seen })
  }

  /** Ends an idle period, and checks that no firewall has dropped the connection meanwhile. */
  wake(now: number): void {
    if (!this.isIdle) return
    this.isIdle = false
    this.wokeAt = now
    this.unprovenAfter = this.lastResume
    this.sendResume()
    this.probe(now)
    this.peer.awaitedSince ??= now
  }

  /** How long we have waited in vain for a sign of life. */
  silentMs(now: number): number {
    return this.isIdle ? 0 : now - Math.max(this.lastReceivedAt, this.wokeAt)
  }

  checkpoint(now: number): void {
    const { window } = this
    this.send(now, { type: 'checkpoint', isSlow: window.isSlow })
    window.addCheckpoint(now, ++this.checkpointsSent)
  }

  /** Uses the room that a `reached` frame has made in the window. Returns false if there is none. */
  confirmed(now: number): boolean {
    const { window, lanes } = this
    const isWaiting = lanes.queuedBytes > 0
    if (!window.confirm(now, ++this.checkpointsReached, isWaiting)) return false
    if (window.isSlow) this.movedSlowly(now)
    else if (isWaiting) this.peer.movedAt = now
    // A window that has shrunk may be filled by the bytes after the last checkpoint.
    if (window.needsCheckpoint) this.checkpoint(now)
    this.useWindow(now)
    return true
  }

  /** Ignores the window from now on. When a process exits, only what its kernel has still arrives. */
  sendAll(now: number): void {
    this.window.becomeLifted()
    this.useWindow(now)
  }

  /** Sends what fits after the window has changed. */
  useWindow(now: number): void {
    this.connection.pipe.limitRecords?.(this.window.recordBytes)
    this.lanes.advance(now)
  }

  movedSlowly(now: number): void {
    this.slowAt = now
    this.peer.movedAt = now
  }

  /** Whether a transfer was under way on a slow line when we last heard from the peer. */
  get isSlow(): boolean {
    return this.lastReceivedAt - this.slowAt < this.limits.unansweredMs
  }

  receivedSubscriptions(now: number, hasMore: boolean): void {
    this.hasSubscribed ||= !hasMore
    this.isAnnouncing = hasMore
    // If we dialled, the peer sends its first `subscriptions` frame in reply to ours. That gives us
    // a second measurement of the round trip. If the peer dialled, this frame has only just opened
    // the link, so the measurement is zero and changes nothing.
    if (!this.isTimed) this.roundTripMs = Math.max(this.roundTripMs, now - this.openedAt)
    this.isTimed = true
  }

  /**
   * The extra time that short timeouts allow for a distant peer. It is capped, because a blocked
   * thread can inflate the measured round trip.
   */
  get allowanceMs(): number {
    return Math.ceil(Math.min(this.roundTripMs, this.limits.probeAfterMs))
  }

  /**
   * Whether the link has worked for a while. Merely opening a link does not reset the peer's count
   * of failed connections. If the network drops large packets, every link opens and then goes
   * silent.
   */
  get hasLasted(): boolean {
    return this.lastReceivedAt - this.openedAt >= this.limits.pingAfterMs
  }

  /**
   * Whether nothing has arrived on the link for too long. If gossip also reports the peer as failed
   * or left, one missed ping is enough, unless a saturated line may have dropped the gossip.
   */
  isSilent(now: number): boolean {
    if (this.peer.isPresent || this.isSlow) return this.silentMs(now) >= this.limits.silenceMs
    return now - Math.max(this.lastReceivedAt, this.wokeAt) >= 1.5 * this.limits.pingAfterMs
  }

  /** Shows that we are alive. A peer that may take the link for idle is also made to answer. */
  keepAlive(now: number): void {
    const { pingAfterMs } = this.limits
    if (this.isIdle) return
    if (this.silentMs(now) >= pingAfterMs) this.probe(now)
    else if (now - this.lastSentAt >= pingAfterMs) this.send(now, { type: 'ping' })
  }

  /** Whether all queued frames have been written to the socket. */
  get hasSentAllParts(): boolean {
    return this.lanes.queuedBytes === 0
  }
}

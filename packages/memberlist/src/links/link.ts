import { encodeFrame, type OutgoingFrame } from './frame.ts'
import { Lanes, type LargeFrame, type Pipe } from './lanes.ts'
import type { LinkLimits } from './limits.ts'

/** A probe is a request with an id that no other has. Every version answers it: "no handler". */
export const PROBE_ID = 0
const EMPTY = { id: PROBE_ID, form: 0, data: new Uint8Array(0) }
const PROBE = encodeFrame({ ...EMPTY, type: 'request', handler: '', key: undefined, timeoutMs: 0 })
const PROBE_ANSWER = encodeFrame({ ...EMPTY, type: 'response', outcome: 'no-handler' })

/** Another member, whether or not there is a link to it. */
export class Peer {
  /** The instance id of the process that last said goodbye under this name. */
  departedInstanceId: string | undefined
  readonly name: string
  /** Gossip reports it as a member that has links. */
  isPresent = false
  /** When gossip last reported it as gone, or it greeted us. */
  notedAt = 0
  link: Link | undefined
  attempt: DialAttempt | undefined
  retryAt = 0
  retries = 0
  /** Since when every dial has failed, or every link has broken early. */
  failingSince: number | undefined
  /** When we dialled or probed it, if nothing has come since. */
  awaitedSince: number | undefined
  /** That was more than `overdueMs` ago. */
  isOverdue = false
  /** Its end closed the last link. */
  hasHungUp = false
  /** How often its link was replaced lately because it had stalled, and when last. */
  stalls = { count: 0, at: 0 }
  /** We have warned that it cannot be reached. */
  isReported = false
  /** The instance of it that has published on topics that we subscribe to. */
  publisher: { readonly instanceId: string; isSilent: boolean } | undefined
  lastReceivedAt = 0
  /** When it was last behind, if it has delayed a publication. */
  excusedAt: number | undefined

  constructor(name: string) {
    this.name = name
  }

  /** Something has arrived from it. */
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

/** One dial. Its identity tells a late result from that of a later dial. */
export interface DialAttempt {
  readonly peer: Peer
  readonly since: number
  /** Its timeout counts from then, because our own thread was blocked before. */
  awakeSince: number
  /** How often our own thread has been blocked meanwhile. */
  blocks: number
  connection: Connection | undefined
  /** When it replaces the overdue link, if that stays silent. */
  opensAt?: number
}

/** One TCP connection, from its first byte on. */
export class Connection {
  readonly pipe: Pipe
  readonly since: number
  /** The peer that we dialled, or the one that its `hello` names. */
  peer: Peer | undefined
  /** Empty until the greeting has given it. */
  instanceId = ''
  /** The lower of both ends' highest versions. */
  version = 1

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
  /** How long the other end took to answer the greeting. */
  readonly roundTripMs: number
  /** Written to it, and not taken by the network yet. */
  readonly waitingBytes: number
}

/** An open link: the one connection that two members use, both ways. */
export class Link {
  readonly peer: Peer
  readonly connection: Connection
  readonly lanes: Lanes
  /** Of the process at the other end. */
  readonly instanceId: string
  /** How long the peer took to answer the greeting: an upper bound for a frame's travel time. */
  roundTripMs: number
  readonly openedAt: number
  /** The offset of the next entry of our log for this peer. */
  cursor = Number.POSITIVE_INFINITY
  /** The `serial` of the latest run that this peer has been sent. */
  lastSerial = 0
  /** When it is closed, so that the peer announces the subscriptions again that we had no room for. */
  reopensAt = Number.POSITIVE_INFINITY
  lastReceivedAt: number
  lastSentAt: number
  /** When something other than a ping last went over it. */
  lastUsedAt: number
  sentBye = false
  /** It has sent all its initial subscriptions. */
  hasSubscribed = false
  /** It has sent some subscriptions, and said that more will follow. */
  isAnnouncing = false
  /** Its application is behind with the messages that it has received. */
  hasBacklog = false
  /** What we last sent it about our own backlog. */
  sentBacklog = false
  probesAnswered = 0
  /** The bytes that were passed to `sendInOrder`, without the lengths, which lanes do not count. */
  handedBytes = 0
  private probesSent = 0
  private bytesSinceProbe = 0
  private unacknowledgedBytes = 0
  private isTimed = false
  private readonly limits: LinkLimits

  constructor(connection: Connection, peer: Peer, now: number, limits: LinkLimits) {
    this.connection = connection
    this.limits = limits
    this.lanes = new Lanes(connection.pipe, limits)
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

  /** Frames are sent in order, so all but the last `unsentBytes` have left. */
  get releasedBytes(): number {
    return this.handedBytes - this.lanes.unsentBytes
  }

  /** Returns the frame's progress if it travels in parts. */
  send(now: number, frame: OutgoingFrame): LargeFrame | undefined {
    this.lastSentAt = now
    if (frame.type !== 'ping') this.lastUsedAt = now
    const bytes = encodeFrame(frame)
    const large = this.lanes.write(bytes)
    this.count(now, bytes)
    return large
  }

  /** Like `send`, for a batch of requests or responses. */
  sendEncoded(now: number, frame: Uint8Array): LargeFrame | undefined {
    this.lastSentAt = now
    this.lastUsedAt = now
    return this.lanes.write(frame)
  }

  /** For positions and messages, which must not overtake each other. */
  sendInOrder(now: number, frame: Uint8Array): void {
    this.lastSentAt = now
    this.lastUsedAt = now
    this.handedBytes += frame.length - 4
    this.lanes.writeInOrder(frame)
    this.count(now, frame)
  }

  /** Returns what `probesAnswered` will be when the peer has read it. */
  probe(now: number): number {
    this.lastSentAt = now
    this.bytesSinceProbe = 0
    this.connection.pipe.write(PROBE)
    return ++this.probesSent
  }

  answerProbe(now: number): void {
    this.lastSentAt = now
    this.connection.pipe.write(PROBE_ANSWER)
  }

  receivedSubscriptions(now: number, hasMore: boolean): void {
    this.hasSubscribed ||= !hasMore
    this.isAnnouncing = hasMore
    // The first one answers ours, unless it opened the link.
    if (!this.isTimed) this.roundTripMs = Math.max(this.roundTripMs, now - this.openedAt)
    this.isTimed = true
  }

  /** What short timeouts add for a distant peer. A blocked thread can inflate the measured time. */
  get allowanceMs(): number {
    return Math.ceil(Math.min(this.roundTripMs, this.limits.probeAfterMs))
  }

  get version(): number {
    return this.connection.version
  }

  /** Whether messages keep their order across topics. Earlier peers prefer a late message to a gap. */
  get keepsOrder(): boolean {
    return this.version >= 5
  }

  /** A link that opens and then brings nothing is another failure, as where large packets get lost. */
  get hasLasted(): boolean {
    return this.lastReceivedAt - this.openedAt >= this.limits.pingAfterMs
  }

  /** On a slow network the peer's probe waits behind its own data, so much data is answered with a ping. */
  acknowledge(now: number, bytes: number): void {
    this.unacknowledgedBytes += bytes
    if (this.unacknowledgedBytes < this.limits.acknowledgeBytes) return
    this.unacknowledgedBytes = 0
    if (now - this.lastSentAt >= this.limits.probeAfterMs / 2) this.send(now, { type: 'ping' })
  }

  /** Version 1 does not acknowledge, so it gets probes between the data. */
  private count(now: number, frame: Uint8Array): void {
    if (this.version >= 2) return
    this.bytesSinceProbe += frame.length
    if (this.bytesSinceProbe >= this.limits.acknowledgeBytes) this.probe(now)
  }

  /** Nothing has come for too long. If gossip has lost the peer too, one late ping is enough. */
  isSilent(now: number): boolean {
    const { silenceMs, pingAfterMs } = this.limits
    return now - this.lastReceivedAt >= (this.peer.isPresent ? silenceMs : 1.5 * pingAfterMs)
  }

  /** No parts are waiting to be sent. */
  get hasAll(): boolean {
    return !this.lanes.isBehind && this.lanes.waitingBytes === 0
  }
}

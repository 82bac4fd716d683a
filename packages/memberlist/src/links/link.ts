import { encodeFrame, type Frame } from './frame.ts'
import { Lanes, type Parcel, type Pipe } from './lanes.ts'
import type { LinkLimits } from './limits.ts'

/** A probe is a request with an id that no other has. Every version answers it: "no handler". */
export const PROBE_ID = 0
const EMPTY = { id: PROBE_ID, form: 0, data: new Uint8Array(0) }
const PROBE = encodeFrame({ ...EMPTY, type: 'ask', handler: '', key: undefined, timeoutMs: 0 })
const PROBE_ANSWER = encodeFrame({ ...EMPTY, type: 'answer', outcome: 'no-handler' })

/** A member as the links see it: present or not, and on the way to a link or with one. */
export class Peer {
  /** The instance id of the process that last said goodbye under this name. */
  departedInstance: string | undefined
  readonly name: string
  /** Gossip says that it is there, and speaks links. */
  isPresent = false
  link: Link | undefined
  dialling: Dialling | undefined
  retryAt = 0
  retryMs = 0
  /** Since when no link has lasted. */
  failingSince: number | undefined
  /** When we dialled or probed it, if nothing has come since. */
  awaitedSince: number | undefined
  /** That was more than `overdueMs` ago. */
  isOverdue = false
  /** Its end closed the last link. */
  hasHungUp = false
  /** We have warned that it cannot be reached. */
  isReported = false
  /** The life of it that we know to publish on topics of ours. */
  publisher: { readonly life: string; isSilent: boolean } | undefined
  lastHeardAt = 0
  /** When it last was behind after it had held up a publication. */
  excusedAt: number | undefined

  constructor(name: string) {
    this.name = name
  }

  /** There is a sign of life. */
  answered(): void {
    this.awaitedSince = undefined
    this.isOverdue = false
    this.hasHungUp = false
  }

  /** What failed before no longer counts. */
  forgive(): void {
    this.retryMs = 0
    this.failingSince = undefined
    this.isReported = false
  }
}

/** An attempt of ours to connect; its identity tells a late answer from that of a later attempt. */
export interface Dialling {
  readonly peer: Peer
  readonly since: number
  connection: Connection | undefined
  /** When it replaces the overdue link, if that stays silent. */
  opensAt?: number
}

/** One TCP connection, from its first byte on. */
export class Connection {
  readonly pipe: Pipe
  readonly since: number
  /** Who is at the other end: as we dialled it, or as its `hello` says. */
  peer: Peer | undefined
  /** Which process that is; empty until it says so. */
  life = ''
  /** The lower of both ends' highest versions. */
  version = 1

  constructor(pipe: Pipe, since: number) {
    this.pipe = pipe
    this.since = since
  }

  send(frame: Frame): void {
    this.pipe.write(encodeFrame(frame))
  }
}

/** How an open link is doing. */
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
  readonly life: string
  /** How long the peer took to answer the greeting: a bound for what is on its way. */
  roundTripMs: number
  readonly openedAt: number
  /** The next entry of our log to be looked at for this peer. */
  place = Number.POSITIVE_INFINITY
  lastHeardAt: number
  lastSentAt: number
  /** When something other than a ping last went over it. */
  lastUsedAt: number
  saidBye = false
  /** It has said what it listens to. */
  hasListened = false
  /** Its application is behind with the messages that it has received. */
  hasBacklog = false
  /** We have told it the same of ours. */
  toldBacklog = false
  probesAnswered = 0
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
    this.life = connection.life
    this.roundTripMs = now - connection.since
    this.openedAt = now
    this.lastHeardAt = now
    this.lastSentAt = now
    this.lastUsedAt = now
  }

  /** Returns what still waits, if the frame is too large to go out at once. */
  send(now: number, frame: Frame): Parcel | undefined {
    this.lastSentAt = now
    if (frame.type !== 'ping') this.lastUsedAt = now
    const bytes = encodeFrame(frame)
    const parcel = this.lanes.write(bytes)
    this.count(now, bytes)
    return parcel
  }

  /** For all that is said of topics. */
  sendInOrder(now: number, frame: Uint8Array): void {
    this.lastSentAt = now
    this.lastUsedAt = now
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

  heardListens(now: number, hasMore: boolean): void {
    this.hasListened ||= !hasMore
    // The first one answers ours, unless it opened the link.
    if (!this.isTimed) this.roundTripMs = Math.max(this.roundTripMs, now - this.openedAt)
    this.isTimed = true
  }

  get version(): number {
    return this.connection.version
  }

  /** A link that opens and then brings nothing is another failure, as where large packets get lost. */
  get hasLasted(): boolean {
    return this.lastHeardAt - this.openedAt >= this.limits.pingAfterMs
  }

  /** On a slow network the peer's probe waits behind its own data, so much data gets a sign of life. */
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

  /** Nothing has come for too long. If gossip misses the peer as well, one ping that is late will do. */
  isSilent(now: number): boolean {
    const { silenceMs, pingAfterMs } = this.limits
    return now - this.lastHeardAt >= (this.peer.isPresent ? silenceMs : 1.5 * pingAfterMs)
  }

  /** The peer's connection took all that we had for it. */
  get hasAll(): boolean {
    return !this.lanes.isBehind && this.lanes.waitingBytes === 0
  }
}

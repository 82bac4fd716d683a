import { encodeFrame, type Frame } from './frame.ts'
import { Lanes, type Parcel, type Pipe } from './lanes.ts'
import type { LinkLimits } from './limits.ts'

/** A member as the links see it: present or not, and on the way to a link or with one. */
export class Peer {
  readonly name: string
  /** Gossip says that it is there, and speaks links. */
  isPresent = false
  link: Link | undefined
  dialling: Dialling | undefined
  retryAt = 0
  retryMs = 0
  /** Since when no link has lasted. */
  failingSince: number | undefined
  /** We have said so. */
  isReported = false
  /** The life of it that we know to publish on topics of ours. */
  publisher: { readonly life: string; isSilent: boolean } | undefined
  lastHeardAt = 0
  /** When it last was behind after it had held up a publication. */
  excusedAt: number | undefined

  constructor(name: string) {
    this.name = name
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
}

/** One TCP connection, from its first byte on. */
export class Connection {
  readonly pipe: Pipe
  readonly since: number
  /** Who is at the other end: as we dialled it, or as its `hello` says. */
  peer: Peer | undefined
  /** Which process that is; empty until it says so. */
  life = ''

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
    return this.lanes.write(encodeFrame(frame))
  }

  /** For all that is said of topics. */
  sendInOrder(now: number, frame: Uint8Array): void {
    this.lastSentAt = now
    this.lastUsedAt = now
    this.lanes.writeInOrder(frame)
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

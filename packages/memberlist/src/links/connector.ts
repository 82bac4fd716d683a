import type { Frame, FrameOf } from './frame.ts'
import type { Pipe } from './lanes.ts'
import type { LinkLimits } from './limits.ts'
import { Connection, type Dialling, Link, Peer } from './link.ts'

/** The version of the frames that we write; a link speaks the lower of both sides' highest. */
const VERSION = 2
/** How long an attempt of ours that does not get through keeps out one of the peer. */
const OUR_TURN_MS = 1_000

export interface ConnectorOptions {
  readonly name: string
  /** 8 random bytes in hex, drawn when the process starts. */
  readonly life: string
  /** From 0 up to 1. */
  readonly random: () => number
  readonly limits: LinkLimits
  /** The highest version to speak; tests set an earlier one. */
  readonly version?: number
}

/** What the connector asks and tells the rest of the links. */
export interface ConnectorHooks {
  /** To be answered by `dialled` or `dialFailed`. */
  dial(dialling: Dialling): void
  /** Whether we have something to say to that peer. */
  isNeeded(peer: Peer): boolean
  /** There is something to do in `tick` by then. */
  wakeAfter(now: number, delayMs: number): void
  opened(now: number, link: Link): void
  closed(now: number, link: Link): void
  /** Gossip says that it is gone, and there is no link that says otherwise. */
  lost(now: number, peer: Peer): void
  /** There are more peers than links, so from now on they take turns. Told once. */
  crowded(): void
}

/**
 * One link for each peer, opened by whoever first has something to say.
 *
 *   dialler    connects ─ hello ──────────▶            ◀── open at `welcome` ─ listens ─▶
 *   acceptor              ◀────────── welcome                              open at `listens`
 *
 * The acceptor waits for `listens` because a process that has died cannot send it: a late `hello` of
 * one would otherwise take the place of its successor. When both dial at once, the one whose name is
 * smaller goes first. Whichever connection opens closes all others with that peer.
 *
 * Beside a link that is overdue, a second connection is dialled. It replaces the link only if the peer
 * answers there and still not on the link. A peer whose thread was blocked answers on both.
 */
export class Connector {
  readonly peers = new Map<string, Peer>()
  isLeaving = false
  private isCrowded = false
  private readonly options: ConnectorOptions
  private readonly hooks: ConnectorHooks
  /** Connections of others that are not open yet. Bound: what the listener lets in. */
  private readonly greeting = new Set<Connection>()

  /** Peers that we are dialling. Bound: `limits.attempts`. */
  private readonly attempts = new Set<Peer>()

  constructor(options: ConnectorOptions, hooks: ConnectorHooks) {
    this.options = options
    this.hooks = hooks
  }

  peer(name: string): Peer {
    const known = this.peers.get(name)
    if (known !== undefined) return known
    const peer = new Peer(name)
    this.peers.set(name, peer)
    return peer
  }

  /** Peers that are gone are kept for a while, since most come back. Returns those that are forgotten. */
  remember(latest: Peer): Peer[] {
    const { peers } = this
    peers.delete(latest.name)
    peers.set(latest.name, latest)
    const absent = [...peers.values()].filter(({ isPresent }) => !isPresent)
    const tooMany = Math.max(0, absent.length - this.options.limits.absentPeers)
    const forgotten = absent.filter(({ link }) => link === undefined).slice(0, tooMany)
    for (const { name } of forgotten) peers.delete(name)
    return forgotten
  }

  dialIfNeeded(now: number, peer: Peer): void {
    const isPossible = peer.isPresent && !this.isLeaving && now >= peer.retryAt
    if (!isPossible || peer.dialling !== undefined) return
    if (this.attempts.size >= this.options.limits.attempts || !this.needsConnection(peer)) return
    peer.awaitedSince ??= now
    peer.dialling = { peer, since: now, connection: undefined }
    this.attempts.add(peer)
    this.hooks.wakeAfter(now, this.options.limits.greetingMs)
    this.hooks.dial(peer.dialling)
  }

  /** Something came on the peer's link, so that needs no replacement. */
  answered(now: number, peer: Peer): void {
    peer.answered()
    peer.dialling?.connection?.pipe.close()
    this.endAttempt(now, peer)
  }

  dialled(now: number, dialling: Dialling, pipe: Pipe): Connection {
    const { peer } = dialling
    const connection = new Connection(pipe, now)
    if (peer.dialling !== dialling) {
      pipe.close()
      return connection
    }
    dialling.connection = connection
    connection.peer = peer
    const { name, life, version = VERSION } = this.options
    connection.send({ type: 'hello', from: name, to: peer.name, life, version })
    return connection
  }

  dialFailed(now: number, dialling: Dialling): void {
    if (dialling.peer.dialling === dialling) this.retryLater(now, dialling.peer)
  }

  accepted(now: number, pipe: Pipe): Connection {
    const connection = new Connection(pipe, now)
    this.greeting.add(connection)
    this.hooks.wakeAfter(now, this.options.limits.greetingMs)
    return connection
  }

  /** A frame on a connection that is not open. False: it has no place there. */
  greeted(now: number, connection: Connection, frame: Frame): boolean {
    const { peer } = connection
    if (frame.type === 'hello' && peer === undefined && this.greeting.has(connection)) {
      return this.answer(now, connection, frame)
    }
    if (peer === undefined) return false
    if (frame.type === 'welcome' && peer.dialling?.connection === connection) {
      connection.life = frame.life
      connection.version = frame.version
      if (peer.link?.life === frame.life) {
        peer.dialling.opensAt = now + this.options.limits.replaceAfterMs
        this.hooks.wakeAfter(now, this.options.limits.replaceAfterMs)
      } else this.open(now, connection, peer)
      return true
    }
    if (frame.type !== 'listens' || !this.greeting.has(connection)) return false
    this.open(now, connection, peer)
    return true
  }

  /** The connection ended, by whomever. */
  closed(now: number, connection: Connection): void {
    this.greeting.delete(connection)
    const { peer } = connection
    if (peer?.dialling?.connection === connection) this.retryLater(now, peer)
    if (peer?.link?.connection !== connection) return
    peer.hasHungUp = true
    this.drop(now, peer.link)
  }

  close(now: number, connection: Connection): void {
    connection.pipe.close()
    this.closed(now, connection)
  }

  /** @param isTooMuch for one of the two: they wait as long as may be before they try again */
  drop(now: number, link: Link, isTooMuch = false): void {
    const { peer } = link
    this.end(now, link)
    if (isTooMuch || (link.hasLasted && !peer.isOverdue)) peer.forgive()
    if (isTooMuch) peer.retryMs = this.options.limits.longestRetryMs
    if (peer.dialling === undefined) this.retryLater(now, peer)
    if (isTooMuch) {
      // Taking turns is no failure.
      peer.failingSince = undefined
      peer.answered()
    }
    if (!peer.isPresent) this.hooks.lost(now, peer)
  }

  /** Gives up what takes too long, and dials again where it is time. */
  tick(now: number): void {
    for (const connection of this.greeting) {
      if (now - connection.since >= this.options.limits.greetingMs) this.close(now, connection)
    }
    for (const peer of this.peers.values()) {
      const { dialling } = peer
      if (dialling?.opensAt !== undefined && dialling.connection !== undefined) {
        if (now >= dialling.opensAt) this.open(now, dialling.connection, peer)
        else this.hooks.wakeAfter(now, Math.ceil(dialling.opensAt - now))
      } else if (dialling !== undefined && now - dialling.since >= this.options.limits.greetingMs) {
        this.retryLater(now, peer)
        dialling.connection?.pipe.close()
      }
      this.dialIfNeeded(now, peer)
    }
  }

  /** A peer in trouble is dialled without a need, since only that can show that it is back. */
  private needsConnection(peer: Peer): boolean {
    if (peer.link !== undefined) return peer.isOverdue
    return peer.failingSince !== undefined || this.hooks.isNeeded(peer)
  }

  private answer(now: number, connection: Connection, hello: FrameOf<'hello'>): boolean {
    const { name, life, version = VERSION } = this.options
    // The address belongs to another process than the peer thinks.
    if (hello.to !== name || hello.from === name || this.isLeaving) return false
    const peer = this.peer(hello.from)
    const { dialling } = peer
    if (dialling !== undefined && name < peer.name) {
      const isOurTurn = dialling.connection !== undefined || now - dialling.since < OUR_TURN_MS
      if (isOurTurn) return false
      // It gets through and we do not, as where a firewall lets nobody in at its end.
      this.endAttempt(now, peer)
    }
    connection.peer = peer
    connection.life = hello.life
    connection.version = Math.min(version, hello.version)
    connection.send({ type: 'welcome', life, version: connection.version })
    return true
  }

  private open(now: number, connection: Connection, peer: Peer): void {
    // A replacement that was being greeted during the goodbye would deliver the whole log again.
    if (connection.life === peer.departedInstance) {
      this.close(now, connection)
      return
    }
    this.greeting.delete(connection)
    for (const other of this.greeting) if (other.peer === peer) this.close(now, other)
    const ours = peer.dialling?.connection
    this.endAttempt(now, peer)
    if (ours !== connection) ours?.pipe.close()
    const former = peer.link
    // Whoever hears that the former link has ended must not cause another dial.
    peer.retryAt = Number.POSITIVE_INFINITY
    if (former !== undefined) this.end(now, former)
    peer.answered()
    peer.retryAt = now
    peer.link = new Link(connection, peer, now, this.options.limits)
    // The greeting of a replacement includes a wait.
    if (former?.life === connection.life) peer.link.roundTripMs = former.roundTripMs
    this.makeRoom(now, peer.link)
    this.hooks.opened(now, peer.link)
  }

  /** Others had to wait for their place, so those that nobody uses go first. */
  private makeRoom(now: number, newest: Link): void {
    const links = [...this.peers.values()].flatMap(({ link }) => link ?? [])
    if (links.length <= this.options.limits.links) return
    if (!this.isCrowded) this.hooks.crowded()
    this.isCrowded = true
    const others = links.filter((link) => link !== newest)
    const idlest = others.reduce((one, other) => (other.lastUsedAt < one.lastUsedAt ? other : one))
    idlest.connection.send({ type: 'bye', reason: 'limit' })
    this.drop(now, idlest, true)
  }

  private end(now: number, link: Link): void {
    link.peer.link = undefined
    link.connection.pipe.close()
    this.hooks.closed(now, link)
  }

  private endAttempt(now: number, peer: Peer): void {
    peer.dialling = undefined
    const wereAll = this.attempts.size >= this.options.limits.attempts
    // Others may have waited for it.
    if (this.attempts.delete(peer) && wereAll) this.hooks.wakeAfter(now, 0)
  }

  private retryLater(now: number, peer: Peer): void {
    const { retryMs, longestRetryMs } = this.options.limits
    const waitedMs = now - (peer.dialling?.since ?? now)
    this.endAttempt(now, peer)
    peer.failingSince ??= now
    peer.retryMs = Math.min(longestRetryMs, Math.max(retryMs, peer.retryMs * 2))
    const delayMs = Math.max(0, peer.retryMs * (0.5 + this.options.random()) - waitedMs)
    peer.retryAt = now + delayMs
    this.hooks.wakeAfter(now, delayMs)
  }
}

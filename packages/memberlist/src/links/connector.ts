import { backoff } from '../backoff.ts'
import type { Frame, FrameOf } from './frame.ts'
import type { Pipe } from './lanes.ts'
import type { LinkLimits } from './limits.ts'
import { Connection, type DialAttempt, Link, Peer } from './link.ts'

/** The version of the link protocol. A peer offers its highest, and we refuse any lower one. */
export const VERSION = 6
/**
 * If two members dial each other at once, the member with the smaller name has priority. It loses
 * that priority once it has waited this long for an answer. See `isOurTurn` for the exceptions.
 */
const OUR_TURN_MS = 1_000
/** If the periodic check runs this late, we assume that our thread was blocked. */
const BLOCKED_MS = 100
/**
 * Limits how often a dial's timeout restarts after our thread was blocked. Each event loop turn may
 * be blocked, and a dial needs fewer turns than this, including TLS and the link's handshake.
 */
const DIAL_STEPS = 7
/**
 * We warn after replacing `count` stalled links to one peer, each within `apartMs` of the previous
 * one.
 */
const STALLS = { count: 3, apartMs: 300_000 }

export interface ConnectorOptions {
  readonly name: string
  /** Identifies this process: 8 random bytes in hex, generated at startup. */
  readonly instanceId: string
  /** Returns a random number from 0 up to, but not including, 1. */
  readonly random: () => number
  readonly limits: LinkLimits
}

/** The dials that the connector requests from the driver of the links, and the events that it reports. */
export interface ConnectorEffects {
  /** Connects to the peer. The driver then calls `Connector.dialled` or `Connector.dialFailed`. */
  dial(attempt: DialAttempt): void
  /**
   * Reports, once, that the number of open links has exceeded `limits.links`. Each further link
   * closes the least recently used one.
   */
  crowded(): void
  /** Reports, once per series of stalls, that links to the peer keep stalling although new ones open. */
  stalling(peer: string): void
  /** Reports a peer that we refuse because its release is too old. */
  outdated(peer: string): void
  /**
   * Reports that a process which announced its exit has ended: its kernel closed the connection.
   */
  exited?(peer: string, instanceId: string): void
}

/** The callbacks through which the connector calls `Links`, which owns it. */
export interface ConnectorHooks {
  /**
   * Whether we need a link to this peer, to send it something or to resume receiving its messages.
   */
  isNeeded(peer: Peer): boolean
  /** Requests a call of `tick` within `delayMs`. */
  wakeAfter(now: number, delayMs: number): void
  opened(now: number, link: Link): void
  closed(now: number, link: Link): void
  /** Reports a peer that has no link, and that gossip does not list as a current member. */
  lost(now: number, peer: Peer): void
}

/**
 * Maintains one link to each peer. The side that first needs the link opens it, with a handshake
 * that we call the greeting:
 *
 * 1. The dialling side sends `hello`.
 * 2. The accepting side replies with `welcome`, which opens the link for the dialling side.
 * 3. The dialling side sends `subscriptions`, which opens the link for the accepting side.
 *
 * The third step shows that the dialling process is still alive. Without it, a delayed `hello` from
 * a dead process could replace the link to its successor. When both sides dial at once, the one
 * with the smaller name wins. The connection that opens closes all others to the same peer.
 *
 * If a probe on a link goes unanswered, we dial a second connection. It replaces the link only if
 * the peer answers on it while the old link stays silent. A peer whose thread was merely blocked
 * answers on both.
 *
 * A process whose event loop is often blocked needs a long time for a handshake, because each step
 * waits for a block to end. A peer's dial to such a busy process may time out, after 5 s. So we
 * give the busy process's own dial more time:
 *
 * - Its timeout restarts after each block, up to six times.
 * - If the busy process has the smaller name, its dial keeps priority over the peer's dial.
 * - Once the connection's first bytes have arrived, the peer waits a minute for TLS, and another
 *   minute for the greeting.
 */
export class Connector {
  readonly peers = new Map<string, Peer>()
  isLeaving = false
  /** Whether our `bye` asks the peers to wait for this process to exit. */
  isExiting = false
  /**
   * The connections to exiting peers, which `awaitExit` keeps open, with their deadlines. The map
   * holds at most `limits.links` entries.
   */
  readonly exiting = new Map<Connection, number>()
  private resumes = 0
  private isCrowded = false
  private readonly options: ConnectorOptions
  private readonly effects: ConnectorEffects
  private readonly hooks: ConnectorHooks
  /**
   * The incoming connections that have not finished the link's handshake. Their number has no
   * limit: the listener's limits apply only until a connection has passed the check of the key and
   * label. `tick` closes the connections that are older than `slowGreetingMs`.
   */
  private readonly greeting = new Set<Connection>()

  /** The peers that we are dialling, at most `limits.attempts`. */
  private readonly attempts = new Set<Peer>()

  constructor(options: ConnectorOptions, effects: ConnectorEffects, hooks: ConnectorHooks) {
    this.options = options
    this.effects = effects
    this.hooks = hooks
  }

  /** Whether there is a peer or a connection whose timeouts `tick` has to check. */
  get needsTicks(): boolean {
    return this.peers.size + this.exiting.size + this.greeting.size > 0
  }

  peer(name: string): Peer {
    const known = this.peers.get(name)
    if (known !== undefined) return known
    const peer = new Peer(name)
    this.peers.set(name, peer)
    return peer
  }

  /**
   * Forgets a peer that has been gone for `absentMs`, and returns whether it did. The delay is
   * there because most peers come back.
   */
  forgetIfGone(now: number, peer: Peer): boolean {
    if (peer.isPresent || peer.link !== undefined || peer.attempt !== undefined) return false
    const silentMs = now - Math.max(peer.notedAt, peer.lastReceivedAt)
    return silentMs >= this.options.limits.absentMs && this.peers.delete(peer.name)
  }

  dialIfNeeded(now: number, peer: Peer): void {
    const isPossible = peer.isPresent && !this.isLeaving && now >= peer.retryAt
    if (!isPossible || peer.attempt !== undefined) return
    if (this.attempts.size >= this.options.limits.attempts || !this.needsConnection(peer)) return
    if (this.isTheirTurn(now, peer)) return
    peer.awaitedSince ??= now
    peer.attempt = { peer, since: now, awakeSince: now, blocks: 0, connection: undefined }
    this.attempts.add(peer)
    this.hooks.wakeAfter(now, this.options.limits.greetingMs)
    this.effects.dial(peer.attempt)
  }

  /**
   * Records that a frame has arrived on the peer's existing link. That link works, so no
   * replacement is needed.
   */
  answered(now: number, peer: Peer): void {
    peer.answered()
    peer.attempt?.connection?.pipe.close()
    this.endAttempt(now, peer)
  }

  dialled(now: number, attempt: DialAttempt, pipe: Pipe): Connection {
    const { peer } = attempt
    const connection = new Connection(pipe, now)
    if (peer.attempt !== attempt) {
      pipe.close()
      return connection
    }
    attempt.connection = connection
    connection.peer = peer
    const { name, instanceId } = this.options
    connection.send({ type: 'hello', from: name, to: peer.name, instanceId, version: VERSION })
    return connection
  }

  dialFailed(now: number, attempt: DialAttempt): void {
    if (attempt.peer.attempt === attempt) this.retryLater(now, attempt.peer)
  }

  accepted(now: number, pipe: Pipe): Connection {
    const connection = new Connection(pipe, now)
    this.greeting.add(connection)
    this.hooks.wakeAfter(now, this.options.limits.slowGreetingMs)
    return connection
  }

  /**
   * Handles a frame on a connection that is not a link yet. Returns false to refuse the connection.
   */
  greeted(now: number, connection: Connection, frame: Frame): boolean {
    const { peer } = connection
    if (frame.type === 'hello' && peer === undefined && this.greeting.has(connection)) {
      return this.welcome(now, connection, frame)
    }
    if (peer === undefined) return false
    if (frame.type === 'welcome' && peer.attempt?.connection === connection) {
      if (!this.checkVersion(peer, frame)) return false
      connection.instanceId = frame.instanceId
      if (peer.link?.instanceId === frame.instanceId) {
        // A link that has not answered since it was idle has most likely been dropped.
        const { allowanceMs, unprovenAfter } = peer.link
        const waitMs =
          this.options.limits.replaceAfterMs + (unprovenAfter === undefined ? allowanceMs : 0)
        peer.attempt.opensAt = now + waitMs
        this.hooks.wakeAfter(now, waitMs)
      } else this.open(now, connection, peer)
      return true
    }
    if (frame.type !== 'subscriptions' || !this.greeting.has(connection)) return false
    this.open(now, connection, peer)
    return true
  }

  /** Handles the end of a connection, whichever side closed it. */
  closed(now: number, connection: Connection): void {
    this.greeting.delete(connection)
    const { peer } = connection
    if (this.exiting.delete(connection) && peer)
      this.effects.exited?.(peer.name, connection.instanceId)
    if (peer?.attempt?.connection === connection) this.retryLater(now, peer)
    if (peer?.link?.connection !== connection) return
    peer.hasHungUp = true
    this.drop(now, peer.link)
  }

  /**
   * Keeps a departing peer's connection open, so that its closing shows that the process has
   * exited.
   */
  awaitExit(now: number, { connection }: Link): void {
    const { exitMs, links } = this.options.limits
    if (this.exiting.size < links) this.exiting.set(connection, now + exitMs)
  }

  close(now: number, connection: Connection): void {
    // If we close the connection ourselves, that is no evidence that the peer has exited.
    this.exiting.delete(connection)
    connection.pipe.close()
    this.closed(now, connection)
  }

  /** Closes a connection whose peer broke the protocol or a limit. */
  refuse(now: number, connection: Connection, reason: FrameOf<'bye'>['reason']): void {
    if (connection.peer?.link?.connection === connection) connection.send({ type: 'bye', reason })
    this.close(now, connection)
  }

  /**
   * Closes a link, and schedules the next dial.
   * @param isOverLimit whether either side has reached a limit; the next dial then waits the
   * maximum time
   */
  drop(now: number, link: Link, isOverLimit = false): void {
    const { peer } = link
    this.end(now, link)
    if (isOverLimit || (link.hasLasted && !peer.isOverdue)) peer.resetFailures()
    if (isOverLimit) peer.retries = Number.POSITIVE_INFINITY
    if (peer.attempt === undefined) this.retryLater(now, peer)
    if (isOverLimit) {
      // A link that was closed because of a limit does not count as a failure of the peer.
      peer.failingSince = undefined
      peer.answered()
    }
    if (!peer.isPresent) this.hooks.lost(now, peer)
  }

  /**
   * Restarts the timeouts of running dials after our thread was blocked, at most `DIAL_STEPS` - 1
   * times for each dial.
   */
  noteDelay(now: number, lateMs: number): void {
    if (lateMs < BLOCKED_MS) return
    for (const { attempt } of this.attempts) {
      if (attempt === undefined || now - attempt.awakeSince < BLOCKED_MS) continue
      if (++attempt.blocks < DIAL_STEPS) attempt.awakeSince = now
    }
  }

  /**
   * Closes the connections and dials that have timed out, and dials the peers whose retry delay has
   * passed.
   */
  tick(now: number): void {
    const { greetingMs, slowGreetingMs } = this.options.limits
    for (const connection of this.greeting) {
      if (now - connection.since >= slowGreetingMs) this.close(now, connection)
    }
    for (const [connection, until] of this.exiting) if (now >= until) this.close(now, connection)
    for (const peer of this.peers.values()) {
      const { attempt } = peer
      if (attempt?.opensAt !== undefined && attempt.connection !== undefined) {
        if (now >= attempt.opensAt) this.open(now, attempt.connection, peer)
        else this.hooks.wakeAfter(now, Math.ceil(attempt.opensAt - now))
      } else if (attempt !== undefined && now - attempt.awakeSince >= greetingMs) {
        this.retryLater(now, peer)
        attempt.connection?.pipe.close()
      }
      this.dialIfNeeded(now, peer)
    }
  }

  /**
   * Whether to dial the peer. A peer whose connections have been failing is dialled even if we have
   * nothing to send, since only a dial shows that it is reachable again.
   */
  private needsConnection(peer: Peer): boolean {
    if (peer.link !== undefined) return peer.isOverdue
    return peer.failingSince !== undefined || this.hooks.isNeeded(peer)
  }

  private welcome(now: number, connection: Connection, hello: FrameOf<'hello'>): boolean {
    const { name, instanceId } = this.options
    // Refuse the `hello` if it is addressed to another member, if it comes from ourselves, or if we
    // are leaving.
    if (hello.to !== name || hello.from === name || this.isLeaving) return false
    const peer = this.peer(hello.from)
    peer.notedAt = now
    if (!this.checkVersion(peer, hello)) return false
    const { attempt, link } = peer
    // Our dial has won, but the peer does not know that yet. Its own dial would replace the link,
    // and lose the requests that we have written to it.
    const hasWon = link?.instanceId === hello.instanceId && !link.hasSubscribed
    if (hasWon && name < peer.name && now - link.openedAt < OUR_TURN_MS) return false
    // The peer doubts its link. A busy process postpones its writes, so our answer on that link
    // must leave before the `welcome` does, or the peer would replace a link that works.
    if (link?.instanceId === hello.instanceId) link.connection.pipe.writeNow?.()
    if (attempt !== undefined && name < peer.name) {
      if (this.isOurTurn(now, attempt)) return false
      // The peer's dial has reached us while ours has not succeeded, so abandon our dial. The peer
      // may be busy, or behind a firewall that blocks incoming connections.
      this.endAttempt(now, peer)
      attempt.connection?.pipe.close()
    }
    connection.peer = peer
    connection.instanceId = hello.instanceId
    connection.send({ type: 'welcome', instanceId, version: VERSION })
    return true
  }

  /** Returns whether the peer's process can have a link with us, and reports it if not. */
  private checkVersion(peer: Peer, { version }: FrameOf<'hello' | 'welcome'>): boolean {
    if (version >= VERSION) return true
    if (!peer.isReported) this.effects.outdated(peer.name)
    peer.isReported = true
    return false
  }

  /**
   * Whether our dial has priority over the peer's simultaneous dial. Ours keeps its priority while
   * this process is busy, because the peer's dial would time out before we could complete the
   * handshake.
   */
  private isOurTurn(now: number, { peer, since, blocks, opensAt }: DialAttempt): boolean {
    const isBusy = blocks > 0 && blocks < DIAL_STEPS
    return isBusy || opensAt !== undefined || now - (peer.awaitedSince ?? since) < OUR_TURN_MS
  }

  /**
   * Whether we have just welcomed a dial of the peer, over which ours would have priority. If we
   * dialled now, each side could open a different connection, and close the other.
   */
  private isTheirTurn(now: number, peer: Peer): boolean {
    if (this.options.name > peer.name) return false
    for (const connection of this.greeting) {
      if (connection.peer !== peer || now - connection.since >= OUR_TURN_MS) continue
      this.hooks.wakeAfter(now, this.options.limits.retryMs)
      return true
    }
    return false
  }

  private open(now: number, connection: Connection, peer: Peer): void {
    // Do not open a link to a process that sent `bye` while this connection was in its handshake.
    // Its `bye` made us forget which of its messages we have received. On a new link, it would
    // therefore send its whole message log again.
    if (connection.instanceId === peer.departedInstanceId) {
      this.close(now, connection)
      return
    }
    this.greeting.delete(connection)
    for (const other of this.greeting) if (other.peer === peer) this.close(now, other)
    const ours = peer.attempt?.connection
    this.endAttempt(now, peer)
    if (ours !== connection) ours?.pipe.close()
    const former = peer.link
    // Closing the old link runs callbacks, which must not start another dial.
    peer.retryAt = Number.POSITIVE_INFINITY
    if (former !== undefined) this.end(now, former)
    peer.answered()
    peer.retryAt = now
    peer.link = new Link(connection, peer, now, this.options.limits, () => ++this.resumes)
    if (former?.instanceId === connection.instanceId) {
      // Keep the old round-trip time. The new measurement is too high, because a replacement
      // connection first waits for the old link to answer.
      peer.link.roundTripMs = former.roundTripMs
      this.countStall(now, peer)
    }
    this.makeRoom(now, peer.link)
    this.hooks.opened(now, peer.link)
  }

  /**
   * Counts links that were replaced after stalling. If a network drops only large packets, every
   * handshake succeeds, so we would otherwise never warn about the peer.
   */
  private countStall(now: number, peer: Peer): void {
    const { count, at } = peer.stalls
    peer.stalls = { count: now - at < STALLS.apartMs ? count + 1 : 1, at: now }
    if (peer.stalls.count === STALLS.count) this.effects.stalling(peer.name)
  }

  /** Closes the least recently used link if there are too many. */
  private makeRoom(now: number, newest: Link): void {
    const links = [...this.peers.values()].flatMap(({ link }) => link ?? [])
    if (links.length <= this.options.limits.links) return
    if (!this.isCrowded) this.effects.crowded()
    this.isCrowded = true
    const others = links.filter((link) => link !== newest)
    const idlest = others.reduce((one, other) => (other.lastUsedAt < one.lastUsedAt ? other : one))
    idlest.connection.send({ type: 'bye', reason: 'limit' })
    this.drop(now, idlest, true)
  }

  private end(now: number, link: Link): void {
    link.peer.link = undefined
    link.peer.awaitedSince &&= Math.min(link.peer.awaitedSince, now)
    if (!this.exiting.has(link.connection)) link.connection.pipe.close()
    this.hooks.closed(now, link)
  }

  private endAttempt(now: number, peer: Peer): void {
    peer.attempt = undefined
    const wereAll = this.attempts.size >= this.options.limits.attempts
    // Other peers may have been waiting for a free dial slot.
    if (this.attempts.delete(peer) && wereAll) this.hooks.wakeAfter(now, 0)
  }

  private retryLater(now: number, peer: Peer): void {
    const { retryMs, longestRetryMs } = this.options.limits
    const waitedMs = now - (peer.attempt?.since ?? now)
    this.endAttempt(now, peer)
    peer.failingSince ??= now
    const pauseMs = backoff(retryMs, longestRetryMs)(peer.retries++)
    const delayMs = Math.max(0, pauseMs * (0.5 + this.options.random()) - waitedMs)
    peer.retryAt = now + delayMs
    this.hooks.wakeAfter(now, delayMs)
  }
}

import { Alarm } from './alarm.ts'
import { Arrivals } from './arrivals.ts'
import {
  type AskEffects,
  Asks,
  type GivenAnswer,
  type GiveUp,
  type Question,
  type Request,
  timeoutOf,
} from './asks.ts'
import { checkRequest } from './checks.ts'
import { Connector, type ConnectorOptions } from './connector.ts'
import { decodeFrame, type Frame, type FrameOf } from './frame.ts'
import type { Pipe } from './lanes.ts'
import { type LinkLimits, linkLimits } from './limits.ts'
import {
  type Connection,
  type Dialling,
  type Link,
  type LinkState,
  type Peer,
  PROBE_ID,
} from './link.ts'
import { Liveness } from './liveness.ts'
import type { Publication } from './publisher.ts'
import type { SubscriberEffects } from './subscriber.ts'
import { Topics } from './topics.ts'

/** What the links want done. */
export interface LinkEffects extends SubscriberEffects, AskEffects {
  /** Connect to that peer, and say `dialled` or `dialFailed`. */
  dial(dialling: Dialling): void
  /**
   * Connecting to that peer has failed for 8 s, though gossip says that it is there. Told once, until
   * it succeeds.
   */
  unreachable(peer: string): void
  /** There are more peers than links, so from now on they take turns. Told once. */
  crowded(): void
  /** Call `tick` after so many ms, and not at the time that was asked for before. */
  wakeAfter(delayMs: number): void
}

/** Links that were quiet for long are looked at this often. */
const WATCH_MS = 1_000

export type LinksOptions = Omit<ConnectorOptions, 'limits'> & {
  /** Smaller ones for tests. */
  readonly limits?: LinkLimits
}

/**
 * The links of one member: topics over one kept connection with each peer.
 *
 * A program without I/O, as the membership protocol is. Each call is synchronous and is given the
 * time (monotonic ms); what follows from it goes out through `LinkEffects` and the pipes. Those
 * that reach the application may publish, subscribe, ask and answer within the call; the others may
 * not call back.
 *
 * What holds for each subscriber, topic and publisher's life:
 *
 *   order      the numbers that it gets only rise
 *   cover      what is published after it subscribed arrives, or a gap is told afterwards; unless the
 *              publisher died before it ever got through
 *   time       a gap is told at the latest 15 s after the last contact with a publisher that it knows
 *   calm       without a fault there is no gap
 *   recovery   once the faults are over, every new message arrives
 */
export class Links {
  readonly liveness: Liveness
  readonly topics: Topics
  private readonly connector: Connector
  private readonly asks: Asks
  private readonly arrivals: Arrivals
  private readonly limits: LinkLimits
  private readonly alarm: Alarm

  constructor(options: LinksOptions, effects: LinkEffects) {
    this.alarm = new Alarm((delayMs) => effects.wakeAfter(delayMs))
    this.limits = options.limits ?? linkLimits
    this.asks = new Asks(effects, this.limits)
    this.arrivals = new Arrivals(this.limits)
    this.connector = new Connector(
      { ...options, limits: this.limits },
      {
        dial: (dialling) => effects.dial(dialling),
        wakeAfter: (now, delayMs) => this.alarm.watchAfter(now, delayMs),
        isNeeded: (peer) =>
          this.topics.publisher.hasPublished ||
          peer.publisher !== undefined ||
          this.asks.isWaiting(peer),
        opened: (now, link) => this.opened(now, link),
        closed: (now, link) => {
          this.topics.closed(now, link)
          this.asks.closed(link)
          if (this.connector.isLeaving) this.asks.lost(link.peer)
          this.arrivals.closed(now, link)
        },
        lost: (now, peer) => this.lost(now, peer),
        crowded: () => effects.crowded(),
      },
    )
    this.topics = new Topics(this.connector, this.alarm, this.limits, effects)
    this.liveness = new Liveness(this.connector.peers, this.limits, (name) =>
      effects.unreachable(name),
    )
  }

  // What the application asks for.

  /** @param settled told how many peers listen, once every connection took it */
  publish(
    now: number,
    topic: string,
    publication: Publication,
    settled: (receivers: number) => void,
  ): void {
    this.topics.append(now, topic, publication, settled)
    this.topics.flush(now)
  }

  subscribe(now: number, topic: string): void {
    this.topics.subscriber.subscribe(now, topic)
  }

  unsubscribe(now: number, topic: string): void {
    this.topics.subscriber.unsubscribe(now, topic)
  }

  /** Tells a publisher whether the application is behind with its messages, so that it slows down. */
  setBacklog(now: number, name: string, hasBacklog: boolean): void {
    const link = this.connector.peers.get(name)?.link
    if (link === undefined || link.version < 2 || link.toldBacklog === hasBacklog) return
    link.toldBacklog = hasBacklog
    link.send(now, { type: 'backlog', hasBacklog })
  }

  /**
   * Asks that member, which may be dialled for it. Returns what gives the question up; undefined: too
   * many are under way.
   */
  ask(now: number, name: string, question: Question): GiveUp | undefined {
    checkRequest(question, this.limits)
    const peer = this.connector.peer(name)
    const isPossible = peer.isPresent && !this.connector.isLeaving
    if (!isPossible && peer.link === undefined) {
      question.answered({ outcome: 'unsent' })
      return () => true
    }
    const giveUp = this.asks.ask(now, peer, question)
    this.alarm.ringAfter(now, timeoutOf(question))
    this.connector.dialIfNeeded(now, peer)
    return giveUp
  }

  answer(now: number, request: Request, answer: GivenAnswer): void {
    if (this.asks.answer(now, request, answer)) return
    this.refuse(now, request.link.connection, 'limit')
  }

  /** Nothing may be published after it. Each peer is told goodbye once it has all that was. */
  leave(now: number): void {
    this.connector.isLeaving = true
    for (const peer of this.connector.peers.values()) {
      if (peer.link !== undefined) this.topics.pump(now, peer.link)
      // There will be no other for what waits.
      else this.asks.lost(peer)
    }
  }

  /** Nobody is connected: after `leave`, everybody has all that there was. */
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

  // What gossip says.

  /** That member is there, and speaks links. */
  present(now: number, name: string): void {
    const peer = this.connector.peer(name)
    if (peer.isPresent) return
    peer.isPresent = true
    peer.retryAt = now
    peer.forgive()
    if (peer.link === undefined && peer.dialling === undefined) peer.answered()
    this.asks.endAt(peer, Number.POSITIVE_INFINITY)
    this.connector.dialIfNeeded(now, peer)
    this.alarm.watchAfter(now, WATCH_MS)
  }

  /** That member is gone. A link that still talks stays: one that left may have answers on it. */
  absent(now: number, name: string, hasFailed: boolean): void {
    const peer = this.connector.peers.get(name)
    if (!peer?.isPresent) return
    peer.isPresent = false
    const { link } = peer
    if (link === undefined) this.lost(now, peer)
    else if (link.isSilent(now)) this.connector.drop(now, link)
    if (hasFailed) {
      this.asks.endAt(peer, now + this.limits.lastAnswersMs)
      this.alarm.ringAfter(now, this.limits.lastAnswersMs)
    }
    for (const forgotten of this.connector.remember(peer)) this.topics.subscriber.forget(forgotten)
  }

  // What the connections do.

  dialled(now: number, dialling: Dialling, pipe: Pipe): Connection {
    return this.connector.dialled(now, dialling, pipe)
  }

  dialFailed(now: number, dialling: Dialling): void {
    this.connector.dialFailed(now, dialling)
  }

  accepted(now: number, pipe: Pipe): Connection {
    return this.connector.accepted(now, pipe)
  }

  closed(now: number, connection: Connection): void {
    this.connector.closed(now, connection)
  }

  /** Its socket takes the next write. Topics get a share of it, however many questions wait. */
  drained(now: number, connection: Connection): void {
    const link = openLink(connection)
    if (link !== undefined) this.topics.pump(now, link, connection.pipe.waitingBytes)
    this.topics.settle(now)
  }

  /** One frame, from its type byte to its end. */
  received(now: number, connection: Connection, bytes: Uint8Array): void {
    const frame = decodeFrame(bytes)
    if (frame === 'unknown') return
    if (frame === undefined) {
      this.refuse(now, connection, 'protocol')
      return
    }
    if (openLink(connection) === undefined && !this.connector.greeted(now, connection, frame)) {
      this.connector.close(now, connection)
      return
    }
    const link = openLink(connection)
    link?.acknowledge(now, bytes.length)
    if (link !== undefined && !this.heard(now, link, frame))
      this.refuse(now, connection, 'protocol')
  }

  /** To be called after what `wakeAfter` says, and after the sockets were read. */
  tick(now: number): void {
    const isDue = this.alarm.rang(now)
    this.alarm.ringAfter(now, this.asks.tick(now) - now)
    this.topics.chores.resume(now)
    if (!isDue) return
    this.topics.publisher.trim(now)
    for (const link of this.arrivals.stalled(now)) this.connector.drop(now, link)
    for (const peer of this.connector.peers.values()) this.watch(now, peer)
    this.connector.tick(now)
    this.topics.settle(now)
    if (this.connector.peers.size > 0) this.alarm.watchAfter(now, WATCH_MS)
  }

  /** Takes it; false: it has no place here. */
  private heard(now: number, link: Link, frame: Frame): boolean {
    const { peer } = link
    link.lastHeardAt = now
    if (peer.awaitedSince !== undefined) this.connector.answered(now, peer)
    peer.lastHeardAt = now
    if (peer.publisher !== undefined) peer.publisher.isSilent = false
    if ((frame.type === 'ask' || frame.type === 'answer') && frame.id === PROBE_ID) {
      this.heardProbe(now, link, frame.type)
      return true
    }
    if (frame.type !== 'ping') link.lastUsedAt = now
    switch (frame.type) {
      case 'ask':
      case 'answer':
      case 'cancel':
        this.asks.heard(now, link, frame)
        return true
      case 'part':
        return this.heardPart(now, link, frame)
      case 'taken':
        if (!link.lanes.taken(frame.lane, frame.bytes)) return false
        this.topics.pump(now, link)
        this.topics.settle(now)
        return true
      case 'bye':
        if (frame.reason === 'leaving') {
          peer.departedInstance = link.life
          this.topics.subscriber.saidBye(now, peer)
        }
        this.connector.drop(now, link, frame.reason === 'limit')
        return true
      case 'welcome':
      case 'ping':
        return true
      case 'hello':
        return false
      default:
        return this.topics.heard(now, link, frame)
    }
  }

  private heardProbe(now: number, link: Link, type: 'ask' | 'answer'): void {
    if (type === 'ask') link.answerProbe(now)
    else {
      link.probesAnswered++
      this.topics.subscriber.announce(now, link)
    }
  }

  private heardPart(now: number, link: Link, part: FrameOf<'part'>): boolean {
    const whole = this.arrivals.add(now, link, part)
    if (whole === undefined || whole === false) return whole === undefined
    const frame = decodeFrame(whole)
    if (frame === 'unknown') return true
    return frame !== undefined && frame.type !== 'part' && this.heard(now, link, frame)
  }

  private opened(now: number, link: Link): void {
    this.topics.opened(now, link)
    this.asks.opened(now, link)
    // Last, since whoever hears of the gap may ask or publish on this link.
    const { peer, life } = link
    if (peer.publisher !== undefined && peer.publisher.life !== life) {
      this.topics.subscriber.lost(now, peer, 'restarted')
      this.topics.subscriber.forget(peer)
    }
  }

  private lost(now: number, peer: Peer): void {
    this.topics.subscriber.lost(now, peer, 'failed')
    this.asks.lost(peer)
  }

  private watch(now: number, peer: Peer): void {
    const { link } = peer
    if (link !== undefined) {
      this.topics.pump(now, link)
      if (link.isSilent(now)) this.connector.drop(now, link)
      else if (now - link.lastSentAt >= this.limits.pingAfterMs) link.send(now, { type: 'ping' })
    }
    this.topics.watch(now, peer)
    this.alarm.watchAfter(now, Math.ceil(this.liveness.watch(now, peer)))
  }

  private refuse(now: number, connection: Connection, reason: FrameOf<'bye'>['reason']): void {
    if (openLink(connection) !== undefined) connection.send({ type: 'bye', reason })
    this.connector.close(now, connection)
  }
}

function openLink(connection: Connection): Link | undefined {
  const link = connection.peer?.link
  return link?.connection === connection ? link : undefined
}

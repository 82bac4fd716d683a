import { randomInt } from 'node:crypto'
import { type CancelTimer, type Clock, systemClock } from '../../clock.ts'
import { localFailure } from '../../transport/local-failure.ts'
import type { LinkBudgets } from '../budget.ts'
import type { OutgoingContent } from '../content.ts'
import { linkLimits } from '../limits.ts'
import type { Connection, DialAttempt, LinkState } from '../link.ts'
import { type LinkEffects, Links } from '../links.ts'
import type {
  IncomingRequest,
  OutgoingRequest,
  OutgoingResponse,
  Priority,
} from '../requests/types.ts'
import type { Publication } from '../topics/topic.ts'
import type { LinkEnvironment, LinkPipe, LinkSockets } from './environment.ts'
import { commonHandshake, type Handshakes, OWN_HANDSHAKES } from './handshakes.ts'
import { LinkPort } from './link-port.ts'
import { LinkSecrets, type LinkSecurity } from './secrets.ts'
import { type AddressedTail, decodeTail, TAIL_TYPE } from './tail.ts'

/**
 * The options of a `LinkNode`. The callbacks `deliver` and `requested` receive views of the
 * socket's buffer, and must copy any bytes that they keep.
 */
export interface LinkNodeOptions
  extends Pick<
    LinkEffects,
    'deliver' | 'gap' | 'requested' | 'bye' | 'exited' | 'unlinked' | 'mayIdle'
  > {
  /** The member's name in the cluster. */
  readonly name: string
  /**
   * 16 hex digits that distinguish this process from others with the same name. Default: random.
   */
  readonly instanceId?: string
  /**
   * The label and keyring. As in gossip, the keyring is read at each use, since keys can change.
   */
  readonly security: LinkSecurity
  /** The advertised IP address, at which other members reach this one. */
  readonly host: string
  /**
   * The addresses and ports to try listening on. We try each port on every address before the next
   * port, and use the first pair that works. Port 0 means any free port.
   */
  readonly hosts: readonly string[]
  readonly ports: readonly number[]
  /** The memory budgets that the links count against. Default: none. */
  readonly budgets?: LinkBudgets
  /** Reports a problem and what to do about it, with the address if it concerns a single member. */
  warn(code: LinkWarning, text: string, host?: string, port?: number): void
}

/** @internal */
export type LinkWarning =
  /** A member is in the cluster, but links to it cannot be opened, keep stalling or are too slow. */
  | 'links-blocked'
  /** This member needs more links than the limit allows. */
  | 'links-crowded'

/**
 * How many ports we try, starting at the gossip port + 1000. A firewall rule can cover this range.
 */
const PORT_RANGE = 100

/**
 * The ports to try for links: the configured port, or else the default range and then any free
 * port.
 */
export function linkPorts(given: number | undefined, gossipPort: number): readonly number[] {
  if (given !== undefined) return [given]
  const range = Array.from({ length: PORT_RANGE }, (_, index) => gossipPort + 1_000 + index)
  return [...range.filter((port) => port <= 65_535), 0]
}

/** The address at which a member accepts links. */
interface Address {
  readonly host: string
  readonly port: number
  /** The TLS handshake to use, or undefined if we support none in common with the member. */
  readonly handshake: number | undefined
  /** The index of the key to try on the next dial. */
  keyIndex: number
  /** The system's error code, if the latest dial failed with one. */
  errorCode?: string | undefined
}

export function systemEnvironment(): LinkEnvironment {
  return {
    clock: systemClock,
    // Instance ids must differ even where an application has seeded Math.random.
    random: () => randomInt(2 ** 32) / 2 ** 32,
    sockets: (secrets) => new LinkPort(secrets, linkLimits),
  }
}

/**
 * Runs a member's `Links` on sockets and timers. Its listeners, open links and periodic timers do
 * not keep the process alive.
 */
export class LinkNode {
  /** The TCP port on which this member accepts links. */
  port = 0
  private readonly links: Links
  private readonly sockets: LinkSockets
  private readonly secrets: LinkSecrets
  private readonly clock: Clock
  private readonly addresses = new Map<string, Address>()
  private readonly pipes = new Map<LinkPipe, Connection>()
  private cancelTimer: CancelTimer | undefined
  private cancelKeyCheck: CancelTimer | undefined
  private phase: 'open' | 'closing' | 'closed' = 'open'
  private idle: () => void = () => undefined

  /** Creates a node that does not listen yet. Use `LinkNode.open` to get one that does. */
  constructor(options: LinkNodeOptions, environment: LinkEnvironment) {
    const random = (): number => environment.random()
    const digit = (): string => Math.floor(16 * random()).toString(16)
    const instanceId = options.instanceId ?? Array.from({ length: 16 }, digit).join('')
    this.clock = environment.clock
    this.secrets = new LinkSecrets(options.security)
    this.sockets = environment.sockets(this.secrets)
    const warnOf = (peer: string, text: (host: string, port: number) => string): void => {
      const { host = '', port = 0 } = this.addresses.get(peer) ?? {}
      options.warn('links-blocked', text(host, port), host, port)
    }
    this.links = new Links(
      {
        name: options.name,
        instanceId,
        random,
        limits: environment.limits ?? linkLimits,
        budgets: options.budgets,
      },
      {
        ...options,
        // After `close`, we have ended the connections ourselves, which is no evidence that the
        // peer has exited.
        exited: (peer, theirs) => {
          if (this.phase !== 'closed') options.exited?.(peer, theirs)
        },
        dial: (attempt) => this.dial(attempt),
        wakeAfter: (delayMs) => this.wakeAfter(delayMs),
        flushSoon: () => void Promise.resolve().then(this.flush),
        unreachable: (peer) => {
          const cause = this.localFailure(peer)
          warnOf(peer, (host, port) => cause ?? blockedText(peer, host, port))
        },
        stalling: (peer) => warnOf(peer, (host) => stallingText(peer, host)),
        slow: (peer, kbitPerSecond) => warnOf(peer, (host) => slowText(peer, host, kbitPerSecond)),
        crowded: () => options.warn('links-crowded', crowdedText()),
        outdated: (peer) => warnOf(peer, () => outdatedText(peer)),
      },
    )
  }

  /** @throws MemberlistError ERR_ADDRESS_IN_USE, ERR_BIND */
  static async open(
    options: LinkNodeOptions,
    environment: LinkEnvironment = systemEnvironment(),
  ): Promise<LinkNode> {
    const node = new LinkNode(options, environment)
    let failure: unknown
    for (const port of options.ports) {
      for (const host of options.hosts) {
        try {
          node.port = await node.sockets.listen(host, port, (pipe) => node.accept(pipe))
          node.sockets.listenOnUnixSocket?.(options.host, node.port)
          node.checkKeys()
          return node
        } catch (error) {
          failure = error
        }
      }
    }
    throw failure
  }

  /** Accepts a connection that a peer has opened. */
  accept(pipe: LinkPipe): void {
    this.attach(pipe, this.links.connector.accepted(this.clock.now(), pipe))
  }

  /** Records the address at which a live member accepts links. */
  present(name: string, host: string, port: number, theirs: Handshakes = OWN_HANDSHAKES): void {
    const former = this.addresses.get(name)
    const handshake = commonHandshake(OWN_HANDSHAKES, theirs)
    if (former?.host !== host || former.port !== port || former.handshake !== handshake) {
      this.addresses.set(name, { host, port, handshake, keyIndex: 0 })
    }
    this.links.present(this.clock.now(), name)
  }

  /** Records that a member has left or failed. */
  absent(name: string, hasFailed: boolean): void {
    this.addresses.delete(name)
    this.links.absent(this.clock.now(), name, hasFailed)
  }

  /** @throws MemberlistError ERR_TOO_LARGE; nothing is published then */
  publish(publications: readonly Publication[]): void {
    this.links.publish(this.clock.now(), publications)
  }

  /**
   * Notifies a publisher whether our application is behind in handling received messages, so that
   * the publisher can slow down.
   */
  setBacklog(name: string, hasBacklog: boolean): void {
    this.links.topics.setBacklog(this.clock.now(), name, hasBacklog)
  }

  /** Whether a link to the named member is open, however slow or silent it is. */
  hasLink(name: string): boolean {
    return this.links.liveness.hasLink(name)
  }

  /** Whether the named member has sent its initial subscriptions on the open link. */
  hasSubscribed(name: string): boolean {
    return this.links.liveness.hasSubscribed(name)
  }

  /**
   * Whether the named member is likely to answer a request promptly. It is not if our connections
   * to it keep failing, or if it has left a probe or dial unanswered for too long.
   */
  canReach(name: string): boolean {
    return this.links.liveness.canReach(name)
  }

  /**
   * How long ago a transfer to or from the named member last moved, or Infinity if none ever has. A
   * transfer is data that the link cannot carry at once. It moves when some of its bytes arrive, or
   * when the member confirms some. Probes and occasional small messages do not count.
   *
   * A caller whose timeout has passed should keep waiting while this value is below that timeout.
   */
  stalledMs(name: string): number {
    return this.links.liveness.stalledMs(this.clock.now(), name)
  }

  /** How much longer the member's answers may be late because its link is still gaining speed. */
  rampUpMs(name: string): number {
    return this.links.connector.peers.get(name)?.link?.window.rampUpMs(this.clock.now()) ?? 0
  }

  /** Whether earlier data for the member is waiting for room on its link. */
  isBacklogged(name: string): boolean {
    return (this.links.connector.peers.get(name)?.link?.lanes.queuedBytes ?? 0) > 0
  }

  /** How many parts of large requests have arrived on the link to the member. */
  requestParts(name: string): number {
    return this.links.connector.peers.get(name)?.link?.requestParts ?? 0
  }

  /** Whether a large response to the member has not been written completely. */
  hasLargeResponse(name: string): boolean {
    return this.links.connector.peers.get(name)?.link?.lanes.hasLargeResponse === true
  }

  /** Like `canReach`, but also true for a member that is only slow to answer. */
  mayDeliver(name: string): boolean {
    return this.links.liveness.mayDeliver(name)
  }

  /** Returns an explanation if this machine lacks the resources to open a link to the member. */
  localFailure(name: string): string | undefined {
    const cause = this.hasLink(name) ? undefined : localFailure(this.addresses.get(name)?.errorCode)
    return cause && `No link to ${name} can be opened. ${cause}`
  }

  /**
   * Whether our connections to the named member have been failing for one second, or it has left a
   * probe or dial unanswered for three seconds.
   */
  isLost(name: string): boolean {
    return this.links.liveness.isLost(this.clock.now(), name)
  }

  /**
   * Sends a request. Returns a function that cancels it and reports whether it was never sent, or
   * undefined if too many requests are in flight.
   * @throws MemberlistError ERR_TOO_LARGE
   */
  request(name: string, request: OutgoingRequest): (() => boolean) | undefined {
    const cancel = this.links.requests.request(this.clock.now(), name, request)
    return cancel && (() => cancel(this.clock.now()))
  }

  /** Sends a one-way message. @throws MemberlistError ERR_TOO_LARGE */
  send(name: string, handler: string, content: OutgoingContent, priority?: Priority): void {
    this.links.requests.send(this.clock.now(), name, handler, content, priority)
  }

  respond(request: IncomingRequest, response: OutgoingResponse): void {
    this.links.requests.respond(this.clock.now(), request, response)
  }

  subscribe(topic: string): void {
    this.links.subscribe(this.clock.now(), topic)
  }

  /** Resolves when every linked peer knows our subscription to the topic, or after `confirmMs`. */
  confirm(topic: string): Promise<void> {
    return new Promise((resolve) => this.links.confirm(this.clock.now(), topic, resolve))
  }

  unsubscribe(topic: string): void {
    this.links.unsubscribe(this.clock.now(), topic)
  }

  /** The links that are open now. */
  get states(): LinkState[] {
    return this.links.states(this.clock.now())
  }

  /**
   * Sends the queued messages and `bye`, then closes all sockets. Waits at most `withinMs` for
   * peers.
   */
  async close(withinMs: number): Promise<void> {
    this.links.leave(this.clock.now())
    this.phase = 'closing'
    this.cancelKeyCheck?.()
    let cancelWait: CancelTimer | undefined
    await new Promise<void>((resolve) => {
      this.idle = resolve
      cancelWait = this.clock.after(withinMs, resolve, true)
      if (this.links.isIdle) resolve()
    })
    this.phase = 'closed'
    cancelWait?.()
    this.cancelTimer?.()
    await this.sockets.close()
  }

  /**
   * Sends `bye` synchronously while the process exits. A peer gets no `bye` if some of its messages
   * cannot be written at once.
   *
   * TLS may accept no more writes in this last turn of the event loop, so this returns the unsent
   * bytes. Another thread must deliver them with `sendTails`.
   * @param isAwaited whether the peers should report when this process has ended
   */
  leaveNow(isAwaited = false): AddressedTail[] {
    this.links.leave(this.clock.now(), isAwaited)
    return [...this.pipes].flatMap(([pipe, { peer }]) => {
      const tail = pipe.finish?.()
      const address = peer && this.addresses.get(peer.name)
      if (tail === undefined || address === undefined) return []
      const { host, port, handshake } = address
      return { ...tail, host, port, handshake, keyId: pipe.keyId ?? '' }
    })
  }

  private readonly flush = (): void => this.links.requests.flush(this.clock.now())

  private dial(attempt: DialAttempt): void {
    const address = this.addresses.get(attempt.peer.name)
    // We dial only members that gossip lists as current, and each of them has an address.
    if (address === undefined) return
    const dialled = (pipe?: LinkPipe, errorCode?: string): void => {
      address.errorCode = errorCode
      if (pipe === undefined) {
        address.keyIndex++
        this.links.connector.dialFailed(this.clock.now(), attempt)
      } else this.attach(pipe, this.links.connector.dialled(this.clock.now(), attempt, pipe))
    }
    this.sockets.dial(address.host, address.port, address.keyIndex, dialled, address.handshake)
  }

  private attach(pipe: LinkPipe, connection: Connection): void {
    const { links } = this
    this.pipes.set(pipe, connection)
    pipe.start({
      frame: (bytes) => {
        if (bytes[0] === TAIL_TYPE) this.receiveTail(pipe, bytes)
        else links.received(this.clock.now(), connection, bytes)
      },
      drained: () => links.drained(this.clock.now(), connection),
      closed: () => {
        this.pipes.delete(pipe)
        links.connector.closed(this.clock.now(), connection)
        if (links.isIdle) this.idle()
      },
    })
  }

  private receiveTail(carrier: LinkPipe, frame: Uint8Array): void {
    carrier.close()
    const tail = decodeTail(frame)
    if (tail !== undefined) for (const pipe of this.pipes.keys()) pipe.append?.(tail)
  }

  /**
   * Sets the timer. The tick is deferred, so that a thread that was blocked reads its sockets
   * before it decides which peers were silent.
   */
  private wakeAfter(delayMs: number): void {
    if (this.phase === 'closed') return
    this.cancelTimer?.()
    const tick = (): void => {
      if (this.phase === 'open') this.links.tick(this.clock.now())
      else this.links.tickRequests(this.clock.now())
    }
    this.cancelTimer = this.clock.after(delayMs, () => this.clock.defer(tick))
  }

  /**
   * Closes the links whose key was removed. Peers that share another key with us then reconnect.
   */
  private checkKeys(): void {
    for (const [{ keyId }, connection] of this.pipes) {
      if (keyId === undefined || this.secrets.isGood(keyId)) continue
      this.links.connector.close(this.clock.now(), connection)
    }
    this.cancelKeyCheck = this.clock.after(1_000, () => this.checkKeys())
  }
}

/** Builds the text on demand, because the first `toLocaleString` loads 5 MiB of locale data. */
function crowdedText(): string {
  const max = linkLimits.links.toLocaleString('en')
  return (
    `This cluster has more members than the ${max} connections that a member keeps open, so its peers take turns: ` +
    `messages may come 10 s late, and requests may time out. Split it into clusters of up to ${max} members.`
  )
}

function outdatedText(peer: string): string {
  return `${peer} runs a release of hearsay that is too old to link with this one. Upgrade it.`
}

function stallingText(peer: string, host: string): string {
  return (
    `Connections to ${peer} at ${host} open and then stall, again and again, so messages and requests ` +
    'are lost. Probably the network drops large packets: lower the MTU of both machines, or clamp the MSS. ' +
    `Otherwise the line may be slower than the ${linkLimits.minKbitPerSecond} kbit/s that each peer needs.`
  )
}

function slowText(peer: string, host: string, kbitPerSecond: number): string {
  return (
    `The line to ${peer} at ${host} is slow: it carries only about ${Math.ceil(kbitPerSecond)} kbit/s of our data, and ` +
    `hearsay needs ${linkLimits.minKbitPerSecond} kbit/s for each peer, headers included. ` +
    'While it is full, members may be suspected, requests may time out, and leases may be lost. ' +
    'Send less data, or give this machine more bandwidth.'
  )
}

function blockedText(peer: string, host: string, port: number): string {
  return (
    `${peer} is in the cluster, but TCP port ${port} at ${host} cannot be reached. ` +
    'Messages and requests do not reach it. Has one of the two machines just lost its network? If ' +
    'not: is the port closed by a firewall, does that member advertise a wrong address or port, ' +
    'does the network lose large packets (a wrong MTU), or is that process overloaded?'
  )
}

import { Keyring } from '@hearsay/memberlist'
import {
  endpointText,
  type GapReason,
  LinkNode,
  type LinkState,
  linkPorts,
  type Run,
} from '@hearsay/memberlist/internal'
import { decodeValues } from './codec/values.ts'
import { HearsayError } from './common/errors.ts'
import type { ClusterSettings } from './config/settings.ts'
import { KeepAlive } from './node/keep-alive.ts'
import { type Member, Membership } from './node/membership.ts'
import { Outbox, type OutboxRoad, type Published } from './node/outbox.ts'
import { type RequestRoad, Requests } from './node/requests.ts'
import type { PlainMember } from './runtime/member/messages.ts'
import { tellWhatIsSeen } from './sight.ts'

/** Callbacks into the other parts of the cluster. */
export interface RoadHooks {
  deliver(topic: string, from: string, value: unknown): void
  gap(topic: string, from: string, reason: GapReason): void
  /** A member with links has joined, or its metadata changed. */
  present(member: PlainMember): void
  absent(name: string): void
  /** Whether this process owns the key among those that handle `handler`. */
  owns(key: string, handler: string): boolean
}

/** The connection to the other processes: who they are, messages to all, and questions to one. */
export class Road {
  readonly membership: Membership
  readonly requests: Requests
  readonly keepAlive: KeepAlive
  isLeaving = false
  private readonly settings: ClusterSettings
  private readonly hooks: RoadHooks
  private readonly outbox: Outbox
  private readonly listening = new Set<string>()
  private links: LinkNode | undefined

  constructor(settings: ClusterSettings, hooks: RoadHooks) {
    this.settings = settings
    this.hooks = hooks
    const { discovery } = settings
    this.keepAlive = new KeepAlive(discovery.by === 'nobody' && discovery.isTest)
    const outboxRoad: OutboxRoad = {
      send: (topic, publication, settled) => {
        if (this.links === undefined) settled(0)
        else this.links.publish(topic, publication, settled)
      },
      deliver: (topic, publication) => {
        const isListening = this.listening.has(topic)
        if (isListening) this.deliver(topic, this.self.name, publication)
        return isListening
      },
    }
    this.outbox = new Outbox(outboxRoad, this.keepAlive)
    const requestRoad: RequestRoad = {
      ask: (name, question) =>
        name === this.self.name
          ? this.requests.askOurselves(name, question)
          : this.links?.ask(name, question),
      answer: (request, answer) => {
        this.links?.answer(request, answer)
      },
      owns: (key, handler) => hooks.owns(key, handler),
    }
    this.requests = new Requests(requestRoad, this.keepAlive)
    this.membership = new Membership(settings, {
      present: (member) => {
        this.keepAlive.met()
        this.link(member)
      },
      absent: (name, how) => {
        this.links?.absent(name, how === 'failed')
        hooks.absent(name)
      },
    })
    tellWhatIsSeen(this.membership, this.requests)
  }

  get self(): Member {
    return this.membership.self
  }

  /** Connecting to that process has failed for so long that it has probably crashed. */
  readonly isLost = (name: string): boolean => this.links?.isLost(name) ?? false

  /** The open connections to other processes. */
  get linkStates(): readonly LinkState[] {
    return this.links?.states ?? []
  }

  /** Becomes a member. If it throws, the caller has to leave. @throws HearsayError ERR_START */
  async open(): Promise<void> {
    const self = await this.membership.open()
    try {
      this.links = await this.openLinks(self)
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause)
      throw new HearsayError('ERR_START', `The port for links cannot be opened: ${reason}`, cause)
    }
    this.settings.member?.messages.attach(this.links)
    for (const topic of this.listening) this.links.subscribe(topic)
    // Some members may have found us before links were ready.
    for (const member of this.membership.others) this.link(member)
    this.membership.takeLinks(this.links.port)
  }

  /** Looks for the others within the given time, and logs one line about the result. */
  async findOthers(withinMs: number): Promise<void> {
    const { discovery, app, logger, keys } = this.settings
    const addresses = discovery.by === 'addresses' ? discovery.addresses : this.meetNeighbours()
    if (addresses.length > 0) await this.membership.join(addresses, withinMs)
    const others = this.membership.members.length - 1
    const found = others === 0 ? 'alone so far' : `with ${others} other${others === 1 ? '' : 's'}`
    const how =
      discovery.by === 'nobody' ? `looks for nobody, since ${discovery.why}` : discovery.why
    const secured = keys.length > 0 ? 'encrypted' : 'without a key'
    logger.info(`${this.self.name} is in "${app}", ${found} (${how}; ${secured})`)
  }

  /** @throws HearsayError ERR_CLOSED, ERR_DATA, ERR_TOO_LARGE */
  publish(topic: string, data: unknown, self: boolean): Promise<Published> {
    if (this.isLeaving) this.checkOpen(`nothing can be published on "${topic}"`)
    return this.outbox.add(topic, data, self)
  }

  setListening(topic: string, isListening: boolean): void {
    if (isListening) {
      this.listening.add(topic)
      this.links?.subscribe(topic)
    } else if (this.listening.delete(topic)) this.links?.unsubscribe(topic)
  }

  checkOpen(consequence: string): void {
    if (!this.isLeaving) return
    throw new HearsayError('ERR_CLOSED', `This process has left the cluster, so ${consequence}.`)
  }

  /** In so long at most. */
  async leave(withinMs: number): Promise<void> {
    const until = performance.now() + withinMs
    this.isLeaving = true
    this.settings.neighbours?.leave()
    this.outbox.end()
    await this.links?.close(withinMs / 2).catch(() => undefined)
    await this.membership.leave(until - performance.now())
  }

  /** The process ends now. */
  leaveNow(withinMs: number): void {
    if (this.isLeaving) return
    this.settings.neighbours?.leave()
    this.outbox.end()
    this.membership.leaveNow(withinMs, this.links?.leaveNow() ?? [])
  }

  private meetNeighbours(): string[] {
    const { host, port } = this.self
    return this.settings.neighbours?.meet(endpointText(host, port)) ?? []
  }

  private openLinks({ name, host, port }: Member): Promise<LinkNode> {
    const { app, hosts, keys, linkPort, member } = this.settings
    return LinkNode.open({
      name,
      host,
      hosts,
      ports: linkPorts(linkPort, port),
      security: member?.linkSecurity ?? {
        label: Buffer.from(app),
        keyring: new Keyring(keys),
        verifyIncoming: true,
        verifyOutgoing: true,
      },
      deliver: (topic, from, run) => {
        this.deliver(topic, from, run)
      },
      gap: (topic, from, reason) => {
        this.hooks.gap(topic, from, reason)
      },
      warn: (_code, text) => {
        this.settings.logger.warn(text)
      },
      asked: (request) => {
        if (member?.messages.take(request) !== true) this.requests.asked(request)
      },
    })
  }

  private link(member: PlainMember): void {
    const { name, host, linkPort } = member
    if (linkPort === 0 || this.links === undefined) return
    this.links.present(name, host, linkPort)
    this.hooks.present(member)
  }

  private deliver(topic: string, from: string, run: Pick<Run, 'form' | 'count' | 'data'>): void {
    const values = decodeValues(run)
    // The numbers are right, so the link itself is fine. Only the messages of this run are lost.
    if (values === undefined) this.hooks.gap(topic, from, 'missed')
    else for (const value of values) this.hooks.deliver(topic, from, value)
  }
}

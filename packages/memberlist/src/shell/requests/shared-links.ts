import { globalClock, systemClock, within } from '../../clock.ts'
import { MemberlistError } from '../../errors.ts'
import { NO_BYTES } from '../../links/content.ts'
import type { IncomingRequest, OutgoingRequest } from '../../links/requests/types.ts'
import type { LinkEnvironment } from '../../links/sockets/environment.ts'
import { OWN_HANDSHAKES } from '../../links/sockets/handshakes.ts'
import { LinkNode, linkPorts, systemEnvironment } from '../../links/sockets/link-node.ts'
import { MemorySockets } from '../../links/sockets/memory-sockets.ts'
import type { LinkSecurity } from '../../links/sockets/secrets.ts'
import type { Optional } from '../../optional.ts'
import { MemoryTransport } from '../../transport/memory.ts'
import type { Endpoint, Transport } from '../../transport/transport.ts'
import type { Speaks } from '../../wire/speaks.ts'
import type { MemberlistEvent } from '../events/events.ts'
import type { Member } from '../member.ts'
import type { Messages } from '../messaging/messages.ts'
import type { UnfinishedWork } from '../messaging/unfinished.ts'
import { isReserved, type Serve } from './handlers.ts'
import { OwnRequests } from './own-requests.ts'
import { ReplyOrder } from './reply-order.ts'

/** How long closing waits for unfinished work, and then for the peers to read our `bye`. */
const CLOSE_MS = 1_000

/** The parts of a `Memberlist` that its links use. */
interface Owner {
  readonly local: Member
  readonly members: readonly Member[]
  readonly bound: Endpoint
  readonly linkSecurity: LinkSecurity
  readonly internal: {
    readonly messages: Messages
    readonly transport: Transport
    readonly unfinished: UnfinishedWork
  }
  member(name: string): Member | undefined
  announce(speaks: Optional<Speaks>): void
  on(name: 'event', listener: (event: MemberlistEvent) => void): unknown
  off(name: 'event', listener: (event: MemberlistEvent) => void): unknown
}

/** One opening of the links, represented by its handlers. */
type User = ReadonlyMap<string, Serve>

/**
 * The one set of links of a member, which every `MemberLinks` shares. The port opens for the first
 * user. It closes when the last user's work has ended, or when the member shuts down.
 */
export class SharedLinks {
  readonly unfinished: UnfinishedWork
  readonly replies: ReplyOrder
  private readonly list: Owner
  private readonly name: string
  private readonly own: OwnRequests
  /** The newest user comes first, so its handler wins if two have the same name. */
  private users: User[] = []
  /** How many closed users keep the port open for their unfinished work. */
  private draining = 0
  private node: LinkNode | undefined
  private lastStep: Promise<unknown> = Promise.resolve()

  constructor(list: Owner) {
    this.list = list
    this.name = list.local.name
    this.unfinished = list.internal.unfinished
    this.replies = new ReplyOrder(this.unfinished.callbacks, systemClock)
    this.own = new OwnRequests(this.name, this.serve)
  }

  /** Adds a user, and resolves with the port. @throws MemberlistError as `MemberLinks.open` */
  acquire(user: User, port: number | undefined): Promise<number> {
    return this.inTurn(async () => {
      const node = this.node ?? (await this.listen(port))
      if (port && port !== node.port) {
        throw new MemberlistError(
          'ERR_CONFIG',
          `This member's links are already open on port ${node.port}, so they cannot use port ${port}. Pass the port to the first MemberLinks.open, before you attach a store.`,
        )
      }
      try {
        this.list.announce({ links: { port: node.port, ...OWN_HANDSHAKES, isStuck: false } })
      } catch (error) {
        if (this.node === undefined) await node.close(CLOSE_MS)
        throw error
      }
      if (this.node === undefined) this.list.on('event', this.onEvent)
      this.node = node
      this.users.unshift(user)
      this.list.internal.messages.attach(node)
      for (const member of this.list.members) this.update(member)
      return node.port
    })
  }

  /** The open links, if the application has a handler on them. */
  get serving(): LinkNode | undefined {
    const names = this.users.flatMap((user) => [...user.keys()])
    return names.every(isReserved) ? undefined : this.node
  }

  has(user: User): boolean {
    return this.users.includes(user)
  }

  /**
   * Removes a user. If it was the last one, new messages take streams, and the port closes after
   * the unfinished work. Work that outlasts `CLOSE_MS` goes on in the background.
   */
  async release(user: User): Promise<void> {
    this.users = this.users.filter((each) => each !== user)
    if (this.users.length > 0) return
    this.list.internal.messages.attach(undefined)
    this.draining++
    const { messages, requests } = this.unfinished
    const drained = Promise.all([messages.settled(), requests.settled()])
    const closed = drained.then(() =>
      this.inTurn(async () => {
        if (--this.draining === 0 && this.users.length === 0) await this.closePort()
      }),
    )
    if (await within(systemClock, CLOSE_MS, drained, true)) await closed
  }

  /** Closes the links for all users, and fails their unfinished work. */
  async shutdown(): Promise<void> {
    this.users = []
    await this.inTurn(() => this.closePort())
    // The process may exit next, so the results that wait in the queue must reach their callers first.
    if (this.replies.isWaiting) await this.unfinished.callbacks.passed()
  }

  /** Like `LinkNode.request`, but the recipient may be this member. */
  request(name: string, request: OutgoingRequest): (() => unknown) | undefined {
    return name === this.name ? this.own.request(request) : this.node?.request(name, request)
  }

  /** Like `LinkNode.mayDeliver`, but the recipient may be this member. */
  mayDeliver(name: string): boolean {
    return name === this.name || this.node?.mayDeliver(name) === true
  }

  /** Records whether, and where, a live member accepts links. */
  update({ name, host, speaks, local }: Member): void {
    if (local) return
    const links = speaks?.links
    if (links === undefined) this.node?.absent(name, false)
    else this.node?.present(name, host, links.port, links)
  }

  /** Runs the steps that open and close the port one after another. */
  private inTurn<Result>(step: () => Promise<Result>): Promise<Result> {
    const result = this.lastStep.then(step)
    this.lastStep = result.catch(() => undefined)
    return result
  }

  private async listen(port: number | undefined): Promise<LinkNode> {
    const { local, bound, linkSecurity, internal } = this.list
    const node: LinkNode = await LinkNode.open(
      {
        name: local.name,
        host: local.host,
        hosts: [bound.host],
        ports: linkPorts(port, bound.port),
        security: linkSecurity,
        requested: (request) => this.requested(request, node),
        warn: (...given) => internal.messages.warn(...given),
        mayIdle: () => true,
        // These links subscribe to no topics.
        deliver: () => undefined,
        gap: () => undefined,
      },
      environmentOf(internal.transport),
    )
    return node
  }

  private requested(request: IncomingRequest, node: LinkNode): void {
    const { callbacks } = this.unfinished
    const before = callbacks.newest
    const isMessage = this.list.internal.messages.take(request, node)
    if (!isMessage) this.serve(request, (response) => node.respond(request, response))
    const task = callbacks.newest
    if (task && task !== before)
      this.replies.queued(request.from, isMessage ? 'message' : 'request', task)
  }

  private async closePort(): Promise<void> {
    const { list, node } = this
    if (node === undefined) return
    this.node = undefined
    this.own.close()
    list.off('event', this.onEvent)
    try {
      list.announce({ links: undefined })
    } catch {
      // The member has left or was shut down, so the others no longer dial its port.
    }
    await node.close(CLOSE_MS)
  }

  private readonly serve: Serve = (request, respond) => {
    const serve = this.users.find((user) => user.has(request.handler))?.get(request.handler)
    if (serve === undefined) respond({ outcome: 'no-handler', form: 0, data: NO_BYTES })
    else serve(request, respond)
  }

  private readonly onEvent = (event: MemberlistEvent): void => {
    if (event.type === 'join' || event.type === 'update') {
      // The event's snapshot may lack links that the member has opened since, and that a request uses.
      this.update(this.list.member(event.member.name) ?? event.member)
    } else if (event.type === 'fail' || event.type === 'leave') {
      this.node?.absent(event.member.name, event.type === 'fail')
    }
  }
}

/** On a `MemoryNetwork`, links use that network, and follow fake timers as their member does. */
function environmentOf(transport: Transport): LinkEnvironment {
  if (!(transport instanceof MemoryTransport)) return systemEnvironment()
  return {
    ...systemEnvironment(),
    clock: globalClock,
    sockets: (secrets) => new MemorySockets(transport.network, transport.local, secrets),
  }
}

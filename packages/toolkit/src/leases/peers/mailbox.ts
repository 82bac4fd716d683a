import type { Priority } from '@hearsay/memberlist/links'
import { list, optional, text, tuple } from '../../common/shapes.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { SharedWrites } from '../../node/shared-writes.ts'
import { decodeLockFrame, encodeLockFrame } from './lock-frames.ts'
import type { Body, Message } from './machine/messages.ts'
import { isMessage } from './machine/validate.ts'
import { instanceOf, MESSAGES, nameOf, processId } from './protocol.ts'

/**
 * A batch of messages for one recipient. `origin` is the sender's name, and is only set if a third
 * process relays the envelope.
 */
type Envelope = readonly [
  senderInstance: string,
  recipient: string,
  messages: readonly Message[],
  origin?: string | undefined,
]
const isEnvelope = tuple(text, text, list(isMessage), optional(text))

/**
 * The maximum number of messages in one envelope. A larger burst is split in order, so that it does
 * not block the recipient's event loop.
 */
const PER_ENVELOPE = 200
/** A page with this many claims can take longer to cross a slow line than its recipient waits. */
const LONG_PAGE_CLAIMS = 50
/** A queued offer is repeated after this time, since its link may have broken. */
const QUEUED_OFFER_MS = 1_000

/**
 * The messages that must not wait behind bulk data: a late renewal costs a lease, a late claim skips
 * a job, and a late grant or release leaves a lock unused. The vote tolerates any order, but the
 * `unordered` messages keep theirs among each other, so a cancellation follows its request.
 */
const PRIORITIES: Partial<Record<Message['type'], Priority>> = {
  renew: 'urgent',
  renewed: 'urgent',
  news: 'urgent',
  claim: 'unordered',
  decision: 'unordered',
  full: 'unordered',
  acquire: 'unordered',
  grant: 'unordered',
  refuse: 'unordered',
  release: 'unordered',
  check: 'unordered',
  held: 'unordered',
  forget: 'unordered',
  expire: 'unordered',
  expired: 'unordered',
}

const pageId = (to: string, { after }: Body<'page'>): string => `${after} ${to}`

/**
 * Sends and receives the state machine's messages. The messages for one recipient from one turn of
 * the event loop travel together, in envelopes of up to `PER_ENVELOPE` messages. A batch of only
 * lock messages travels as a binary frame instead, if the link to the recipient supports that.
 */
export class Mailbox {
  private readonly node: ClusterNode
  private readonly writes: SharedWrites
  private readonly relays: () => readonly string[]
  private outgoing = new Map<string, Message[]>()
  /** The long pages of claims that are on their way. See `pageId`. */
  private readonly pages = new Set<string>()
  /** The offers that were queued behind other data within `QUEUED_OFFER_MS`. */
  private readonly offers = new Set<string>()
  private isFlushing = false

  /** @param relays returns the members that can forward messages to a process whose link is down */
  constructor(node: ClusterNode, writes: SharedWrites, relays: () => readonly string[]) {
    this.node = node
    this.writes = writes
    this.relays = relays
  }

  listen(receive: (from: string, messages: readonly Message[]) => void): void {
    const { node } = this
    node.requests.handle(MESSAGES, isEnvelope, (envelope, { from }) => {
      const [instanceId, recipient, messages, origin] = envelope
      const name = nameOf(recipient)
      if (name !== node.self.name) {
        if (origin === from && node.canReach(name)) this.send(name, envelope)
      } else if (instanceOf(recipient) === node.instanceId) {
        receive(processId(origin ?? from, instanceId), messages)
      }
    })
    const recipient = processId(node.self.name, node.instanceId)
    node.direct.add((from, instanceId, frame) => {
      const sender = processId(from, instanceId)
      const messages = decodeLockFrame(frame, { sender, recipient })
      if (messages === undefined) node.countMalformed()
      else receive(sender, messages)
    })
  }

  add(to: string, message: Message): void {
    if (this.isUnderWay(to, message)) return
    const messages = this.outgoing.get(to)
    if (messages === undefined) this.outgoing.set(to, [message])
    else messages.push(message)
  }

  /**
   * Delivers the messages that this process has sent to itself, which may produce more, and then
   * sends the messages for other processes.
   */
  flush(self: string, receive: (message: Message) => void): void {
    if (this.isFlushing || this.outgoing.size === 0) return
    this.isFlushing = true
    try {
      for (let own = this.outgoing.get(self); own !== undefined; own = this.outgoing.get(self)) {
        this.outgoing.delete(self)
        for (const message of own) receive(message)
      }
    } finally {
      this.isFlushing = false
    }
    const { outgoing } = this
    this.outgoing = new Map()
    for (const [to, messages] of outgoing) {
      const name = nameOf(to)
      const priorities = messages.map((message) => this.priorityOf(name, message))
      for (let first = 0, end = 1; end <= messages.length; end++) {
        const isLast = end === messages.length || end - first === PER_ENVELOPE
        if (!isLast && priorities[end] === priorities[first]) continue
        this.post(self, to, messages.slice(first, end), priorities[first])
        first = end
      }
    }
  }

  /**
   * Whether an equal message is still on its way. The vote repeats its offers on every tick and its
   * pages every second, and the copies would clog a slow line.
   */
  private isUnderWay(to: string, message: Message): boolean {
    if (message.type === 'page') return this.pages.has(pageId(to, message))
    if (message.type !== 'offer' || !this.node.requests.isBacklogged(nameOf(to))) return false
    const id = `${message.end} ${to}`
    if (this.offers.has(id)) return true
    this.offers.add(id)
    this.node.clock.after(QUEUED_OFFER_MS, () => this.offers.delete(id))
    return false
  }

  private priorityOf(member: string, message: Message): Priority {
    if (this.followsWrites(member, message)) return 'trailing'
    // A blocked leader reads one window of its link between two blocks, and claims can fill many.
    // A running acceptor must not be sealed early, since the `install` may wait behind bulk data.
    const isForChange = message.type === 'collect' || message.type === 'pull'
    if (isForChange && this.node.membership.isStuck(member)) return 'urgent'
    // Only an ordered message is sent in parts, between which the renewals can pass.
    if ('leases' in message && message.leases.length > PER_ENVELOPE) return 'ordered'
    return PRIORITIES[message.type] ?? 'ordered'
  }

  /** Whether the message could pass on a lease whose writes to maps the member may still lack. */
  private followsWrites(member: string, message: Message): boolean {
    switch (message.type) {
      case 'release':
      case 'grant':
        return this.writes.mayLack(member, message.name)
      case 'acquire':
        // A request that does not queue would be refused if it overtook our own release.
        return message.waitedMs < 0 && this.writes.mayLack(member, message.name)
      case 'expired':
        // We no longer renew the lease, so it may run out before its release arrives.
        return this.writes.mayLack(member)
      default:
        return false
    }
  }

  private post(self: string, to: string, messages: readonly Message[], priority: Priority): void {
    const { node } = this
    const name = nameOf(to)
    if (node.membership.get(name) === undefined) return
    const isCut = node.isLost(name) && !node.membership.isStuck(name)
    const relays = isCut ? this.relays() : []
    if (relays.length > 0) {
      const relay = relays[Math.floor(node.random() * relays.length)]
      this.send(relay, [node.instanceId, to, messages, node.self.name])
      return
    }
    const frame =
      priority === 'unordered' && encodeLockFrame(messages, { sender: self, recipient: to })
    if (frame && node.sendDirect(name, instanceOf(to), frame)) return
    const page = messages.find((message) => message.type === 'page')
    const envelope: Envelope = [node.instanceId, to, messages]
    if (page === undefined || page.claims.length < LONG_PAGE_CLAIMS) this.send(name, envelope)
    else void this.sendPage(name, envelope, pageId(to, page))
  }

  /** Sends the envelope as a request, whose end shows that the page has arrived or is lost. */
  private async sendPage(name: string, envelope: Envelope, id: string): Promise<void> {
    this.pages.add(id)
    await this.node.requests.transfer(name, MESSAGES, envelope).catch(() => undefined)
    this.pages.delete(id)
  }

  private send(name: string, envelope: Envelope): void {
    // A relayed envelope may mix priorities.
    const [priority, other] = new Set(envelope[2].map((each) => this.priorityOf(name, each)))
    this.node.requests.send(name, MESSAGES, envelope, other === undefined ? priority : 'ordered')
  }
}

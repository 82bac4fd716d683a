import type { Member } from '@hearsay/memberlist'
import { isVisitor } from 'hearsay/internal'
import { addressText } from '../../configuration/address.ts'
import type { AgentNode } from '../network/links.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { PortProbe } from './port-probe.ts'
import type { Problem } from './report.ts'

/**
 * How long the link (TCP connection) to a member must be down before it is reported. A crashed
 * member loses its links too, but gossip suspects it well within this time.
 */
const LOST_LINK_MS = 10_000

/**
 * Finds the members that are alive in gossip, although this agent cannot connect to one of their
 * TCP ports. memberlist warns when a connection fails, but does not announce when it works again.
 * So this class checks the current state instead of relying on the warnings.
 */
export class BlockedPorts implements Disposable {
  private readonly list: Pick<AgentMemberlist, 'member' | 'members'>
  private readonly node: Pick<AgentNode, 'isLost' | 'localFailure'> | undefined
  /** Checks whether ports are open. That is all we need to know, so the handshake is a no-op. */
  private readonly portProbe = new PortProbe(() => Promise.resolve('answers'))
  /**
   * When the link (TCP connection) to each member was first seen to be down, by name. Only current
   * members have an entry, which limits the size.
   */
  private lostLinks = new Map<string, number>()
  /**
   * The members with which a TCP exchange on the gossip port has failed, by name. `problems`
   * removes those that are no longer alive, which limits the size.
   */
  private readonly exchanges = new Map<string, { readonly since: number; isBlocked: boolean }>()

  constructor(list: BlockedPorts['list'], node: BlockedPorts['node']) {
    this.list = list
    this.node = node
  }

  [Symbol.dispose](): void {
    this.portProbe[Symbol.dispose]()
  }

  isLinkLost(name: string): boolean {
    return this.node?.isLost(name) === true
  }

  exchangeFailed({ name }: Member): void {
    if (this.exchanges.has(name)) return
    this.exchanges.set(name, { since: performance.now(), isBlocked: false })
  }

  /**
   * Connects to the gossip port of each member with which a TCP exchange has failed, and stops
   * tracking the members whose port is open.
   */
  async probe(): Promise<void> {
    const targets = [...this.exchanges.keys()].flatMap((name) => this.list.member(name) ?? [])
    for (const [name, result] of await this.portProbe.probe(targets)) {
      const exchange = this.exchanges.get(name)
      if (result === 'answers') this.exchanges.delete(name)
      else if (exchange !== undefined) exchange.isBlocked = result !== 'untested'
    }
  }

  /**
   * Returns a problem for each blocked port. Call it regularly, because the duration of a lost
   * connection is measured from the first call that notices it.
   */
  problems(): Problem[] {
    const now = performance.now()
    return [...this.linkProblems(now), ...this.gossipPortProblems(now)]
  }

  private linkProblems(now: number): Problem[] {
    const lost = this.list.members.filter(({ name, state, speaks }) => {
      const isAnswering = state === 'alive' && speaks?.links?.isStuck === false
      return isAnswering && this.isLinkLost(name) && !isVisitor(name)
    })
    this.lostLinks = new Map(lost.map(({ name }) => [name, this.lostLinks.get(name) ?? now]))
    return lost.flatMap(({ name, host, speaks }): Problem | [] => {
      const sinceMs = now - (this.lostLinks.get(name) ?? now)
      const local = this.node?.localFailure(name)
      if (local !== undefined)
        return { code: 'local-failure', text: local, sinceMs, isCertain: true }
      if (sinceMs < LOST_LINK_MS) return []
      const text = `No link gets through to ${name} at ${addressText(host, speaks?.links?.port ?? 0)}.`
      return { code: 'link-unreachable', member: name, text, sinceMs, isCertain: true }
    })
  }

  private gossipPortProblems(now: number): Problem[] {
    return [...this.exchanges].flatMap(([name, { since, isBlocked }]) => {
      const member = this.list.member(name)
      if (member?.state !== 'alive') this.exchanges.delete(name)
      if (member?.state !== 'alive' || !isBlocked) return []
      const text = `No TCP connection gets through to ${name} at ${addressText(member.host, member.port)}.`
      return { code: 'tcp-blocked', member: name, text, sinceMs: now - since, isCertain: true }
    })
  }
}

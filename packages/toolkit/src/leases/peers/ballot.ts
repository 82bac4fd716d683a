import { Condition } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import { VOTE, type VoteRequest } from './protocol.ts'
import { isMajority } from './quorum.ts'
import { Replica } from './replica.ts'

const TIMEOUT = { timeoutMs: 1_500 }
/** How long to wait for an acceptor that the quorum does not need, in case it objects. */
const STRAGGLER_MS = 250
/** Callers that go on without the oldest acceptor split the votes, so this covers a slow network. */
const OLDEST_MS = 700

/** One request to the acceptors, and their replies. */
export class Ballot<Reply> {
  readonly acceptors: readonly string[]
  readonly asked: string[] = []
  /** An acceptor whose request has failed has the reply undefined. */
  readonly replies = new Map<string, Reply | undefined>()
  private readonly node: ClusterNode
  private readonly request: VoteRequest
  private readonly slow: Map<string, number>
  private readonly replied: Condition

  /** @param slow how long each silent acceptor was waited for in vain, shared by all ballots of the node */
  constructor(
    node: ClusterNode,
    acceptors: readonly string[],
    request: VoteRequest,
    slow: Map<string, number>,
  ) {
    this.node = node
    this.acceptors = acceptors
    this.request = request
    this.slow = slow
    this.replied = new Condition(node.clock)
  }

  /** Asks those that were not asked yet, and waits briefly for the ones that are usually prompt. */
  async ask(names = this.acceptors, waitMs = STRAGGLER_MS): Promise<void> {
    const { replies, slow, asked } = this
    for (const name of names) if (!asked.includes(name)) this.send(name)
    const isOver = (name: string): boolean => replies.has(name) || this.isSlow(name, waitMs)
    await this.replied.until(() => names.every(isOver), waitMs)
    for (const name of names) if (!isOver(name)) slow.set(name, waitMs)
  }

  askOldest(): Promise<void> {
    const prompt = this.acceptors.filter((name) => !this.isSlow(name, OLDEST_MS))
    return this.ask(prompt.slice(0, 1), OLDEST_MS)
  }

  /** Waits until a quorum has given such a reply, or no more replies can come. */
  async quorum(matches: (reply: Reply | undefined) => boolean): Promise<boolean> {
    const isOver = (): boolean => this.replies.size === this.asked.length || this.hasQuorum(matches)
    await this.replied.until(isOver, TIMEOUT.timeoutMs)
    return this.hasQuorum(matches)
  }

  hasQuorum(matches: (reply: Reply | undefined) => boolean): boolean {
    const agrees = (name: string): boolean => matches(this.replies.get(name))
    const { acceptors } = this
    return acceptors.filter(agrees).length >= this.node.minimum && isMajority(acceptors, agrees)
  }

  private isSlow(name: string, waitMs: number): boolean {
    return (this.slow.get(name) ?? 0) >= waitMs
  }

  private send(name: string): void {
    const { node, request } = this
    const record = (reply?: unknown): void => {
      if (reply !== undefined) this.slow.delete(name)
      this.replies.set(name, reply as Reply | undefined)
      this.replied.notify()
    }
    this.asked.push(name)
    if (name === node.self.name) record(node.use(Replica).vote(request))
    else node.requests.request(name, VOTE, request, TIMEOUT).then(record, () => record())
  }
}

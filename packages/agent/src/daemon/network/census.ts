import { HANDLES, MAX_REPORTED_TOPICS, SINGLETON, STATISTICS } from 'hearsay/internal'
import { z } from 'zod'
import { count } from '../../contract/basic-schemas.ts'
import {
  type LinksJson,
  linkSchema,
  type OwnersJson,
  type TopicsJson,
} from '../../contract/topic-schemas.ts'
import { type AgentCluster, type AgentNode, askAll, type Peers } from './links.ts'

const link = linkSchema.omit({ peer: true }).strip()
const topic = z.object({ name: z.string(), listeners: count, published: count, gaps: count })

/**
 * The schema of a member's statistics. They are validated, because the member may run a later
 * release or send invalid data.
 */
const answerSchema = z.object({
  links: link.array().max(1_024),
  topics: topic.array().max(MAX_REPORTED_TOPICS),
})
type Answer = z.infer<typeof answerSchema>

interface CensusResult {
  readonly answers: ReadonlyMap<string, Answer>
  readonly incomplete: string[]
}

const answerMs = 1_000
const freshMs = 1_000

/**
 * Collects statistics from all members: the topics that they publish and subscribe to, and their
 * links.
 */
export class Census {
  private readonly cluster: AgentCluster | undefined
  private readonly node: AgentNode | undefined
  private readonly peers: Peers
  private latest: { readonly at: number; readonly result: Promise<CensusResult> } | undefined

  constructor(cluster: AgentCluster | undefined, node: AgentNode | undefined, peers: Peers) {
    this.cluster = cluster
    this.node = node
    this.peers = peers
  }

  async topics(): Promise<TopicsJson> {
    const { answers, incomplete } = await this.collect()
    const byName = new Map<string, TopicsJson['topics'][number]>()
    for (const [member, { topics }] of answers) {
      for (const { name, gaps, listeners, published } of topics) {
        const topic = byName.getOrInsert(name, { name, publishers: [], subscribers: [], gaps: 0 })
        if (published > 0) topic.publishers.push({ member, messages: published })
        if (listeners > 0) topic.subscribers.push(member)
        topic.gaps += gaps
      }
    }
    return { topics: [...byName.values()].sort(byNameOf), incomplete }
  }

  async links(): Promise<LinksJson> {
    const { answers, incomplete } = await this.collect()
    const links = [...answers].flatMap(([member, answer]) =>
      answer.links.map(({ member: peer, ...state }) => ({ member, peer, ...state })),
    )
    return { links, incomplete }
  }

  /**
   * Lists which members have each request handler, and which members run or wait for each
   * singleton. Every process announces these facts to the cluster, so the agent answers from its
   * local copy.
   */
  owners(): OwnersJson {
    const handlers = new Map<string, string[]>()
    for (const { id, member } of this.node?.state.list(HANDLES) ?? []) {
      const name = id.slice(HANDLES.length)
      handlers.set(name, [...(handlers.get(name) ?? []), member])
    }
    const singletons = new Map<string, OwnersJson['singletons'][number]>()
    for (const { id, member, value } of this.node?.state.list(SINGLETON) ?? []) {
      const name = id.slice(SINGLETON.length)
      const singleton = singletons.getOrInsert(name, { name, runsAt: [], waitsAt: [] })
      const members = value === 'waits' ? singleton.waitsAt : singleton.runsAt
      members.push(member)
    }
    return {
      handlers: Array.from(handlers, ([name, members]) => ({ name, members })).sort(byNameOf),
      singletons: [...singletons.values()].sort(byNameOf),
    }
  }

  /**
   * Returns the statistics of all members. Calls within one second share a single round of
   * requests.
   */
  private collect(): Promise<CensusResult> {
    const now = performance.now()
    if (this.latest !== undefined && now - this.latest.at < freshMs) return this.latest.result
    const result = this.askAll()
    this.latest = { at: now, result }
    return result
  }

  private async askAll(): Promise<CensusResult> {
    const { cluster, peers } = this
    if (cluster === undefined) return { answers: new Map(), incomplete: [] }
    const own = [cluster.self.name, cluster.stats()] as const
    const answers = new Map<string, Answer>()
    const incomplete: string[] = []
    for (const [member, reply] of [
      own,
      ...(await askAll(peers, STATISTICS, undefined, answerMs)),
    ]) {
      const { data } = answerSchema.safeParse(reply)
      if (data !== undefined) answers.set(member, data)
      if ((data?.topics.length ?? MAX_REPORTED_TOPICS) >= MAX_REPORTED_TOPICS)
        incomplete.push(member)
    }
    return { answers, incomplete }
  }
}

function byNameOf(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1
}

import type { StoreLinks } from '@hearsay/kv'
import { type Memberlist, MemberlistError } from '@hearsay/memberlist'
import {
  bytes,
  type Check,
  type Cluster,
  type ClusterNode,
  connectCluster,
  isVisitor,
} from 'hearsay/internal'
import type { Log } from '../logging/log.ts'

/** The part of the cluster that the agent uses. Tests pass a fake. */
export type AgentCluster = Pick<Cluster, 'ask' | 'members' | 'owner' | 'self' | 'stats' | 'topic'>

/** The part of the cluster's node that the agent uses. */
export interface AgentNode extends Pick<ClusterNode, 'drain' | 'isLost'> {
  readonly state: Pick<ClusterNode['state'], 'list'>
}

export interface Peers {
  /** Members that can be asked: they are present, speak links, and are no visitors. */
  readonly names: readonly string[]
  /** Resolves with undefined when there is no answer in time, or none at all. Never rejects. */
  ask(member: string, question: string, data: unknown, timeoutMs: number): Promise<unknown>
  answer<Data>(
    question: string,
    accepts: Check<Data>,
    answer: (data: Data, from: string) => unknown,
  ): void
}

/** Asks all at once. Undefined: that one gave no answer in time. */
export function askAll(
  peers: Peers,
  question: string,
  data: unknown,
  timeoutMs: number,
): Promise<(readonly [member: string, answer: unknown])[]> {
  const ask = async (name: string) =>
    [name, await peers.ask(name, question, data, timeoutMs)] as const
  return Promise.all(peers.names.map(ask))
}

/**
 * Lets the agent's member take part in topics and requests, as every process of an application does.
 * @throws MemberlistError ERR_ADDRESS_IN_USE, ERR_BIND
 */
export async function openCluster(
  list: Memberlist,
  linkPort: number | undefined,
  log: Log,
  advertiseLinkPort?: number,
): Promise<{ readonly cluster: Cluster; readonly node: ClusterNode }> {
  try {
    return await connectCluster(list, { linkPort, advertiseLinkPort, logger: log })
  } catch (error) {
    const isOfPort = error instanceof Error && error.cause instanceof MemberlistError
    throw isOfPort ? error.cause : error
  }
}

export function peersOf(list: Memberlist, { requests }: Pick<ClusterNode, 'requests'>): Peers {
  return {
    get names() {
      const others = list.members.filter(({ local, speaks }) => !local && speaks?.links)
      return others.flatMap(({ name }) => (isVisitor(name) ? [] : name))
    },
    ask: (member, name, data, timeoutMs) =>
      requests.request(member, name, data ?? null, { timeoutMs }).catch(() => undefined),
    answer: (question, accepts, answer) => {
      requests.handle(question, accepts, (data, { from }) => answer(data, from) ?? null)
    },
  }
}

const BYTES = 1

/** The key/value store sends its messages as requests. */
export function storeLinks(peers: Peers): StoreLinks {
  return {
    answer: (name, answer) => {
      peers.answer(name, bytes, (data, from) => answer({ form: BYTES, data }, from).data)
    },
    ask: async (member, name, { data }, timeoutMs = Number.POSITIVE_INFINITY) => {
      const answer = await peers.ask(member, name, data, timeoutMs)
      return answer instanceof Uint8Array ? { form: BYTES, data: answer } : undefined
    },
  }
}

import type { AgentLinks } from '@hearsay/kv/internal'
import { type Memberlist, MemberlistError } from '@hearsay/memberlist'
import { LONGEST_TIMEOUT_MS } from '@hearsay/memberlist/internal'
import {
  bytes,
  type Check,
  type Cluster,
  type ClusterNode,
  connectCluster,
  isVisitor,
} from 'hearsay/internal'
import { reasonOf, systemCode } from '../../failure.ts'
import type { Log } from '../logging/log.ts'
import { rateLimited } from '../logging/rate-limited.ts'

/** The part of `Cluster` that the agent uses. Tests pass a fake. */
export type AgentCluster = Pick<Cluster, 'ask' | 'members' | 'owner' | 'self' | 'stats' | 'topic'>

/** The part of `ClusterNode` that the agent uses. */
export interface AgentNode extends Pick<ClusterNode, 'drain' | 'isLost' | 'localFailure'> {
  readonly state: Pick<ClusterNode['state'], 'list'>
}

/** Sends and handles the agent's internal requests to and from other members. */
export interface Peers {
  /**
   * The names of the other current members that accept links, the TCP connections that carry
   * requests. Temporary agents of CLI commands (visitors) are excluded.
   */
  readonly names: readonly string[]
  /**
   * Sends a request to a member. It never rejects: if the request fails or times out, it resolves
   * with undefined. The reply to a request of bytes must be bytes too.
   */
  ask(member: string, requestName: string, data: unknown, timeoutMs: number): Promise<unknown>
  answer<Data>(
    requestName: string,
    accepts: Check<Data>,
    answer: (data: Data, from: string) => unknown,
  ): void
}

/**
 * Sends a request to all peers in parallel. A peer's reply is undefined if its request failed or
 * timed out.
 */
export function askAll(
  peers: Peers,
  requestName: string,
  data: unknown,
  timeoutMs: number,
): Promise<(readonly [member: string, answer: unknown])[]> {
  const ask = async (name: string) =>
    [name, await peers.ask(name, requestName, data, timeoutMs)] as const
  return Promise.all(peers.names.map(ask))
}

/**
 * Starts accepting and opening links, the direct TCP connections between members. The agent can
 * then use topics and requests like an application's process.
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

const BYTES = 1

/**
 * The errors of a request whose data cannot be sent. Unlike a missing answer, they recur at every
 * retry and show up nowhere else, so we log them.
 */
const unsendableCodes: readonly unknown[] = ['ERR_TOO_LARGE', 'ERR_DATA']

export function peersOf(
  list: Memberlist,
  { requests, logger }: Pick<ClusterNode, 'requests' | 'logger'>,
): Peers {
  const warn = rateLimited((text) => logger.warn(text))
  const send: Peers['ask'] = (member, handler, data, timeoutMs) => {
    if (!(data instanceof Uint8Array)) return requests.request(member, handler, data, { timeoutMs })
    // Only `requestBytes` leaves room for the store's header on a value of the maximum size.
    return new Promise((resolve) => {
      const request = { handler, key: undefined, timeoutMs, form: BYTES, data }
      requests.requestBytes(member, request, (result) =>
        resolve(result.outcome === 'value' ? Uint8Array.from(result.data) : undefined),
      )
    })
  }
  return {
    get names() {
      const others = list.members.filter(({ local, speaks }) => !local && speaks?.links)
      return others.flatMap(({ name }) => (isVisitor(name) ? [] : name))
    },
    ask: (member, name, data, timeoutMs) =>
      send(member, name, data ?? null, timeoutMs).catch((error: unknown) => {
        if (!unsendableCodes.includes(systemCode(error))) return
        warn(`The request ${name} to ${member} failed. ${reasonOf(error)}`)
      }),
    answer: (requestName, accepts, answer) => {
      requests.handle(requestName, accepts, (data, { from }) => answer(data, from) ?? null)
    },
  }
}

/** Adapts `Peers` to the key/value store, which sends its replication messages as requests. */
export function storeLinks(peers: Peers, node?: Pick<ClusterNode, 'requests'>): AgentLinks {
  return {
    isAgent: true,
    send: (member, name, data) => node?.requests.send(member, name, data),
    answer: (name, answer) => {
      peers.answer(name, bytes, (data, from) => answer({ form: BYTES, data }, from).data)
    },
    ask: async (member, name, { data }, timeoutMs = LONGEST_TIMEOUT_MS) => {
      const answer = await peers.ask(member, name, data, timeoutMs)
      return answer instanceof Uint8Array ? { form: BYTES, data: answer } : undefined
    },
  }
}

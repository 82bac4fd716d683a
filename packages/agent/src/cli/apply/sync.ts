import { kvLimits } from '@hearsay/kv'
import type { KvSyncedJson } from '../../contract/kv-schemas.ts'
import { httpLimits } from '../../contract/limits.ts'
import { CommandFailure } from '../../failure.ts'
import { namesText } from '../../output/names-text.ts'
import { printable } from '../../output/printable.ts'
import type { ApiClient } from '../client/api-client.ts'
import { queryText } from '../client/kv-key.ts'

/**
 * Makes the agent fetch the writes of the other agents, so that a comparison with its keys holds for
 * the cluster. Returns undefined if the agent runs with `--kv go-example`, which cannot do that.
 */
export function catchUp(client: ApiClient, prefix: string): Promise<KvSyncedJson | undefined> {
  return sync(client, { prefix })
}

/** Like `catchUp`, but also waits until every live agent has this agent's keys under the prefix. */
export function confirm(client: ApiClient, prefix: string): Promise<KvSyncedJson | undefined> {
  return sync(client, { prefix, confirm: 'true' })
}

export const unsyncedWarning =
  'Warning: this agent runs with --kv go-example. It cannot wait for the other agents, so the result holds only for its own keys.'

/** Names the agents that have confirmed the keys, and those that are down. */
export function agentLines(members: Names = [], down: Names = [], consequence: string): string[] {
  return [
    ...(members.length > 0 ? [`Confirmed by ${printable(namesText(members))}.`] : []),
    ...(down.length > 0 ? [`Down: ${printable(namesText(down))}. ${consequence}`] : []),
  ]
}

type Names = readonly string[]

async function sync(
  client: ApiClient,
  query: Record<string, string>,
): Promise<KvSyncedJson | undefined> {
  const takesMs = httpLimits.firstCopyMs + kvLimits.askMs
  const call = { path: `/v1/sync${queryText(query)}`, keepAlive: true, takesMs }
  try {
    return await client.call(call, 'kvSynced')
  } catch (error) {
    if (error instanceof CommandFailure && error.code === 'ERR_KV_UNSUPPORTED') return undefined
    throw error
  }
}

import { kvLimits } from '@hearsay/kv'
import type { KvSyncedJson } from '../../contract/kv-schemas.ts'
import { httpLimits } from '../../contract/limits.ts'
import { CommandFailure } from '../../failure.ts'
import type { ApiClient } from '../client/api-client.ts'
import { queryText } from '../client/kv-key.ts'

/**
 * Makes the agent fetch the writes of the other agents, so that a comparison with its keys holds for
 * the cluster. Returns undefined if the agent runs with `--kv go-example`, which cannot do that.
 */
export async function catchUp(
  client: ApiClient,
  prefix: string,
): Promise<KvSyncedJson | undefined> {
  try {
    return await sync(client, { prefix })
  } catch (error) {
    if (error instanceof CommandFailure && error.code === 'ERR_KV_UNSUPPORTED') return undefined
    throw error
  }
}

/** Like `catchUp`, but also waits until every live agent has this agent's keys under the prefix. */
export function confirm(client: ApiClient, prefix: string): Promise<KvSyncedJson> {
  return sync(client, { prefix, confirm: 'true' })
}

function sync(client: ApiClient, query: Record<string, string>): Promise<KvSyncedJson> {
  // The export that follows says why keys may be missing, so the general warning would repeat that.
  client.onIncomplete = undefined
  const takesMs = httpLimits.firstCopyMs + kvLimits.askMs
  const call = { path: `/v1/sync${queryText(query)}`, keepAlive: true, takesMs }
  return client.call(call, 'kvSynced')
}

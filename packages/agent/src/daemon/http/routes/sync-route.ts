import { kvLimits } from '@hearsay/kv'
import { syncWithPeers } from '@hearsay/kv/internal'
import { type KvSyncedJson, kvSyncedSchema, kvSyncQuery } from '../../../contract/kv-schemas.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import { namesText } from '../../../output/names-text.ts'
import { type Route, route } from '../routing/route.ts'
import type { AgentServices } from './agent-services.ts'
import { afterFirstCopy } from './first-copy-gate.ts'
import { isMapPrefix } from './map-guard.ts'

/** The route that `hearsay kv apply` calls before it compares keys, and after it has written them. */
export function syncRoutes(agent: AgentServices): Route[] {
  return afterFirstCopy(agent, [
    route({
      call: 'GET /v1/sync',
      access: 'read',
      summary: 'Wait until this member has the keys that the live agents have under a prefix',
      query: kvSyncQuery,
      answer: { description: 'Every live agent has answered', json: kvSyncedSchema },
      problems: {
        409: "The prefix would miss one of the application's maps, whose name needs percent-encoding",
        504: `An agent has neither answered nor failed within ${kvLimits.askMs / 1_000} s`,
      },
      handle: async ({ client, query: { prefix = '', confirm } }): Promise<KvSyncedJson> => {
        const { done, pending } = await syncWithPeers(
          agent.store,
          { prefix, handsOver: confirm },
          client.gone,
        )
        if (pending.length > 0) throw unanswered(pending)
        const down = agent.diagnosis.downStores()
        return { members: done, down, ...(!confirm && { isMap: await isMapPrefix(agent, prefix) }) }
      },
    }),
  ])
}

function unanswered(names: readonly string[]): HttpProblem {
  const text = `The exchange of keys with ${namesText(names)} did not finish within ${kvLimits.askMs / 1_000} s.`
  const hint =
    'Try again. If it lasts, `hearsay doctor` shows whether a link is blocked or a store is full.'
  return new HttpProblem('ERR_KV_ACKS', text, { hint })
}

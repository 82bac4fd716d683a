import { changesSchema, viewSchema } from '../../../contract/diagnosis-schemas.ts'
import {
  historyQuery,
  historySchema,
  spreadQuery,
  spreadSchema,
} from '../../../contract/live-schemas.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import { spreadJson } from '../../metrics/spread.ts'
import { type Route, route } from '../routing/route.ts'
import type { AgentServices } from './agent-services.ts'

export function viewRoutes(agent: AgentServices): Route[] {
  const { history, diagnosis } = agent
  return [
    route({
      call: 'GET /v1/view',
      access: 'read',
      summary: 'The diagnosis, and how each agent sees the other members',
      answer: { description: 'The current view', json: viewSchema },
      handle: () => diagnosis.view(),
    }),
    route({
      call: 'GET /v1/changes',
      access: 'read',
      summary: 'The changes of state that members saw in the last hour',
      answer: { description: 'Gathered from up to 64 agents', json: changesSchema },
      handle: () => diagnosis.changes(),
    }),
    route({
      call: 'GET /v1/history',
      access: 'read',
      summary: 'The metrics of this member for the last 15 minutes',
      query: historyQuery,
      answer: { description: 'One value per second for each metric', json: historySchema },
      handle: ({ query }) => history.json(query.since),
    }),
    route({
      call: 'GET /v1/spread',
      access: 'read',
      summary: 'Which members have a write that was made here with ?trace, and after how long',
      query: spreadQuery,
      answer: { description: 'The confirmations so far', json: spreadSchema },
      problems: { 404: 'No write of that version was traced here, or it is forgotten' },
      handle: ({ query }) => {
        const spread = agent.store.spread(query.version)
        if (spread !== undefined) return spreadJson(spread, agent)
        const text = `No write of version "${query.version}" is being traced by this member.`
        throw new HttpProblem('ERR_UNKNOWN_VERSION', text)
      },
    }),
  ]
}

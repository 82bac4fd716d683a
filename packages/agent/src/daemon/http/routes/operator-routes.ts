import { isVisitor } from 'hearsay/internal'
import { addressText } from '../../../configuration/address.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import {
  type ConfigJson,
  configSchema,
  healthSchema,
  keyRequestSchema,
  keysQuery,
  keysSchema,
  notReadySchema,
  statsSchema,
} from '../../../contract/schemas.ts'
import { version } from '../../../version.ts'
import { rateLimited } from '../../logging/rate-limited.ts'
import { type Route, route } from '../routing/route.ts'
import { jsonReply, Reply } from '../server/reply.ts'
import type { AgentServices } from './agent-services.ts'

/** Routes for operators and their tools. */
export function operatorRoutes(
  agent: AgentServices,
  report: Pick<ConfigJson, 'store' | 'values' | 'settings'>,
): Route[] {
  const { list, metrics } = agent
  const body = { json: keyRequestSchema }
  const answer = { description: 'The keys, beginning with the primary one', json: keysSchema }
  const logCutOff = rateLimited((text) => agent.log.warn(text))
  const logReveal = rateLimited((text) => agent.log.warn(text))
  return [
    route({
      call: 'GET /v1/keys',
      access: 'read',
      summary: 'The gossip keys, by their ids',
      query: keysQuery,
      answer,
      handle: async ({ client, query }) => {
        if (query.reveal && client.token === 'read') {
          throw new HttpProblem('ERR_READ_ONLY_TOKEN', 'This token may not see the gossip keys.')
        }
        if (query.reveal && client.token !== 'full') {
          const hint = 'Start the agent with HEARSAY_TOKEN, or tell keys apart by their ids.'
          const detail = 'Keys are revealed only if the API requires a token.'
          throw new HttpProblem('ERR_KEY', detail, { status: 403, hint })
        }
        if (query.reveal) logReveal(`The gossip keys were revealed to ${client.address}.`)
        if (!query.members) return agent.keys.list(query.reveal)
        const members = await agent.diagnosis.keysOfMembers()
        const down = agent.diagnosis.downMembers()
        const reported = new Set(members.map(({ name }) => name))
        const unasked = list.members
          .flatMap(({ local, name }) =>
            local || reported.has(name) || isVisitor(name) ? [] : name,
          )
          .sort()
        const unused = agent.keys.unusedId
        return { ...agent.keys.list(query.reveal), members, unasked, down, unused }
      },
    }),
    route({
      call: 'POST /v1/keys',
      access: 'write',
      summary: 'Add a gossip key, or make a key the primary one',
      body,
      answer,
      handle: ({ json }) => {
        const before = agent.keys.list(false).keys
        const { unusedId } = agent.keys
        agent.keys.add(json.key, json.primary ?? false)
        const after = agent.keys.list(false)
        const { keys } = after
        if (before.some(({ id }) => id === keys[0].id)) return after
        // A lone agent that switches to its given key follows doctor's advice, and loses nobody.
        if (keys[0].id === unusedId && list.members.length === 1) return after
        const warning = `Key ${keys[0].id} had not been added here, and now encrypts. This agent is cut off from every member that lacks it. Run \`hearsay keys add\` on those, or go back with \`hearsay keys use ${before[0].id}\`.`
        logCutOff(warning)
        return { ...after, warning }
      },
    }),
    route({
      call: 'DELETE /v1/keys',
      access: 'write',
      summary: 'Remove a gossip key other than the primary one',
      body,
      answer,
      handle: ({ json }) => {
        agent.keys.remove(json.key)
        return agent.keys.list(false)
      },
    }),
    route({
      call: 'GET /v1/stats',
      access: 'read',
      summary: 'Counters and gauges of the member and of its key/value store',
      answer: { description: 'The current values', json: statsSchema },
      handle: () => ({
        ...agent.stats(),
        kv: agent.store.stats(),
        agent: {
          version,
          node: process.version,
          startedAt: agent.startedAt.toISOString(),
          memoryBytes: residentBytes(),
        },
      }),
    }),
    route({
      call: 'GET /v1/config',
      access: 'read',
      summary: 'The configuration in effect, each value with its source; secrets are hidden',
      answer: { description: 'The configuration', json: configSchema },
      handle: () => ({
        name: list.local.name,
        gossip: addressText(list.bound.host, list.bound.port),
        http: agent.http,
        version,
        ...report,
      }),
    }),
    route({
      call: 'GET /metrics',
      access: 'metrics',
      summary: 'Metrics for Prometheus',
      answer: { description: "Prometheus' text format", contentType: 'text/plain' },
      handle: async () => new Reply(await metrics.text(), { 'content-type': metrics.contentType }),
    }),
    route({
      call: 'GET /healthz',
      access: 'open',
      summary: 'Whether the process answers',
      answer: { description: 'The check passed', json: healthSchema },
      handle: () => ({ status: 'ok' }),
    }),
    route({
      call: 'GET /readyz',
      access: 'open',
      summary: 'Whether the member is ready: it is in its cluster, and its store takes writes',
      answer: { description: 'The check passed', json: healthSchema },
      otherAnswers: [
        {
          status: 503,
          description: 'The agent is not ready, for these reasons',
          json: notReadySchema,
        },
      ],
      handle: () => {
        const { reasons } = agent.readiness
        if (reasons.length === 0) return { status: 'ready' }
        return jsonReply({ status: 'not-ready', reasons }, 503, { 'retry-after': '1' })
      },
    }),
  ]
}

function residentBytes(): number {
  try {
    return process.memoryUsage.rss()
  } catch {
    // On Linux, reading the current size needs a free file descriptor. Reading the peak does not.
    return process.resourceUsage().maxRSS * 1024
  }
}

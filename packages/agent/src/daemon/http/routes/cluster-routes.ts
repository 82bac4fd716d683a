import { parseJoinAddress } from '@hearsay/memberlist/internal'
import { HttpProblem } from '../../../contract/problem.ts'
import {
  type AgentEvent,
  broadcastQuery,
  broadcastSchema,
  eventSchema,
  eventsQuery,
  joinedSchema,
  joinRequestSchema,
  leftSchema,
} from '../../../contract/schemas.ts'
import { jsonText } from '../../../output/printable.ts'
import type { EventLog } from '../../events/event-log.ts'
import { type Route, route } from '../routing/route.ts'
import { EventStreams, frame } from '../server/event-streams.ts'
import type { StreamReply } from '../server/reply.ts'
import type { AgentServices } from './agent-services.ts'

const defaultTimeoutMs = 10_000

export function clusterRoutes(agent: AgentServices): Route[] {
  const streams = new EventStreams('the events')
  return [
    route({
      call: 'POST /v1/join',
      access: 'write',
      summary: 'Join other members',
      body: { json: joinRequestSchema },
      answer: {
        description: 'At least one address answered, or all addresses belong to this member',
        json: joinedSchema,
      },
      handle: async ({ json, client }) => {
        for (const address of json.addresses) parseJoinAddress(address, 0)
        const timeoutMs = json.timeoutMs ?? defaultTimeoutMs
        const joined = await agent.join(json.addresses, { timeoutMs, signal: client.gone })
        const [first] = joined.errors
        if (joined.reached > 0 || first === undefined) return joined
        const detail = `None of ${json.addresses.length} addresses could be joined; ${first.address}: ${first.detail}`
        throw new HttpProblem('ERR_JOIN', detail, { extra: { ...joined } })
      },
    }),
    route({
      call: 'POST /v1/leave',
      access: 'write',
      summary: 'Leave the cluster; the agent ends afterwards',
      answer: { description: 'The agent has announced that it leaves', json: leftSchema },
      problems: { 502: 'The agent has left, but a member that stays may lack some of its keys' },
      handle: async () => {
        const { name } = agent.list.local
        const problem = await agent.leave(defaultTimeoutMs, true)
        agent.leaveAsked()
        if (problem !== undefined) throw problem
        return { name, left: true }
      },
    }),
    route({
      call: 'POST /v1/broadcast',
      access: 'write',
      summary: 'Gossip a message to some of the members',
      query: broadcastQuery,
      // This is the largest payload of a UDP packet.
      body: { maxBytes: 65_507 },
      answer: {
        status: 202,
        description: 'The message is queued. With `wait`: its outcome',
        json: broadcastSchema,
      },
      handle: async ({ client, query, bytes }) => {
        const options = query.name === undefined ? {} : { name: query.name }
        const { finished } = agent.list.broadcast(bytes, options)
        client.tookEffect()
        const outcome = query.wait ? await finished : 'queued'
        return { bytes: bytes.length, outcome }
      },
    }),
    route({
      call: 'GET /v1/events',
      access: 'read',
      summary: 'The events of the cluster, as server-sent events. Last-Event-ID resumes the stream',
      query: eventsQuery,
      headers: { 'Last-Event-ID': 'Resume after the event that has this id' },
      answer: {
        description: 'A stream, each `data` of which is an event',
        json: eventSchema,
        contentType: 'text/event-stream',
      },
      handle: ({ client, query }) =>
        eventStream(streams, agent.events, client.header('last-event-id') ?? query.after),
    }),
  ]
}

/** Streams the event log as server-sent events, from now on or after the given id. */
function eventStream(
  streams: EventStreams,
  log: EventLog,
  lastId: string | undefined,
): StreamReply {
  return streams.reply((reader) => {
    const { position, missed, events } = log.after(lastId)
    reader.openAt(position)
    // Send the logged events first, preceded by a warning if some were missed. Even a large backlog
    // is sent in full, because the limit on unsent bytes is checked only for later events.
    reader.send((missed ? gap() : '') + events.map(({ id, json }) => frame(id, json)).join(''))
    return log.listen(({ id, json, event }) => {
      reader.send(frame(id, json))
      if (event === 'left') reader.end()
    })
  })
}

/** The warning that a client has missed events. It is not in the log, so it has no id. */
function gap(): string {
  const warning: AgentEvent = {
    time: new Date().toISOString(),
    event: 'warning',
    code: 'events-missed',
    text: 'Events between the last one seen and the next one are no longer kept; read the members again.',
  }
  return frame(undefined, jsonText(warning))
}

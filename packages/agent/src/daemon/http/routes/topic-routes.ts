import { linkLimits } from '@hearsay/memberlist/links'
import { HttpProblem } from '../../../contract/problem.ts'
import {
  askQuery,
  dataSchema,
  linksSchema,
  ownerQuery,
  ownerSchema,
  ownersSchema,
  publishedSchema,
  topicEventSchema,
  topicsSchema,
} from '../../../contract/topic-schemas.ts'
import { requireLinks } from '../../network/no-links.ts'
import { type Route, route } from '../routing/route.ts'
import { EventStreams } from '../server/event-streams.ts'
import { Reply } from '../server/reply.ts'
import type { AgentServices } from './agent-services.ts'
import { jsonDataText, readData, readMessages, topicStream } from './topic-stream.ts'

export function topicRoutes({ census, cluster, leaving }: AgentServices): Route[] {
  const streams = new EventStreams('topics')
  return [
    route({
      call: 'GET /v1/topics',
      access: 'read',
      summary: 'All topics, with their publishers and subscribers',
      answer: { description: 'The topics', json: topicsSchema },
      handle: () => census.topics(),
    }),
    route({
      call: 'POST /v1/topics/{name...}',
      access: 'write',
      summary:
        'Publish the JSON body to all subscribers. With the type application/x-ndjson, each line is a message. With application/octet-stream, the body is sent as bytes',
      body: { maxBytes: linkLimits.publicationBytes, isAnyJson: true },
      answer: { description: 'The messages were published', json: publishedSchema },
      problems: { 400: 'The body is not JSON, or the name is invalid. Nothing was published' },
      handle: async ({ parameters: { name = '' }, bytes, client }) => {
        const topic = requireLinks(cluster).topic(name)
        const messages = readMessages(client, bytes)
        const published = await Promise.all(messages.map((data) => topic.publish(data)))
        const receivers = Math.max(0, ...published.map((each) => each.receivers))
        return { messages: messages.length, receivers }
      },
    }),
    route({
      call: 'GET /v1/topics/{name...}',
      access: 'read',
      summary:
        'Subscribe: each message as a server-sent event, and a `gap` event if messages may be missing',
      headers: { 'Last-Event-ID': 'With any value, the stream begins with a `gap` event' },
      answer: {
        description: 'A stream, each `data` of which is a message or a gap',
        json: topicEventSchema,
        contentType: 'text/event-stream',
      },
      handle: ({ client, parameters: { name = '' } }) =>
        topicStream(
          streams,
          requireLinks(cluster).topic(name),
          client.header('last-event-id') !== undefined,
        ),
    }),
    route({
      call: 'POST /v1/ask/{name...}',
      access: 'write',
      summary:
        'Call a request handler on one member. The body is its argument: JSON, empty, or bytes with the type application/octet-stream',
      query: askQuery,
      body: { maxBytes: linkLimits.requestBytes, isAnyJson: true, isOptional: true },
      answer: { description: 'The result of the handler', json: dataSchema },
      otherAnswers: [
        { description: 'The result, if it is bytes', contentType: 'application/octet-stream' },
      ],
      problems: {
        404: 'There is no such member, or no member has this handler. Nothing ran',
        500: 'The handler failed; `handler` has its message and code',
        502: 'The member is gone. The handler may have run',
        504: 'No answer in time. The handler may have run',
      },
      handle: async ({ bytes, client, parameters: { name = '' }, query }) => {
        const { any, member, owner = '', timeout: timeoutMs } = query
        const to = any ? ({ any } as const) : (member ?? { owner })
        const data = readData(client, bytes)
        const reply = askUntilInterrupted([client.gone, leaving], (signal) =>
          requireLinks(cluster).ask(
            to,
            name,
            data,
            timeoutMs === undefined ? { signal } : { signal, timeoutMs },
          ),
        )
        client.tookEffect()
        const result = await reply
        const headers = (type: string) => ({ 'content-type': type, 'cache-control': 'no-store' })
        return result instanceof Uint8Array
          ? new Reply(result, headers('application/octet-stream'))
          : new Reply(`${jsonDataText(result)}\n`, headers('application/json'))
      },
    }),
    route({
      call: 'GET /v1/links',
      access: 'read',
      summary: 'The connections between members that carry topics and requests',
      answer: { description: 'The open connections', json: linksSchema },
      handle: () => census.links(),
    }),
    route({
      call: 'GET /v1/owners',
      access: 'read',
      summary: 'Which members handle which requests, and where singletons run',
      answer: { description: 'The handlers and singletons, sorted by name', json: ownersSchema },
      handle: () => census.owners(),
    }),
    route({
      call: 'GET /v1/owners/{key...}',
      access: 'read',
      summary: 'Which member owns a key',
      query: ownerQuery,
      answer: { description: 'The key and its owner', json: ownerSchema },
      handle: ({ parameters: { key = '' }, query: { handles } }) => {
        const owner = requireLinks(cluster).owner(key, handles === undefined ? {} : { handles })
        return { key, ...(owner !== undefined && { owner: owner.name }) }
      },
    }),
  ]
}

/**
 * Runs `ask` with a signal that aborts if the client disconnects or the agent leaves. If the agent
 * leaves, the client gets ERR_CLOSED.
 */
async function askUntilInterrupted<Result>(
  [gone, leaving]: readonly [gone: AbortSignal, leaving: AbortSignal],
  ask: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const over = new AbortController()
  const end = (): void => over.abort()
  for (const signal of [gone, leaving]) signal.addEventListener('abort', end)
  if (leaving.aborted) end()
  try {
    return await ask(over.signal)
  } catch (error) {
    if (!leaving.aborted) throw error
    const detail = 'The agent left before the answer came. The handler may have run.'
    throw new HttpProblem('ERR_CLOSED', detail)
  } finally {
    for (const signal of [gone, leaving]) signal.removeEventListener('abort', end)
  }
}

import type { Topic } from 'hearsay'
import { HttpProblem } from '../../../contract/problem.ts'
import type { TopicEventJson } from '../../../contract/topic-schemas.ts'
import { jsonText } from '../../../output/printable.ts'
import { bodyText, parseJson } from '../server/body.ts'
import { type EventStreams, frame } from '../server/event-streams.ts'
import type { HttpExchange } from '../server/exchange.ts'
import type { StreamReply } from '../server/reply.ts'

/** The message that was written last: every reader gets the same text. */
let latest = { data: undefined as unknown, from: '', frame: '' }

function messageFrame(data: unknown, from: string): string {
  if (latest.frame === '' || latest.data !== data || latest.from !== from) {
    const message = frame(undefined, jsonDataText({ event: 'message', from, data }))
    latest = { data, from, frame: message }
  }
  return latest.frame
}

/**
 * The messages of a topic from now on. A reader that is too slow or was disconnected misses some.
 * Like every subscriber, it is told so.
 * @param wasHere whether the reader comes back after its connection broke
 */
export function topicStream(
  streams: EventStreams,
  topic: Pick<Topic<unknown>, 'on' | 'subscribe'>,
  wasHere: boolean,
): StreamReply {
  return streams.reply((reader) => {
    let misses = false
    // Browsers that come back then say that they were here before.
    reader.openAt('0')
    const tellGap = (gap: Omit<Extract<TopicEventJson, { event: 'gap' }>, 'event'>): void => {
      reader.send(frame(undefined, jsonDataText({ event: 'gap', ...gap }), 'gap'))
    }
    const wait = async (): Promise<void> => {
      misses = true
      await reader.room()
      misses = false
      tellGap({ reason: 'behind' })
    }
    const hear = (tell: () => void): void => {
      if (misses) return
      if (reader.isBehind) void wait()
      else tell()
    }
    if (wasHere) tellGap({ reason: 'reconnected' })
    const stops = [
      topic.on('gap', (gap) => hear(() => tellGap(gap))),
      topic.subscribe((data, { from }) => hear(() => reader.send(messageFrame(data, from)))),
    ]
    return () => {
      for (const stop of stops) stop()
    }
  })
}

// How data of the toolkit travels over HTTP: as JSON, or as plain bytes.

type Client = Pick<HttpExchange, 'header'>

/** The data in the body of a request. An empty body is undefined. */
export function readData(client: Client, bytes: Uint8Array): unknown {
  if (typeOf(client) === 'application/octet-stream') return Uint8Array.from(bytes)
  return bytes.length === 0 ? undefined : parseJson(bytes)
}

/** Every heap takes a message of this size, so either all lines are published or none. */
const LINE_BYTES = 1024 * 1024

/** The messages in the body of a publication: one, or one in each line. */
export function readMessages(client: Client, bytes: Uint8Array): unknown[] {
  if (typeOf(client) !== 'application/x-ndjson') {
    const data = readData(client, bytes)
    if (data !== undefined) return [data]
    throw new HttpProblem('ERR_BODY', 'There is no body, so nothing was published.')
  }
  const lines = bodyText(bytes).split('\n')
  return lines.flatMap((line, index) => {
    if (line.trim() === '') return []
    if (Buffer.byteLength(line) > LINE_BYTES) {
      const text = `Line ${index + 1} is over the limit of ${LINE_BYTES} bytes for a line. Nothing was published.`
      throw new HttpProblem('ERR_TOO_LARGE', text)
    }
    try {
      return [JSON.parse(line) as unknown]
    } catch {
      const text = `Line ${index + 1} of the body is not JSON. Nothing was published.`
      throw new HttpProblem('ERR_BODY', text, { hint: 'A text is JSON in quotes.' })
    }
  })
}

export function jsonDataText(value: unknown): string {
  return jsonText(value ?? null, undefined, plain)
}

function plain(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value)
  return value instanceof Uint8Array ? { base64: Buffer.from(value).toString('base64') } : value
}

function typeOf(client: Client): string | undefined {
  return client.header('content-type')?.split(';')[0]?.trim().toLowerCase()
}

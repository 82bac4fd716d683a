import type { Topic } from 'hearsay'
import { HttpProblem } from '../../../contract/problem.ts'
import type { TopicEventJson } from '../../../contract/topic-schemas.ts'
import { jsonText } from '../../../output/printable.ts'
import { bodyText, parseJson } from '../server/body.ts'
import { type EventStreams, frame } from '../server/event-streams.ts'
import type { HttpExchange } from '../server/exchange.ts'
import type { StreamReply } from '../server/reply.ts'

/** The last encoded message, cached because every subscriber gets the same text. */
let latest = { data: undefined as unknown, from: '', frame: '' }

function messageFrame(data: unknown, from: string): string {
  if (latest.frame === '' || latest.data !== data || latest.from !== from) {
    const message = frame(undefined, jsonDataText({ event: 'message', from, data }))
    latest = { data, from, frame: message }
  }
  return latest.frame
}

/**
 * Streams a topic's messages from now on. A client that is too slow or was disconnected misses
 * messages, and gets a `gap` event, as any subscriber does.
 * @param isReconnecting whether the client is reconnecting after its connection broke
 */
export function topicStream(
  streams: EventStreams,
  topic: Pick<Topic<unknown>, 'on' | 'subscribe'>,
  isReconnecting: boolean,
): StreamReply {
  return streams.reply((reader) => {
    let misses = false
    // Send a dummy id, so that a browser sends Last-Event-ID when it reconnects. We can then tell
    // it with a `gap` event that it may have missed messages.
    reader.openAt('0')
    const sendGap = (gap: Omit<Extract<TopicEventJson, { event: 'gap' }>, 'event'>): void => {
      reader.send(frame(undefined, jsonDataText({ event: 'gap', ...gap }), 'gap'))
    }
    const wait = async (): Promise<void> => {
      misses = true
      await reader.room()
      misses = false
      sendGap({ reason: 'behind' })
    }
    const sendUnlessBehind = (send: () => void): void => {
      if (misses) return
      if (reader.isBehind) void wait()
      else send()
    }
    if (isReconnecting) sendGap({ reason: 'reconnected' })
    const stops = [
      topic.on('gap', (gap) => sendUnlessBehind(() => sendGap(gap))),
      topic.subscribe((data, { from }) =>
        sendUnlessBehind(() => reader.send(messageFrame(data, from))),
      ),
    ]
    return () => {
      for (const stop of stops) stop()
    }
  })
}

// The functions below convert between the toolkit's values and HTTP bodies, as JSON or as bytes.

type Client = Pick<HttpExchange, 'header'>

/** Decodes a request body as bytes or JSON, by its content type. Empty JSON gives undefined. */
export function readData(client: Client, bytes: Uint8Array): unknown {
  if (typeOf(client) === 'application/octet-stream') return Uint8Array.from(bytes)
  return bytes.length === 0 ? undefined : parseJson(bytes)
}

/**
 * The maximum size of an NDJSON line. We check all lines before we publish any, so that an
 * oversized line does not leave a batch half published. The toolkit's own limit for a message
 * depends on the heap size, but is never below this one.
 */
const LINE_BYTES = 1024 * 1024

/** Decodes the messages to publish: one per line for NDJSON, and otherwise the whole body. */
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
      throw new HttpProblem('ERR_BODY', text, { hint: 'In JSON, a text needs quotes.' })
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

import { textFromBytes } from '@hearsay/memberlist'
import { z } from 'zod'
import { HttpProblem } from '../../../contract/problem.ts'
import { checkWholeBody, parseJson, readArrivedBody, readBody } from '../server/body.ts'
import type { HttpExchange } from '../server/exchange.ts'
import { parseQuery } from '../server/query.ts'
import { jsonReply, Reply, StreamReply } from '../server/reply.ts'
import type { Room } from '../server/room.ts'
import { preconditionChecker } from './preconditions.ts'

/**
 * What a route needs, if the agent has tokens:
 * - `open`: no token. The route also skips the request queue, as health checks must.
 * - `metrics`: any token.
 * - `read`: the read token or the full token. The route must change nothing, and show no secret.
 * - `write`: the full token.
 */
export type Access = 'open' | 'metrics' | 'read' | 'write'

/** One route of the API: its documentation, the schemas of its input, and its handler. */
export interface RouteDefinition<Query extends z.ZodType, Body extends z.ZodType> {
  /**
   * The method and path, as in `GET /v1/members/{name}`. A final `{key...}` may contain slashes.
   */
  readonly call: `${'GET' | 'PUT' | 'POST' | 'DELETE'} /${string}`
  readonly summary: string
  readonly access: Access
  readonly query?: Query
  /**
   * The request headers that the handler reads, each with its description. A request with a
   * precondition, such as If-Match, is refused unless that header is listed here.
   */
  readonly headers?: Readonly<Record<string, string>>
  /** The schema of a JSON body, or the size limit of a body that the handler reads as bytes. */
  readonly body?: BodyDefinition<Body>
  readonly answer: Answer
  readonly otherAnswers?: readonly Answer[]
  /** Describes the route's own errors by status, apart from those that every route can return. */
  readonly problems?: Readonly<Record<number, string>>
  /** Returns the JSON of the response, or a Reply. Throws an HttpProblem if it fails. */
  readonly handle: (input: RouteInput<z.output<Query>, z.output<Body>>) => unknown
}

type BodyDefinition<Body> =
  | { readonly json: Body; readonly maxBytes?: number }
  | {
      readonly maxBytes: number
      /**
       * Whether the body is arbitrary JSON that the handler parses itself. This affects only the
       * OpenAPI document.
       */
      readonly isAnyJson?: boolean
      readonly isOptional?: boolean
    }

export interface Answer {
  readonly status?: number | 'default'
  readonly description: string
  readonly json?: z.ZodType
  /** The content type, if the handler returns a Reply that is not JSON. Null means no body. */
  readonly contentType?: string | null
  /** The response headers that matter to a client, each with its description. */
  readonly headers?: Readonly<Record<string, string>>
}

export interface RouteInput<Query, Body> {
  /** The request's headers, and signals that abort when the client disconnects. */
  readonly client: Pick<
    HttpExchange,
    'address' | 'token' | 'header' | 'gone' | 'connectionClosed' | 'tookEffect'
  >
  /** The values of the path's `{placeholders}`, percent-decoded by `decodePart`. */
  readonly parameters: Readonly<Record<string, string>>
  /**
   * The parsed query. Do not modify it, because requests with the same query string may share this
   * object.
   */
  readonly query: Readonly<Query>
  readonly json: Body
  readonly bytes: Uint8Array
}

export type Replied = Reply | StreamReply

export interface Route extends RouteDefinition<z.ZodType, z.ZodType> {
  readonly method: string
  readonly path: string
  /** Whether this is a GET that changes data. HEAD requests and prefetches are then refused. */
  readonly writes: boolean
  /**
   * Validates the input and calls the handler. It returns synchronously if the route has no request
   * body and the handler is synchronous, which speeds up the most common request: reading a key.
   */
  readonly run: (
    exchange: HttpExchange,
    parameters: Readonly<Record<string, string>>,
    room: Room,
  ) => Replied | Promise<Replied>
}

/** The default limit for JSON bodies. Most hold only small values, such as addresses and keys. */
const maxJsonBytes = 65_536
const nothing = new Uint8Array(0)

export function route<Query extends z.ZodType, Body extends z.ZodType>(
  definition: RouteDefinition<Query, Body>,
): Route {
  const { access, answer, body, call, handle, headers = {} } = definition
  const [method = '', path = ''] = call.split(' ')
  const writes = method === 'GET' && access === 'write'
  const isPlainGet = method === 'GET' && !writes
  const checkPreconditions = preconditionChecker(call, Object.keys(headers), isPlainGet)
  const checkQuery = queryChecker(definition.query)
  const replied = (result: unknown): Replied =>
    result instanceof Reply || result instanceof StreamReply
      ? result
      : jsonReply(result, Number(answer.status ?? 200))
  const run: Route['run'] = (exchange, parameters, room) => {
    checkPreconditions(exchange)
    const query = checkQuery(exchange.search) as z.output<Query>
    const answered = (bytes: Uint8Array, json: z.output<Body>) => {
      const result = handle({ client: exchange, parameters, query, json, bytes })
      return result instanceof Promise ? result.then(replied) : replied(result)
    }
    if (body === undefined) return answered(nothing, undefined as z.output<Body>)
    return withBody(exchange, room, body, answered)
  }
  const untyped = definition as unknown as RouteDefinition<z.ZodType, z.ZodType>
  return { ...untyped, method, path, writes, run }
}

async function withBody<Body extends z.ZodType>(
  exchange: HttpExchange,
  room: Room,
  body: BodyDefinition<Body>,
  answered: (bytes: Uint8Array, json: z.output<Body>) => Replied | Promise<Replied>,
): Promise<Replied> {
  checkWholeBody(exchange)
  const maxBytes = body.maxBytes ?? maxJsonBytes
  const { bytes, release } =
    readArrivedBody(exchange, maxBytes, room) ?? (await readBody(exchange, maxBytes, room))
  try {
    const json = 'json' in body ? check(body.json, parseJson(bytes), 'The body') : undefined
    return await answered(bytes, json as z.output<Body>)
  } finally {
    release()
  }
}

/**
 * Returns a function that parses and validates a query. It caches the last result, because clients
 * usually repeat the same query, such as none or `acks=1`.
 */
function queryChecker(schema: z.ZodType = z.strictObject({})): (search: string) => unknown {
  let lastSearch: string | undefined
  let lastQuery: unknown
  return (search) => {
    if (search !== lastSearch) {
      lastQuery = check(schema, parseQuery(search), 'The query')
      lastSearch = search
    }
    return lastQuery
  }
}

function check(schema: z.ZodType, value: unknown, what: string): unknown {
  const result = schema.safeParse(value)
  if (result.success) return result.data
  const issues = result.error.issues.map(({ path, message }) =>
    path.length === 0 ? message : `${path.join('.')}: ${message}`,
  )
  const code = what === 'The query' ? 'ERR_QUERY' : 'ERR_BODY'
  throw new HttpProblem(code, `${what} is invalid: ${issues.join('; ')}.`)
}

/**
 * Percent-decodes a part of a path. Invalid UTF-8 is preserved, because member names may have it.
 */
export function decodePart(part: string): string {
  if (!part.includes('%')) return part
  const bytes = Buffer.from(part, 'utf8')
  const decoded: number[] = []
  for (let index = 0; index < bytes.length; index++) {
    const hex = bytes[index] === 0x25 ? bytes.toString('latin1', index + 1, index + 3) : ''
    const isEscape = /^[0-9a-f]{2}$/i.test(hex)
    decoded.push(isEscape ? Number.parseInt(hex, 16) : (bytes[index] ?? 0))
    if (isEscape) index += 2
  }
  return textFromBytes(Uint8Array.from(decoded))
}

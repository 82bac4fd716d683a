import { LONGEST_TIMEOUT_MS } from '../../limits.ts'
import { ByteReader, ByteWriter } from '../../wire/bytes.ts'
import { type Content, NO_BYTES, type OutgoingContent, PARSED, parseArray } from '../content.ts'
import { linkLimits } from '../limits.ts'
import {
  type OutgoingResponse,
  type Request,
  type RequestHead,
  type Response,
  responseOutcomes,
} from './types.ts'

// The frames that carry a batch of requests or responses. Their JSON payloads form one array at the
// end of the frame, so that the receiver parses them in one call.
//
// 17 requests    count | count x request | JSON array
//    request     id | flags u8 | timeout ms | handler text, if 2 | key text, if 4 | headers text, if 8 | content
// 18 responses   count | count x response | JSON array
//    response    id | outcome u8 | flags u8 | content
//    content     form u8 | bytes, if flag 1. Otherwise the payload is the next value of the array.
//
// "If 2" means that the field is present only if that bit is set in `flags`. A request without flag
// 2 has the same handler as the previous request.

export const REQUESTS_TYPE = 17
export const RESPONSES_TYPE = 18
const HAS_BYTES = 1
const HAS_HANDLER = 2
const HAS_KEY = 4
const HAS_HEADERS = 8
/** The maximum size of the numbers, flags and lengths in a frame with one request. */
export const ITEM_BYTES = 32

/** A request or response, and the id that pairs them. */
export interface Numbered<Body> {
  readonly id: number
  readonly body: Body
}

export type NumberedRequest = Numbered<RequestHead & OutgoingContent>
export type ReceivedResponse = Response & { readonly id: number }
type Mutable<Type> = { -readonly [Name in keyof Type]: Type[Name] }

const writer = new ByteWriter(32 * 1024)

export function encodeRequests(requests: readonly NumberedRequest[]): Uint8Array {
  writer.beginFrame().byte(REQUESTS_TYPE).uint(requests.length)
  let previous: string | undefined
  let json = ''
  for (const { id, body } of requests) {
    const { handler, key, headers } = body
    const flags =
      contentFlag(body) |
      (handler === previous ? 0 : HAS_HANDLER) |
      (key === undefined ? 0 : HAS_KEY) |
      (headers === undefined ? 0 : HAS_HEADERS)
    writer.uint(id).byte(flags).uint(wholeTimeout(body.timeoutMs))
    if (handler !== previous) writer.text(handler)
    if (key !== undefined) writer.text(key)
    if (headers !== undefined) writer.text(headers)
    json = writeContent(body, json)
    previous = handler
  }
  return writer.utf8(`[${json}]`).takeFrame()
}

export function encodeResponses(responses: readonly Numbered<OutgoingResponse>[]): Uint8Array {
  writer.beginFrame().byte(RESPONSES_TYPE).uint(responses.length)
  let json = ''
  for (const { id, body } of responses) {
    writer.uint(id).byte(responseOutcomes.indexOf(body.outcome)).byte(contentFlag(body))
    json = writeContent(body, json)
  }
  return writer.utf8(`[${json}]`).takeFrame()
}

/** Decodes a `requests` frame without its length prefix. Returns undefined if it is malformed. */
export function decodeRequests(frame: Uint8Array): Request[] | undefined {
  const reader = new ByteReader(frame, 1)
  const requests: Mutable<Request>[] = []
  let handler = ''
  for (let left = reader.count(3); left > 0 && !reader.failed; left--) {
    const id = reader.uint()
    const flags = reader.byte()
    const timeoutMs = reader.uint()
    if (flags & HAS_HANDLER) handler = reader.text(linkLimits.nameBytes)
    const key = flags & HAS_KEY ? reader.text(linkLimits.nameBytes) : undefined
    const headers = flags & HAS_HEADERS ? reader.text(linkLimits.headersBytes) : undefined
    const form = flags & HAS_BYTES ? reader.byte() : PARSED
    const data = flags & HAS_BYTES ? reader.bytes(frame.length) : NO_BYTES
    requests.push({ id, handler, key, timeoutMs, headers, form, data, value: undefined })
  }
  return readValues(frame, reader, requests) ? requests : undefined
}

/** Decodes a `responses` frame without its length prefix. Returns undefined if it is malformed. */
export function decodeResponses(frame: Uint8Array): ReceivedResponse[] | undefined {
  const reader = new ByteReader(frame, 1)
  const responses: Mutable<ReceivedResponse>[] = []
  for (let left = reader.count(3); left > 0 && !reader.failed; left--) {
    const id = reader.uint()
    const outcome = readOutcome(reader)
    const flags = reader.byte()
    const form = flags & HAS_BYTES ? reader.byte() : PARSED
    const data = flags & HAS_BYTES ? reader.bytes(frame.length) : NO_BYTES
    responses.push({ id, outcome, form, data, value: undefined })
  }
  return readValues(frame, reader, responses) ? responses : undefined
}

/**
 * Reads a response's outcome. An unknown value is treated as `overload`, which means that the
 * handler did not run.
 */
function readOutcome(reader: ByteReader): Response['outcome'] {
  return responseOutcomes.at(reader.byte()) ?? 'overload'
}

/** Rounds a timeout up to whole milliseconds, within the range that the wire and timers accept. */
export function wholeTimeout(timeoutMs: number): number {
  return timeoutMs > 0 ? Math.min(Math.ceil(timeoutMs), LONGEST_TIMEOUT_MS) : 0
}

function contentFlag({ data }: OutgoingContent): number {
  return typeof data === 'string' ? 0 : HAS_BYTES
}

/**
 * Writes a payload of bytes to the frame, or appends a JSON payload to `json`. Returns the new
 * `json`.
 */
function writeContent({ form, data }: OutgoingContent, json: string): string {
  if (typeof data === 'string') return json === '' ? data : `${json},${data}`
  writer.byte(form).bytes(data)
  return json
}

function readValues(frame: Uint8Array, reader: ByteReader, items: Mutable<Content>[]): boolean {
  if (reader.failed) return false
  let count = 0
  for (const { form } of items) if (form === PARSED) count++
  if (count === 0) return true
  const values = parseArray(frame, frame.length - reader.left, count)
  if (values === undefined) return false
  let index = 0
  for (const item of items) if (item.form === PARSED) item.value = values[index++]
  return true
}

import type { ServerResponse } from 'node:http'
import { Readable } from 'node:stream'
import { agentHeader } from '../../../contract/agent-header.ts'
import { versionOfTag } from '../../../contract/entity-tag.ts'
import { httpLimits } from '../../../contract/limits.ts'
import { jsonText } from '../../../output/printable.ts'
import { partsOf } from '../../../output/streams.ts'
import type { Claim } from './room.ts'

type Headers = Readonly<Record<string, string>>

/** A small value as a Latin-1 string with one character per byte, as the store keeps it. */
class PackedBytes {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }

  get length(): number {
    return this.text.length
  }
}

/** A response body. A plain string is sent as UTF-8. */
type Body = Uint8Array | string | PackedBytes

export class Reply {
  readonly status: number
  readonly headers: Headers
  readonly body: Body

  constructor(body: Body, headers: Headers = {}, status = 200) {
    this.status = status
    this.headers = headers
    this.body = body
  }
}

/** A streamed response. `open` writes its headers and body, and may throw before it writes. */
export class StreamReply {
  readonly headers: Headers
  readonly open: (outgoing: ServerResponse, headers: Headers) => void

  constructor(headers: Headers, open: StreamReply['open']) {
    this.headers = headers
    this.open = open
  }
}

export function jsonReply(value: unknown, status = 200, headers: Headers = {}): Reply {
  const all = { 'content-type': 'application/json', 'cache-control': 'no-store', ...headers }
  return new Reply(`${jsonText(value)}\n`, all, status)
}

/**
 * Builds the response for a stored value.
 * @param value the bytes, or a Latin-1 string with one character per byte, as `getPacked` returns
 * them
 */
export function valueReply(value: Uint8Array | string, headers: Headers): Reply {
  return new Reply(typeof value === 'string' ? new PackedBytes(value) : value, headers)
}

/** The version of a key as a strong ETag (RFC 9110, section 8.8.3). */
export function entityTag(version: string): string {
  return `"${version}"`
}

/** Whether the header, which is a list of entity tags or `*`, matches the version. */
export function hasTag(header: string | undefined, version: string | undefined): boolean {
  if (header === undefined || version === undefined) return false
  return header.split(',').some((tag) => tag.trim() === '*' || versionOfTag(tag) === version)
}

/** Headers of every response. Browsers must not guess its type, or let other pages embed it. */
export const constantHeaders: Headers = {
  [agentHeader]: 'true',
  'x-content-type-options': 'nosniff',
  'cross-origin-resource-policy': 'same-origin',
  // Asks clients to close idle connections. Node omits this header if `keepAliveTimeout` is 0.
  'keep-alive': `timeout=${httpLimits.keepAliveMs / 1_000}`,
}

/** Bodies up to this size are sent together with the headers, in one write instead of two. */
const joinedBytes = 16_384
/** Large bodies are sent in parts of this size, so that we can see how fast the client reads. */
const partBytes = 262_144

/**
 * Writes the response with a Content-Length, so that it is not chunked.
 * @param claim the memory reserved for the body, which is released when the response closes
 */
export function write(
  outgoing: ServerResponse,
  { status, headers, body }: Reply,
  more: Headers = {},
  claim?: Claim,
): void {
  const bytes = bytesOf(body)
  outgoing.writeHead(status, headerList([headers, more, constantHeaders], status, bytes.length))
  if (claim !== undefined) outgoing.once('close', claim.release)
  if (typeof bytes === 'string') endWith(outgoing, bytes)
  else if (claim === undefined) outgoing.end(bytes)
  else Readable.from(partsOf(bytes, partBytes, claim.moved)).pipe(outgoing)
}

/**
 * Writes the body and ends the response, while avoiding Node's slower vectored write. Node would
 * use that for `end(text)`, which adds an empty second chunk. It would also use it without the
 * cork, because `write` then delays the body until the next tick.
 */
function endWith(outgoing: ServerResponse, text: string): void {
  if (text !== '') {
    const { socket } = outgoing
    socket?.cork()
    outgoing.write(text, 'latin1')
    socket?.uncork()
  }
  outgoing.end()
}

/**
 * Returns the body's bytes. A small body becomes a Latin-1 string, which Node sends in one write
 * with the headers.
 */
function bytesOf(body: Body): Uint8Array | string {
  if (body instanceof PackedBytes) return body.text
  const isSmall = body.length <= joinedBytes
  if (typeof body !== 'string') return isSmall ? latin1(body) : body
  if (!isSmall) return Buffer.from(body)
  return Buffer.byteLength(body) === body.length ? body : latin1(Buffer.from(body))
}

export function headerList(parts: readonly Headers[], status: number, length?: number): string[] {
  const all: string[] = []
  for (const headers of parts) for (const name in headers) all.push(name, headers[name] ?? '')
  if (length !== undefined && status !== 304 && status !== 204) {
    all.push('content-length', String(length))
  }
  return all
}

function latin1({ buffer, byteLength, byteOffset }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString('latin1')
}

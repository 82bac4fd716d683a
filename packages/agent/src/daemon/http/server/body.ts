import { decodeText, parseJsonInput } from '@hearsay/input'
import { HttpProblem } from '../../../contract/problem.ts'
import { reasonOf } from '../../../failure.ts'
import { brokenOff, type HttpExchange } from './exchange.ts'
import type { Claim, Room } from './room.ts'

/** A body in memory. It counts against the shared memory limit until it is released. */
export interface HeldBody {
  readonly bytes: Uint8Array
  readonly release: () => void
}

const nothing: HeldBody = { bytes: new Uint8Array(0), release: () => {} }

/**
 * The size from which a body counts as large. Smaller buffers may share their memory with other
 * buffers, so `free` leaves them alone.
 */
const largeBytes = 65_536

/** Refuses a body that is a part of the content, or compressed, before it can replace a value. */
export function checkWholeBody(exchange: HttpExchange): void {
  const { headers } = exchange.incoming
  const { 'content-encoding': content = '', 'transfer-encoding': transfer = 'chunked' } = headers
  const isPart = headers['content-range'] !== undefined
  const isPlain = ['', 'identity'].includes(content.toLowerCase())
  if (!isPart && isPlain && transfer.toLowerCase() === 'chunked') return
  discard(exchange)
  if (isPart) {
    const text = 'The agent cannot write a part of a value (Content-Range). Nothing was changed.'
    throw new HttpProblem('ERR_HEADER', text, { hint: 'Send the whole value in one request.' })
  }
  const header = isPlain ? 'Transfer-Encoding' : 'Content-Encoding'
  const text = `The agent does not decode a body with this ${header}. Nothing was changed.`
  throw new HttpProblem('ERR_ENCODING', text, { headers: { 'accept-encoding': 'identity' } })
}

/**
 * Returns the body at once if it is small, has fully arrived, and fits in memory. Most bodies
 * arrive together with their headers, and then need no listeners. If this returns undefined, use
 * `readBody`.
 */
export function readArrivedBody(
  { incoming }: HttpExchange,
  maxBytes: number,
  room: Room,
): HeldBody | undefined {
  const { complete, readableLength: length } = incoming
  if (!complete || length > maxBytes || length >= largeBytes) return undefined
  if (length === 0) return nothing
  const claim = room.take(length, undefined)
  // Without a size, `read` returns only the first piece of the body.
  return claim && { bytes: incoming.read(length) as Buffer, release: claim.release }
}

/**
 * Reads the body of a request once there is memory for it. If its Content-Length is too large, it
 * is refused before any of it is read. The size of a chunked body is unknown, so we reserve
 * `maxBytes` for it.
 */
export async function readBody(
  exchange: HttpExchange,
  maxBytes: number,
  room: Room,
): Promise<HeldBody> {
  const { incoming } = exchange
  const { 'content-length': announced, 'transfer-encoding': encoding } = incoming.headers
  const length = encoding === undefined ? Number(announced ?? '0') : undefined
  if (length === 0) return nothing
  if (length !== undefined && length > maxBytes) {
    discard(exchange)
    throw tooLarge(maxBytes)
  }
  const wanted = length ?? maxBytes
  const cutOff = () => void incoming.socket.destroy()
  const claim = room.take(wanted, cutOff) ?? (await room.wait(wanted, cutOff, exchange.gone))
  try {
    const bytes = await received(exchange, length, maxBytes, claim)
    claim.settle()
    return { bytes, release: claim.release }
  } catch (error) {
    claim.release()
    throw error
  }
}

function received(
  exchange: HttpExchange,
  length: number | undefined,
  maxBytes: number,
  claim: Claim,
): Promise<Uint8Array> {
  const { incoming } = exchange
  // If the client disconnected while the request was queued, the stream emits no more events, and
  // we would wait for ever.
  if (incoming.destroyed) return Promise.reject(brokenOff())
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    // If the length is known, we copy each chunk straight into one buffer of that size.
    const whole = length === undefined ? undefined : Buffer.allocUnsafeSlow(length)
    let count = 0
    const take = (chunk: Buffer) => {
      claim.moved(chunk.length)
      if (count + chunk.length > maxBytes) {
        incoming.off('data', take)
        discard(exchange)
        reject(tooLarge(maxBytes))
      } else if (whole === undefined) chunks.push(chunk)
      else chunk.copy(whole, count)
      count += chunk.length
    }
    incoming.on('data', take)
    incoming.once('end', () => resolve(whole ?? Buffer.concat(chunks, count)))
    incoming.once('close', () => {
      if (!incoming.readableEnded) reject(brokenOff())
    })
  })
}

/** Lets a client read a refusal that comes before its body has arrived, as for a wrong token. */
export function discardRest(exchange: HttpExchange): void {
  const { incoming, outgoing } = exchange
  const { headers } = incoming
  const hasBody = 'transfer-encoding' in headers || Number(headers['content-length']) > 0
  // Node itself drops the body if the connection stays open.
  if (hasBody && !incoming.complete && !outgoing.shouldKeepAlive) discard(exchange)
}

const discardMs = 2_000

/**
 * Reads and drops a refused body for a limited time. Many clients read the response only after they
 * have sent the whole request.
 */
function discard({ incoming, outgoing }: HttpExchange): void {
  // Keep the connection open, even if the client sent `Connection: close`. Node would otherwise
  // close it while the client is still sending, before the client has read our response.
  outgoing.shouldKeepAlive = true
  const timer = setTimeout(() => incoming.socket.destroy(), discardMs).unref()
  incoming.once('close', () => clearTimeout(timer)).resume()
}

export function parseJson(bytes: Uint8Array): unknown {
  return orBadBody(() => parseJsonInput(decodeText(bytes, 'The body'), 'The body'))
}

export function bodyText(bytes: Uint8Array): string {
  return orBadBody(() => decodeText(bytes, 'The body'))
}

function orBadBody<Value>(read: () => Value): Value {
  try {
    return read()
  } catch (error) {
    throw new HttpProblem('ERR_BODY', reasonOf(error))
  }
}

function tooLarge(maxBytes: number): HttpProblem {
  return new HttpProblem('ERR_TOO_LARGE', `The body is over the limit of ${maxBytes} bytes.`)
}

const { port1: nowhere, port2 } = new MessageChannel()
port2.close()

/**
 * Frees the memory of a large buffer at once. Nothing may use the buffer afterwards, not even a
 * pending write. The garbage collector is slow to free memory outside its heap, so without this,
 * hundreds of MiB could pile up and reach a container's limit.
 */
export function free({ buffer, byteLength }: Uint8Array): void {
  // A buffer that is transferred to a closed port is freed.
  if (byteLength >= largeBytes) nowhere.postMessage(undefined, [buffer as ArrayBuffer])
}

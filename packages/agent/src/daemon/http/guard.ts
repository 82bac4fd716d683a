import { hash, timingSafeEqual } from 'node:crypto'
import { isIP } from 'node:net'
import { HttpProblem } from '../../contract/problem.ts'
import type { RequestHead } from './server/exchange.ts'
import { Reply } from './server/reply.ts'

interface Sought {
  readonly open: boolean
  /** A GET that changes something. Browsers send a GET for any link or picture. */
  readonly writes: boolean
}

export type Guard = (head: RequestHead, sought: Sought) => void

/**
 * Decides who may use the API. Any web page that is open in a browser nearby can send requests
 * here:
 * - A page whose own name points to this address (DNS rebinding) is recognized by its Host header.
 *   It has no token, so if a token is required, any Host header will do.
 * - Any other page is recognized by its Origin or Sec-Fetch-Site header. It may do nothing unless
 *   the operator allowed its origin.
 * - A GET that writes is refused if it comes from a link, picture, form or prefetch of another page,
 *   or if the browser does not say where it comes from. Typed into the address bar it works.
 * - If there is a token, nothing works without it. The comparison always takes the same time.
 */
export function createGuard(token: string | undefined, crossOrigin: CrossOrigin): Guard {
  const expected = token === undefined ? undefined : digest(`Bearer ${token}`)
  /** Nearly all requests have the same Host header, so the last good one is not checked again. */
  let goodHost: string | undefined
  return (head, { open, writes }) => {
    const given = head.header('host') ?? ''
    if (expected === undefined && given !== goodHost && !isHostlessHealthCheck(head)) {
      checkHost(given)
      goodHost = given
    }
    const isWrite = writes || (head.method !== 'GET' && head.method !== 'HEAD')
    if (!crossOrigin.allows(head.header('origin'))) refuseForeignPages(head, given, isWrite)
    if (writes) refuseUnasked(head)
    if (open || expected === undefined) return
    const authorization = (head.header('authorization') ?? '').replace(/^bearer +/i, 'Bearer ')
    if (!timingSafeEqual(digest(authorization), expected)) throw unauthorized(authorization)
  }
}

export function isHealthCheck({ method, path }: RequestHead): boolean {
  return (path === '/healthz' || path === '/readyz') && (method === 'GET' || method === 'HEAD')
}

/** HAProxy's default check has no Host header. It cannot be a web page: browsers always send one. */
function isHostlessHealthCheck(head: RequestHead): boolean {
  return head.header('host') === undefined && isHealthCheck(head)
}

function digest(text: string): Buffer {
  return hash('sha256', text, 'buffer')
}

/** Names that nobody can have in the public DNS: an address, a name without a dot, `node-1.local`. */
const ownName = /^[a-z0-9_-]+$|^[a-z0-9_.-]+\.(localhost|local|internal|home\.arpa)$/

function checkHost(given: string): void {
  const name = given
    .replace(/:\d+$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .toLowerCase()
  if (isIP(name) !== 0 || ownName.test(name)) return
  const text = `The Host header is "${given}", which is not this agent.`
  throw new HttpProblem('ERR_FOREIGN_HOST', text)
}

function refuseForeignPages(head: RequestHead, host: string, isWrite: boolean): void {
  const origin = head.header('origin')
  const originHost = origin !== undefined && URL.canParse(origin) ? new URL(origin).host : undefined
  const foreignOrigin = origin !== undefined && originHost !== host.toLowerCase()
  const site = head.header('sec-fetch-site')
  const foreignSite = isWrite && (site === 'cross-site' || site === 'same-site')
  if (!foreignOrigin && !foreignSite) return
  const page = origin === undefined || origin === 'null' ? 'another site' : origin
  throw new HttpProblem('ERR_FOREIGN_ORIGIN', `A page of ${page} may not use this API.`)
}

/** A GET that writes, sent as a prefetch or by a browser that hides where it comes from. */
function refuseUnasked(head: RequestHead): void {
  const purpose = head.header('sec-purpose') ?? head.header('purpose')
  if (purpose !== undefined) {
    throw new HttpProblem('ERR_FOREIGN_ORIGIN', `A ${purpose} may not change anything.`)
  }
  const isBrowser = /^Mozilla\//i.test(head.header('user-agent') ?? '')
  if (!isBrowser || head.header('sec-fetch-site') !== undefined) return
  throw new HttpProblem(
    'ERR_FOREIGN_ORIGIN',
    'A browser that does not tell which page a request comes from may not change anything.',
  )
}

function unauthorized(authorization: string): HttpProblem {
  const detail =
    authorization === '' ? 'A bearer token is asked for.' : 'The bearer token is not the right one.'
  const headers = { 'www-authenticate': 'Bearer realm="hearsay"' }
  return new HttpProblem('ERR_UNAUTHORIZED', detail, { headers })
}

/** Headers that programs need and that browsers do not allow by default. */
const allowed = {
  'access-control-allow-methods': 'GET, HEAD, PUT, POST, DELETE',
  'access-control-allow-headers':
    'authorization, content-type, if-match, if-none-match, last-event-id',
  'access-control-max-age': '600',
}
const exposed = {
  'access-control-expose-headers':
    'etag, retry-after, location, hearsay-origin, hearsay-modified-at, hearsay-expires-at, hearsay-incomplete',
}

/** Lets pages of other origins use the API, but only those that the operator named. */
export class CrossOrigin {
  private readonly origins: ReadonlySet<string>

  constructor(origins: readonly string[]) {
    this.origins = new Set(origins)
  }

  allows(origin: string | undefined): boolean {
    return origin !== undefined && this.origins.has(origin)
  }

  /** The browser asks whether a page may send a request. It sends no token with that. */
  isPreflight(head: RequestHead): boolean {
    if (head.method !== 'OPTIONS') return false
    const asks = head.header('access-control-request-method') !== undefined
    return asks && this.allows(head.header('origin'))
  }

  preflight(): Reply {
    return new Reply('', allowed, 204)
  }

  /** The headers of an answer that say which page may read it. */
  headers(head: RequestHead): Readonly<Record<string, string>> {
    if (this.origins.size === 0) return {}
    const origin = head.header('origin')
    if (origin === undefined || !this.allows(origin)) return { vary: 'origin' }
    return { vary: 'origin', 'access-control-allow-origin': origin, ...exposed }
  }
}

import { isIP } from 'node:net'
import { HttpProblem } from '../../contract/problem.ts'
import type { Access } from './routing/route.ts'
import type { HttpExchange, RequestHead } from './server/exchange.ts'
import { Reply } from './server/reply.ts'
import type { Tokens } from './tokens.ts'

/** The access rules of the requested route. */
interface RouteAccess {
  readonly access: Access
  /**
   * Whether a GET of this route changes data. That needs extra checks, because browsers send a GET
   * for any link or image.
   */
  readonly writes: boolean
}

export type Guard = (exchange: HttpExchange, route: RouteAccess) => void

/**
 * Returns the function that decides whether a request may use the API. Any web page in a nearby
 * browser can send requests to the agent, so these rules apply:
 * - A page whose own domain resolves to this address (DNS rebinding) is recognized by its Host
 *   header. It cannot know the token, so if a token is required, any Host header is accepted.
 * - Any other page is recognized by its Origin or Sec-Fetch-Site header. Unless the operator
 *   allowed its origin, a request with its Origin header is refused, and so is any write. A plain
 *   link to a route that only reads still works.
 * - A GET that writes is refused if it comes from a link, image, form or prefetch of another page,
 *   or if the browser does not say where it comes from. It works from the address bar.
 * - If the agent has any token, a request needs one that gives the route's `access`.
 */
export function createGuard(tokens: Tokens, crossOrigin: CrossOrigin): Guard {
  /** The last accepted Host header. Nearly all requests repeat it, and skip the check. */
  let goodHost: string | undefined
  return (head, { access, writes }) => {
    head.token = tokens.identify(head)
    const given = head.header('host') ?? ''
    if (!tokens.areRequired && given !== goodHost && !isHostlessHealthCheck(head)) {
      checkHost(given)
      goodHost = given
    }
    const isWrite = writes || (head.method !== 'GET' && head.method !== 'HEAD')
    if (!crossOrigin.allows(head.header('origin'))) refuseForeignPages(head, given, isWrite)
    if (writes) refuseAutomaticWrite(head)
    tokens.check(head, access)
  }
}

/** The headers that tell a client what it may do: those of CORS, and the limit of a read token. */
export function accessHeaders(
  exchange: HttpExchange,
  crossOrigin: CrossOrigin,
): Readonly<Record<string, string>> {
  const headers = crossOrigin.headers(exchange)
  return exchange.token === 'read' ? { ...headers, 'hearsay-access': 'read' } : headers
}

/**
 * Refuses plain HTTP at a port with TLS. Health checks are exempt, because they carry no secret,
 * and the probes of Docker, Kubernetes and load balancers then need no change.
 */
export function refusePlainHttp(exchange: HttpExchange): void {
  if (exchange.isEncrypted || isHealthCheck(exchange)) return
  const text = 'This agent serves its API over TLS, so its URL begins with https://, not http://.'
  throw new HttpProblem('ERR_TLS_REQUIRED', text)
}

export function isHealthCheck({ method, path }: RequestHead): boolean {
  return (path === '/healthz' || path === '/readyz') && (method === 'GET' || method === 'HEAD')
}

/**
 * Whether this is a health check without a Host header, as HAProxy sends by default. Such a request
 * cannot come from a web page, because browsers always send that header.
 */
function isHostlessHealthCheck(head: RequestHead): boolean {
  return head.header('host') === undefined && isHealthCheck(head)
}

/**
 * Host names that are safe from DNS rebinding, because nobody can register them in the public DNS.
 * Examples are `node-1` and `node-1.local`.
 */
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

/**
 * Protects a GET route that changes data. It refuses prefetches, and requests from browsers that do
 * not send Sec-Fetch-Site, because we cannot tell which page caused those.
 */
function refuseAutomaticWrite(head: RequestHead): void {
  const purpose = head.header('sec-purpose') ?? head.header('purpose')
  if (purpose !== undefined) {
    throw new HttpProblem('ERR_FOREIGN_ORIGIN', `A ${purpose} may not change anything.`)
  }
  const isBrowser = /^Mozilla\//i.test(head.header('user-agent') ?? '')
  if (!isBrowser || head.header('sec-fetch-site') !== undefined) return
  throw new HttpProblem(
    'ERR_FOREIGN_ORIGIN',
    'This browser does not say which page sent the request, so the request may not change data.',
  )
}

/**
 * The headers of a preflight response. They allow the methods and request headers that the API's
 * clients need.
 */
const allowed = {
  'access-control-allow-methods': 'GET, HEAD, PUT, POST, DELETE',
  'access-control-allow-headers':
    'authorization, content-type, hearsay-allow-incomplete, hearsay-large-pages, if-match, if-none-match, last-event-id',
  'access-control-max-age': '600',
}
const exposed = {
  'access-control-expose-headers':
    'etag, retry-after, location, hearsay-access, hearsay-origin, hearsay-modified-at, hearsay-expires-at, hearsay-incomplete, hearsay-delete-ignored',
}

/** Implements CORS for the origins that the operator listed with `--cors-origin`. */
export class CrossOrigin {
  private readonly origins: ReadonlySet<string>

  constructor(origins: readonly string[]) {
    this.origins = new Set(origins)
  }

  allows(origin: string | undefined): boolean {
    return origin !== undefined && this.origins.has(origin)
  }

  /** Whether this is a CORS preflight from an allowed origin. Browsers send no token with it. */
  isPreflight(head: RequestHead): boolean {
    if (head.method !== 'OPTIONS') return false
    const asks = head.header('access-control-request-method') !== undefined
    return asks && this.allows(head.header('origin'))
  }

  preflight(): Reply {
    return new Reply('', allowed, 204)
  }

  /** The CORS headers for a response, which tell the browser whether the page may read it. */
  headers(head: RequestHead): Readonly<Record<string, string>> {
    if (this.origins.size === 0) return {}
    const origin = head.header('origin')
    if (origin === undefined || !this.allows(origin)) return { vary: 'origin' }
    return { vary: 'origin', 'access-control-allow-origin': origin, ...exposed }
  }
}

import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { httpLimits } from '../../contract/limits.ts'
import { HttpProblem } from '../../contract/problem.ts'
import type { ReadinessReason } from '../../contract/schemas.ts'
import { accessHeaders, CrossOrigin, createGuard, type Guard, isHealthCheck } from './guard.ts'
import { HttpExchange } from './server/exchange.ts'
import { problemOf, problemReply } from './server/problem-reply.ts'
import { jsonReply, type Reply, write } from './server/reply.ts'
import { type GivenTokens, Tokens } from './tokens.ts'

/**
 * Answers health checks while the agent loads its store, so that no liveness probe kills it. Other
 * requests wait until the API is ready, because a client may assume that an open port means ready.
 * At most `heldAtStart` requests wait, and further ones are refused.
 */
export class StartingApp {
  /** How much of the store is loaded, from 0 to 1. */
  loaded = 0
  private readonly crossOrigin: CrossOrigin
  private readonly guard: Guard
  private readonly waiting = new Map<IncomingMessage, ServerResponse>()
  private api: RequestListener | undefined

  constructor(tokens: GivenTokens, corsOrigins: readonly string[]) {
    this.crossOrigin = new CrossOrigin(corsOrigins)
    this.guard = createGuard(new Tokens(tokens), this.crossOrigin)
  }

  readonly answer = (incoming: IncomingMessage, outgoing: ServerResponse): void => {
    if (this.api !== undefined) {
      this.api(incoming, outgoing)
      return
    }
    const exchange = new HttpExchange(incoming, outgoing)
    let reply: Reply | undefined
    try {
      reply = this.replyOrHold(exchange)
    } catch (error) {
      reply = problemReply(problemOf(error))
    }
    if (reply !== undefined) write(outgoing, reply, accessHeaders(exchange, this.crossOrigin))
  }

  /** Passes the waiting requests to the API, in order, and from now on all new requests too. */
  handOver(api: RequestListener): void {
    this.api = api
    for (const [incoming, outgoing] of this.waiting) api(incoming, outgoing)
    this.waiting.clear()
  }

  private replyOrHold(exchange: HttpExchange): Reply | undefined {
    const { incoming, outgoing, path } = exchange
    const percent = Math.floor(100 * this.loaded)
    const text = `This member is loading its keys from disk, and has done ${percent} %. Wait a moment.`
    if (isHealthCheck(exchange)) {
      this.guard(exchange, { access: 'open', writes: false })
      if (path === '/healthz') return jsonReply({ status: 'ok', loadedPercent: percent })
      const reasons: ReadinessReason[] = [{ code: 'loading', text }]
      return jsonReply({ status: 'not-ready', reasons }, 503, { 'retry-after': '1' })
    }
    if (this.waiting.size >= httpLimits.heldAtStart) throw new HttpProblem('ERR_OVERLOAD', text)
    this.waiting.set(incoming, outgoing)
    // Drop the request if its client disconnects. Otherwise a write could take effect long after
    // the client has given up.
    incoming.once('close', () => this.waiting.delete(incoming))
    return undefined
  }
}

import { incompleteHeader } from '../../../contract/incomplete-header.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import type { FirstCopy } from '../../lifecycle/first-copy.ts'
import type { Replied, Route } from '../routing/route.ts'
import type { RequestHead } from '../server/exchange.ts'
import { problemOf } from '../server/problem-reply.ts'
import { Reply, StreamReply } from '../server/reply.ts'
import type { AgentServices } from './agent-services.ts'

const incomplete = { [incompleteHeader]: 'true' }

/**
 * Wraps routes so that requests that depend on existing keys wait, for a limited time, until a
 * starting agent has copied the other members' keys. Otherwise a key that is not copied yet would
 * be reported as missing. A response that is sent before the copy is complete gets the header
 * `Hearsay-Incomplete`.
 */
export function afterFirstCopy(copy: FirstCopy, routes: readonly Route[]): Route[] {
  return routes.map((route) => {
    const early = async (...input: Parameters<Route['run']>): Promise<Replied> => {
      const [exchange] = input
      const kind = route.method === 'GET' && route.writes !== true ? 'read' : 'write'
      if (copy.holds(kind) && readsStore(route, exchange)) await copy.wait(kind, exchange.gone)
      if (copy.state === 'complete') return await route.run(...input)
      try {
        return markedReply(await route.run(...input))
      } catch (error) {
        throw markedError(error)
      }
    }
    const run: Route['run'] = (exchange, parameters, room) =>
      copy.state === 'complete'
        ? route.run(exchange, parameters, room)
        : early(exchange, parameters, room)
    return { ...route, run }
  })
}

/**
 * Whether the result of the request depends on the existing keys. That is true for reads, deletes
 * and conditional puts, but not for unconditional puts and imports.
 */
function readsStore({ method, path }: Route, head: RequestHead): boolean {
  return method === 'PUT' ? isConditional(head) : path !== '/add' && path !== '/v1/import'
}

export function isConditional(head: Pick<RequestHead, 'header'>): boolean {
  return (head.header('if-match') ?? head.header('if-none-match')) !== undefined
}

/** Refuses a write whose outcome depends on a key that may still be on its way from another member. */
export function checkCopied({ readiness, store }: AgentServices): void {
  if (readiness.firstCopy.state === 'complete' || store.stats().peersAhead === 0) return
  const text = 'This member has not copied all keys of the others yet. Nothing was changed.'
  const hint = 'Try again, or ask another agent. If this store is full, raise --kv-max-bytes.'
  throw new HttpProblem('ERR_KV_OVERLOAD', text, { hint, headers: { 'retry-after': '1' } })
}

function markedReply(reply: Replied): Replied {
  const headers = { ...reply.headers, ...incomplete }
  if (reply instanceof Reply) return new Reply(reply.body, headers, reply.status)
  return new StreamReply(headers, (outgoing, more) =>
    reply.open(outgoing, { ...more, ...incomplete }),
  )
}

function markedError(error: unknown): unknown {
  const { code, extra = {}, headers, hint, message, status } = problemOf(error)
  // An unexpected error is passed on unchanged, because the log needs its stack.
  if (code === 'ERR_INTERNAL') return error
  return new HttpProblem(code, message, {
    status,
    hint,
    extra,
    headers: { ...headers, ...incomplete },
  })
}

import { getPacked, lostSourceRemedy } from '@hearsay/kv/internal'
import { presence } from '../../../contract/basic-schemas.ts'
import { allowIncompleteHeader, incompleteHeader } from '../../../contract/incomplete-header.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import { translations } from '../../../contract/problem-codes.ts'
import type { RequestKind } from '../../lifecycle/first-copy.ts'
import type { Replied, Route } from '../routing/route.ts'
import type { HttpExchange, RequestHead } from '../server/exchange.ts'
import { problemOf } from '../server/problem-reply.ts'
import { parseQuery } from '../server/query.ts'
import { Reply, StreamReply } from '../server/reply.ts'
import type { AgentServices } from './agent-services.ts'
import { requestedKey } from './kv-read.ts'

const incomplete = { [incompleteHeader]: 'true' }

/**
 * Wraps routes so that requests that depend on existing keys wait, for a limited time, until a
 * starting agent has copied the other members' keys. Otherwise a key that is not copied yet would
 * be reported as missing. After that time, a read that would report a key as missing is refused. Any
 * other response that is sent before the copy is complete gets the header `Hearsay-Incomplete`. So
 * does a read at an agent that is out of touch.
 */
export function afterFirstCopy(agent: AgentServices, routes: readonly Route[]): Route[] {
  const { contact, firstCopy: copy } = agent.readiness
  return routes.map((route) => {
    const early = async (...input: Parameters<Route['run']>): Promise<Replied> => {
      const [exchange, parameters] = input
      if (copy.holds('expiry') && hasTtl(exchange)) await copy.wait('expiry', exchange.gone)
      const isKeyHere = () => hasKey(agent, requestedKey(parameters, parseQuery(exchange.search)))
      const kind = kindOf(route, exchange, isKeyHere)
      // A peer that seemed empty may have spoken since the last poll. The route would then refuse.
      if (kind === 'write' && !copy.holds(kind)) copy.update()
      if (kind !== undefined && copy.holds(kind)) await copy.wait(kind, exchange.gone)
      const isMarked = copy.isIncomplete || (contact.isStale && kind === 'read')
      if (!isMarked) return await route.run(...input)
      try {
        if (copy.isIncomplete && kind === 'read' && claimsAbsence(route, exchange, isKeyHere))
          checkKnown(agent, exchange)
        return markedReply(await route.run(...input))
      } catch (error) {
        throw markedError(error)
      }
    }
    const run: Route['run'] = (exchange, parameters, room) =>
      copy.isOver && !contact.isStale
        ? route.run(exchange, parameters, room)
        : early(exchange, parameters, room)
    return { ...route, run }
  })
}

/**
 * Returns how the result of the request depends on the existing keys, or undefined for
 * unconditional puts and imports.
 */
function kindOf(
  route: Route,
  head: RequestHead,
  isKeyHere: () => boolean,
): RequestKind | undefined {
  const { method, path, writes } = route
  if (path === '/add' || path === '/v1/import') return undefined
  if (path === '/v1/export' || path === '/v1/sync') return 'absence'
  if (method === 'GET') return writes === true ? 'write' : 'read'
  if (isConditional(head)) return isKeyHere() ? 'write' : 'absence'
  return method === 'PUT' ? undefined : 'write'
}

/** Whether the answer to a read would say, or imply, that some key does not exist. */
function claimsAbsence({ path }: Route, head: HttpExchange, isKeyHere: () => boolean): boolean {
  const { watch, since } = parseQuery(head.search)
  // A watch that resumes may begin with the whole state. Any other watch reports only changes.
  const isFromNow = since === undefined && head.header('last-event-id') === undefined
  if (path !== '/get' && presence.safeParse(watch).data === true && isFromNow) return false
  return path === '/v1/kv' || !isKeyHere()
}

/**
 * Refuses to report a key as missing while the copy is under way or interrupted. A full store can
 * never finish its copy, so it answers from the keys that it has.
 */
function checkKnown({ readiness: { firstCopy } }: AgentServices, head: RequestHead): void {
  const { answer, lostSources } = firstCopy
  if (answer.lack !== 'copying' && answer.lack !== 'interrupted') return
  if (answer.isFull || head.header(allowIncompleteHeader) === 'true') return
  const remedy =
    lostSources.length > 0 ? lostSourceRemedy(lostSources) : translations.ERR_KV_INCOMPLETE[1]
  throw new HttpProblem(
    'ERR_KV_INCOMPLETE',
    'This member has not copied all keys of the others, so it cannot tell which keys exist.',
    {
      hint: `${remedy} To read what this agent has, add --allow-incomplete (the header Hearsay-Allow-Incomplete: true).`,
      headers: { 'retry-after': '1' },
    },
  )
}

function hasTtl({ method, search }: HttpExchange): boolean {
  return method === 'PUT' && new URLSearchParams(search).has('ttl')
}

/** The route has not validated the key yet, and `get` throws for an invalid one. */
function hasKey({ store }: AgentServices, key: string): boolean {
  try {
    return getPacked(store, key) !== undefined
  } catch {
    return false
  }
}

export function isConditional(head: Pick<RequestHead, 'header'>): boolean {
  return (head.header('if-match') ?? head.header('if-none-match')) !== undefined
}

/** Refuses the delete of a missing key, if that key may still be on its way from a peer. */
export function checkCopied({ readiness: { firstCopy } }: AgentServices): void {
  if (firstCopy.isSettled) return
  firstCopy.update()
  if (firstCopy.answer.lack === 'copying') throw notCopied()
  if (firstCopy.lostSources.length > 0) throw notCopied(lostSourceRemedy(firstCopy.lostSources))
}

/** Refuses a conditional write, if the other members may know better whether the condition holds. */
export function checkDecidable(agent: AgentServices, key: string): void {
  const { contact, firstCopy, reportsCutOff } = agent.readiness
  // Once gossip has its verdicts, the store decides by itself, and names the missing stores.
  if (reportsCutOff && contact.awaitsVerdicts) {
    const text = 'This member is cut off, so it cannot check the condition. Nothing was changed.'
    const hint = contact.remedy
    throw new HttpProblem('ERR_KV_INCOMPLETE', text, { hint, headers: { 'retry-after': '1' } })
  }
  if (firstCopy.isSettled) return
  firstCopy.update()
  const { lack, isFull, isSearching } = firstCopy.answer
  if (getPacked(agent.store, key) !== undefined) {
    // A full store cannot finish its copy, so it checks the condition against its own version.
    if (lack === 'copying' && !isFull) throw notCopied()
  } else if (isSearching) throw notCopied()
  else checkCopied(agent)
}

function notCopied(
  hint = 'Try again, or ask another agent. If this store is full, raise --kv-max-bytes.',
): HttpProblem {
  const text = 'This member has not copied all keys of the others yet. Nothing was changed.'
  return new HttpProblem('ERR_KV_OVERLOAD', text, { hint, headers: { 'retry-after': '1' } })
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

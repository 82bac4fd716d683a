import { anything } from '../common/shapes.ts'
import { isVisitor } from '../common/visitors.ts'
import type { ClusterNode } from '../node/node.ts'

/** Agents send this request to every member, to find out how each member sees the others. */
const SEES = 'hearsay:sees'
/** The maximum number of failed members to report. Beyond it, the oldest failure is forgotten. */
const MAX_LOST = 1_000
/**
 * The maximum number of known members that a report names. If there are more, the report omits the
 * whole list. Agents use the same limit.
 */
const MAX_KNOWN = 256

/**
 * Registers the handler that agents call for `hearsay doctor`. It returns this process's health,
 * the members that it knows, and those that it has seen fail.
 */
export function reportVisibility(node: ClusterNode): void {
  const { clock, membership, requests } = node
  const startedAt = clock.now()
  /** The time of each member's failure, and its address. */
  const lost = new Map<string, { readonly since: number; readonly at: object }>()
  membership.on('fail', ({ member }) => {
    if (isVisitor(member.name)) return
    lost.delete(member.name)
    lost.set(member.name, { since: clock.now(), at: { host: member.host, port: member.port } })
    const [first] = lost.keys()
    if (lost.size > MAX_LOST && first !== undefined) lost.delete(first)
  })
  membership.on('join', ({ member }) => lost.delete(member.name))
  requests.handle(SEES, anything, () => {
    const now = clock.now()
    const sees = [...lost].map(([name, { since, at }]) => {
      return { name, state: 'failed', sinceMs: now - since, at }
    })
    const knows = [...membership.members.map(({ name }) => name), ...lost.keys()]
    const health = node.isStarted ? node.health() : undefined
    const { allowsPlaintext, keyIds } = node
    return {
      now: clock.wallNow(),
      uptimeMs: now - startedAt,
      sees,
      health,
      allowsPlaintext,
      keyIds,
      ...(knows.length <= MAX_KNOWN && { knows }),
    }
  })
}

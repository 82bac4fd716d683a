import { anything } from '../common/shapes.ts'
import { isVisitor } from '../common/visitors.ts'
import type { ClusterNode } from '../node/node.ts'

/** Agents send this request to every member, to find out who sees whom. */
const SEES = 'hearsay:sees'
/** The number of lost members to report. Beyond it, the one that failed first is forgotten. */
const MAX_LOST = 1_000
/** Up to this number of members are listed by name, as agents do. */
const MAX_KNOWN = 256

/** Tells agents which members this process hears, which it lost, and its health, for `hearsay doctor`. */
export function reportVisibility(node: ClusterNode): void {
  const { clock, membership, requests } = node
  const startedAt = clock.now()
  /** When each lost member failed, and where it was. */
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
    const { allowsPlaintext } = node
    return {
      now: clock.wallNow(),
      uptimeMs: now - startedAt,
      sees,
      health,
      allowsPlaintext,
      ...(knows.length <= MAX_KNOWN && { knows }),
    }
  })
}

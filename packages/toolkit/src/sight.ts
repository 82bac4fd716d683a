import type { Membership } from './node/membership.ts'
import type { Requests } from './node/requests.ts'

/** The question that agents ask every member, to find out who sees whom. */
const QUESTION = 'hearsay:sees'
/** The number of lost members to report. Beyond it, the one that failed first is forgotten. */
const MAX_LOST = 1_000
/** Up to this number of members are listed by name, as agents do. */
const MAX_KNOWN = 256

/** Tells agents which members this process hears and which it lost. That helps `hearsay doctor`. */
export function tellWhatIsSeen(membership: Membership, requests: Requests): void {
  /** Since when, by `performance.now()`. */
  const lost = new Map<string, number>()
  membership.on('fail', ({ member }) => {
    lost.delete(member.name)
    lost.set(member.name, performance.now())
    const [first] = lost.keys()
    if (lost.size > MAX_LOST && first !== undefined) lost.delete(first)
  })
  membership.on('join', ({ member }) => lost.delete(member.name))
  requests.handle(QUESTION, () => {
    const now = performance.now()
    const sees = [...lost].map(([name, since]) => {
      return { name, state: 'failed', sinceMs: now - since }
    })
    const knows = [...membership.members.map(({ name }) => name), ...lost.keys()]
    return { now: Date.now(), sees, ...(knows.length <= MAX_KNOWN && { knows }) }
  })
}

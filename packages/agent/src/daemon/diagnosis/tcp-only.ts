import { isVisitor } from 'hearsay/internal'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { type Report, warningLastsMs } from './report.ts'

/**
 * In a large cluster, a `udp-blocked` warning stays valid for this time multiplied by the number of
 * members. The warning recurs only when we probe the same member again. We probe about one member a
 * second, so this covers two rounds through all members.
 */
const perMemberMs = 2_000
const maxReported = 64

/** Tracks the members that answer this agent only over TCP, because UDP does not get through. */
export class TcpOnly {
  private readonly list: Pick<AgentMemberlist, 'members' | 'on'>
  /**
   * The times of the first and the latest warning about each address. `report` removes the entries
   * that have expired or belong to no member.
   */
  private readonly known = new Map<string, { readonly since: number; readonly lastAt: number }>()

  constructor(list: Pick<AgentMemberlist, 'members' | 'on'>) {
    this.list = list
    list.on('event', (event) => {
      if (event.type !== 'warning' || event.code !== 'udp-blocked') return
      const key = `${event.host} ${event.port}`
      const lastAt = Date.now()
      this.known.set(key, { since: this.known.get(key)?.since ?? lastAt, lastAt })
    })
  }

  report(): Report['tcpOnly'] {
    const now = Date.now()
    const { members } = this.list
    const names = new Map(members.map(({ host, name, port }) => [`${host} ${port}`, name]))
    const longest = Math.max(warningLastsMs, perMemberMs * members.length)
    return [...this.known]
      .flatMap(([key, { lastAt, since }]) => {
        const name = names.get(key)
        const counts = name !== undefined && !isVisitor(name) && now - lastAt <= longest
        if (counts) return [{ name, sinceMs: now - since }]
        this.known.delete(key)
        return []
      })
      .slice(0, maxReported)
  }
}

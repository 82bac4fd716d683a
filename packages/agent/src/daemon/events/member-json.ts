import type { Member } from '@hearsay/memberlist'
import { bytesJson } from '../../contract/bytes-json.ts'
import type { MemberJson } from '../../contract/schemas.ts'
import { serfTags } from '../network/serf.ts'

// Caches the JSON of each `Member`, which is an immutable snapshot. The suspicion is not cached,
// because its remaining time changes. An entry is freed together with its snapshot.
const known = new WeakMap<Member, MemberJson>()

export function memberJson(member: Member, now: number = Date.now()): MemberJson {
  const { suspicion } = member
  const json = known.getOrInsertComputed(member, settled)
  if (suspicion === undefined) return json
  const { from, deadline } = suspicion
  return {
    ...json,
    suspicion: {
      from: [...from],
      confirmations: Math.max(0, from.length - 1),
      deadline: new Date(deadline).toISOString(),
      remainingMs: Math.max(0, Math.round(deadline - now)),
    },
  }
}

function settled(member: Member): MemberJson {
  const { roundTripMs } = member
  const tags = serfTags(member)
  return {
    name: member.name,
    host: member.host,
    port: member.port,
    state: member.state,
    incarnation: member.incarnation,
    meta: bytesJson(member.meta),
    ...(tags !== undefined && { tags }),
    protocol: { ...member.protocol },
    delegate: { ...member.delegate },
    local: member.local,
    since: new Date(member.since).toISOString(),
    ...(roundTripMs !== undefined && { roundTripMs }),
  }
}

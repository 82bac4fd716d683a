import { addressText } from '../../configuration/address.ts'
import type { ViewJson } from '../../contract/diagnosis-schemas.ts'
import { type MemberInfo, type Observation, observationOf, type Snapshot } from './snapshot.ts'
import type { Findings } from './verdicts.ts'

/**
 * Builds the body of `GET /v1/view`. Member names come from the network and may be `__proto__`, so
 * objects are built with `Object.fromEntries`, not by assignment.
 */
export function viewJson(snapshot: Snapshot, findings: Findings): ViewJson {
  const { members, reports } = snapshot
  const names = [...members.keys()].sort()
  const sees = [...reports].map(([observer, report]) => {
    const seen = names.flatMap((name): [string, Seen][] => {
      const observation = observationOf(report, name)
      if (name === observer || observation.state === 'alive') return []
      return [[name, seenJson(observation)]]
    })
    return [observer, Object.fromEntries(seen)] as const
  })
  const roundTrips = [...reports].map(
    ([observer, report]) => [observer, Object.fromEntries(report.roundTrips)] as const,
  )
  return {
    members: names,
    sees: Object.fromEntries(sees),
    roundTrips: Object.fromEntries(roundTrips),
    http: Object.fromEntries([...members].flatMap(([name, info]) => httpOf(name, info))),
    ...findings,
  }
}

/**
 * Returns a member's name and HTTP address, if it has one. If its API listens on all addresses, the
 * host of its gossip address is used.
 */
function httpOf(name: string, { host, http }: MemberInfo): [string, string][] {
  if (http === undefined) return []
  const port = Number(http.slice(http.lastIndexOf(':') + 1))
  const isAnywhere = /^(0\.0\.0\.0|\[::\]):/.test(http)
  return [[name, isAnywhere ? addressText(host, port) : http]]
}

type Seen = ViewJson['sees'][string][string]

function seenJson(observation: Exclude<Observation, { readonly state: 'alive' }>): Seen {
  if (observation.state === 'never') return { state: 'never', sinceMs: 0 }
  const { by, heardMs, sinceMs, state } = observation
  return {
    state,
    sinceMs: Math.round(sinceMs),
    ...(by !== undefined && { by }),
    ...(heardMs !== undefined && { heardMs: Math.round(heardMs) }),
  }
}

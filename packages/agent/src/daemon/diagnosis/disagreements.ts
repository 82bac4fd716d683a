import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import { namesText } from '../../output/names-text.ts'
import { steps } from './advice.ts'
import { infoOf, observationOf, type Snapshot, verdict } from './snapshot.ts'

/**
 * How long two members' views must differ to count as a disagreement. Gossip normally converges
 * within seconds.
 */
const lastsMs = 15_000

interface Disagreement {
  readonly observer: string
  readonly member: string
  readonly sinceMs: number
}

export function disagreements(snapshot: Snapshot): VerdictJson[] {
  const found = findDisagreements(snapshot)
  const isMutual = ({ observer, member }: Disagreement) =>
    found.some((other) => other.observer === member && other.member === observer)
  const mutual = found.filter(isMutual)
  return [
    ...(mutual.length > 0 ? [apart(snapshot, mutual)] : []),
    ...found.filter((each) => !isMutual(each)).map((each) => oneWay(snapshot, each)),
  ]
}

function findDisagreements({ members, reports, self }: Snapshot): Disagreement[] {
  // Skip a member that has only just returned, because gossip may not have told every member yet.
  const isSettled = (name: string) => name === self || (members.get(name)?.sinceMs ?? 0) >= lastsMs
  const found: Disagreement[] = []
  for (const [observer, report] of reports) {
    if (!isSettled(observer)) continue
    for (const member of reports.keys()) {
      const observation = member === observer ? undefined : observationOf(report, member)
      if (observation?.state === 'failed' && observation.sinceMs >= lastsMs && isSettled(member)) {
        found.push({ observer, member, sinceMs: observation.sinceMs })
      }
    }
  }
  return found
}

function apart(snapshot: Snapshot, mutual: readonly Disagreement[]): VerdictJson {
  const names = [...new Set(mutual.map(({ member }) => member))].sort()
  const [first = ''] = names
  return verdict(
    snapshot,
    {
      code: 'split',
      text: `${namesText(names)} cannot all reach each other.`,
      why: 'They all answer this agent, but not each other: the network between them is cut.',
      members: names,
      steps: steps.oneWay(first, infoOf(snapshot, first)),
    },
    { agree: names.length, sinceMs: Math.max(...mutual.map(({ sinceMs }) => sinceMs)) },
  )
}

function oneWay(snapshot: Snapshot, { member, observer, sinceMs }: Disagreement): VerdictJson {
  const about = {
    code: 'one-way' as const,
    text: `${observer} does not hear ${member}, but ${member} hears ${observer}.`,
    why: `${member} answers this agent. Something between the two lets packets through in one direction only.`,
    members: [observer, member],
    steps: steps.oneWay(member, infoOf(snapshot, member)),
  }
  return verdict(snapshot, about, { sinceMs })
}

import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import { namesText } from '../../output/names-text.ts'
import { steps } from './advice.ts'
import { infoOf, type Snapshot, verdict } from './snapshot.ts'

/** Returns the members that lack CPU time. Their reports about other members may be wrong. */
export function overloadedMembers({ reports }: Snapshot): ReadonlySet<string> {
  return new Set([...reports].flatMap(([name, { overloadMs }]) => (overloadMs ? [name] : [])))
}

/** Returns one verdict for all overloaded members, because they often share a machine. */
export function overload(snapshot: Snapshot): VerdictJson[] {
  const names = [...overloadedMembers(snapshot)].sort()
  const [first] = names
  if (first === undefined) return []
  const lateMs = Math.max(...names.map((name) => snapshot.reports.get(name)?.overloadMs ?? 0))
  const about = {
    code: 'overloaded' as const,
    text: `${namesText(names)} ${names.length === 1 ? 'is' : 'are'} overloaded.`,
    why:
      `Timers fire up to ${lateMs} ms late there, because the CPU is busy. ` +
      'Late answers look like a bad network, so fix this first.',
    members: names,
    steps: steps.overloaded(first, infoOf(snapshot, first)),
  }
  return [verdict(snapshot, about, { agree: names.length })]
}

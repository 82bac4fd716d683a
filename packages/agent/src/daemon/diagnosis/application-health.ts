import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import { namesText } from '../../output/names-text.ts'
import { type Snapshot, verdict } from './snapshot.ts'
import { ownReasons } from './work.ts'

const consequences = {
  degraded:
    'A degraded process still serves traffic, but some of its work in the cluster may wait.',
  joining:
    'A joining process is not ready: no keys are assigned to it yet, and its claims and locks wait.',
} as const

const MAX_STEPS = 5

/**
 * Turns the `health()` results of the application's processes into diagnoses (verdicts): one for
 * the degraded processes, and one for those that are still joining.
 */
export function applicationHealth(snapshot: Snapshot): VerdictJson[] {
  return (['degraded', 'joining'] as const).flatMap((code) => {
    const affected = [...snapshot.reports].flatMap(([name, { health }]) => {
      const reasons = health?.reasons.filter((reason) => !ownReasons.has(reason.code)) ?? []
      const isCovered = code === 'degraded' && reasons.length === 0
      return health?.status === code && !isCovered ? [[name, reasons] as const] : []
    })
    if (affected.length === 0) return []
    const members = affected.map(([name]) => name).sort()
    const namesByMessage = new Map<string, string[]>()
    for (const [name, reasons] of affected) {
      for (const { message } of reasons) namesByMessage.getOrInsert(message, []).push(name)
    }
    const steps: VerdictJson['steps'] = [...namesByMessage]
      .slice(0, MAX_STEPS)
      .map(([message, names]) => ({ text: `${namesText(names)}: ${message}` }))
    const text = `${namesText(members)} ${members.length === 1 ? 'is' : 'are'} ${code}.`
    return verdict(snapshot, { code, text, why: consequences[code], members, steps }, { of: 1 })
  })
}

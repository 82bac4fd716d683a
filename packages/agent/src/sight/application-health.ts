import { namesText } from './advice.ts'
import { type Picture, verdict } from './picture.ts'
import type { VerdictJson } from './schemas.ts'

const consequences = {
  degraded:
    'A degraded process still serves traffic, but some of its work in the cluster may wait.',
  joining: 'A joining process is not ready: it owns no keys, and its claims and locks wait.',
} as const

const MAX_STEPS = 5

/** Turns what the application's processes report in `health()` into one verdict for each status. */
export function applicationHealth(picture: Picture): VerdictJson[] {
  return (['degraded', 'joining'] as const).flatMap((code) => {
    const reports = [...picture.said].filter(([, { health }]) => health?.status === code)
    if (reports.length === 0) return []
    const members = reports.map(([name]) => name).sort()
    const namesByMessage = new Map<string, string[]>()
    for (const [name, { health }] of reports) {
      for (const { message } of health?.reasons ?? [])
        namesByMessage.set(message, [...(namesByMessage.get(message) ?? []), name])
    }
    const steps = [...namesByMessage]
      .slice(0, MAX_STEPS)
      .map(([message, names]) => ({ text: `${namesText(names)}: ${message}` }))
    const text = `${namesText(members)} ${members.length === 1 ? 'is' : 'are'} ${code}.`
    return verdict(picture, { code, text, why: consequences[code], members, steps }, { of: 1 })
  })
}

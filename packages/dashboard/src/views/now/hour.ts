import type { Doubt } from '../../logic/past.ts'
import { past } from '../../state/matrix.ts'

/**
 * Returns the suspicion of the last hour that ended most recently, or one that is still going on.
 */
export function lastDoubt(): (Doubt & { readonly name: string }) | undefined {
  const doubts = (past.value?.members ?? []).flatMap((name) => {
    const doubt = past.value?.lastDoubt(name)
    return doubt === undefined ? [] : [{ name, ...doubt }]
  })
  return doubts.sort((a, b) => b.until - a.until)[0]
}

/** How often members failed in the last hour, whether they came back or were replaced. */
export function failuresOfHour(): number {
  const names = past.value?.members ?? []
  return names.reduce((sum, name) => sum + (past.value?.failures(name) ?? 0), 0)
}

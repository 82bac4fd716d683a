import type { Doubt } from '../../logic/past.ts'
import { past } from '../../state/matrix.ts'

/**
 * Returns the latest suspicion of the last hour, judged by when it ended. An ongoing suspicion
 * counts as the latest.
 */
export function lastDoubt(): (Doubt & { readonly name: string }) | undefined {
  const doubts = (past.value?.members ?? []).flatMap((name) => {
    const doubt = past.value?.lastDoubt(name)
    return doubt === undefined ? [] : [{ name, ...doubt }]
  })
  return doubts.sort((a, b) => b.until - a.until)[0]
}

/**
 * The number of member failures in the last hour. It includes members that have since come back or
 * been replaced.
 */
export function failuresOfHour(): number {
  const names = past.value?.members ?? []
  return names.reduce((sum, name) => sum + (past.value?.failures(name) ?? 0), 0)
}

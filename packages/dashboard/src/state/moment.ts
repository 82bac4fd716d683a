import { computed, signal } from '@preact/signals'
import { agentNow } from './connection.ts'
import { matrixAt, startedAt } from './matrix.ts'

export const ranges = [2, 10, 60] as const
type Minutes = (typeof ranges)[number]
const chosenMinutes = signal<Minutes | undefined>(undefined)
/**
 * How many minutes the member state chart shows. The default is 10, or 2 for a newly started agent,
 * whose short history would otherwise be barely visible.
 */
export const minutesShown = computed<Minutes>(
  () => chosenMinutes.value ?? (end.value - startedAt.value < youngMs ? 2 : 10),
)
const youngMs = 100_000

export function showMinutes(minutes: number): void {
  chosenMinutes.value = ranges.find((each) => each === minutes) ?? 10
}

/**
 * The time at the right edge of the member state chart, by the agent's clock. It stops advancing
 * while the agent does not answer.
 */
export const end = computed(() => Math.max(matrixAt.value, agentNow.value))
export const begin = computed(() => end.value - minutesShown.value * 60_000)

/** The past moment that the user has selected. */
const chosen = signal<number | undefined>(undefined)
export const moment = computed(() => {
  const at = chosen.value
  return at === undefined || at >= end.value || at < begin.value ? undefined : at
})

export function lookAt(at: number | undefined): void {
  chosen.value = at
}

/**
 * Whether a moment is within the last hour, which is how long agents keep their history of state
 * changes.
 */
export function isKept(at: number): boolean {
  return at > end.value - 3_600_000
}

/**
 * Selects a past moment, and widens the member state chart's time range to include it if necessary.
 */
export function goBackTo(at: number): void {
  const ageMs = end.value - at
  const wide = ranges.find((minutes) => ageMs < minutes * 60_000 * 0.95) ?? 60
  showMinutes(Math.max(wide, minutesShown.value))
  lookAt(at)
}

/** Returns a moment's horizontal position on the member state chart, as a CSS percentage. */
export function placeOf(at: number): string {
  const part = (at - begin.value) / (end.value - begin.value)
  return `${(Math.min(1, Math.max(0, part)) * 100).toFixed(2)}%`
}

import type { Evidence } from '../evidence.ts'

/** So long after a fault, what was believed because of it may still go round. */
const AFTERMATH_MS = 30_000

/** Of two members that nobody touched, none believes that the other failed. */
export function noFalseFailure({ failures, disturbances }: Evidence): string[] {
  const isDisturbed = (name: string, at: number): boolean =>
    disturbances.some(
      ({ who, from, to }) => who.includes(name) && from <= at && at <= to + AFTERMATH_MS,
    )
  return failures
    .filter(({ at, observer, subject }) => !isDisturbed(observer, at) && !isDisturbed(subject, at))
    .map(({ observer, subject }) => `${observer} said that ${subject} failed; nobody touched them`)
}

import type { Process } from '../../node/view.ts'

/** Three acceptors survive one crash. A higher minimum needs so many that it is their majority. */
export function acceptorCount(minimum: number): number {
  return Math.max(3, 2 * minimum - 1)
}

/** Picks the oldest processes. Those that are leaving serve only while too few others are left. */
export function acceptorsOf(active: readonly Process[], minimum: number): string[] {
  const staying = active.filter(({ isLeaving }) => !isLeaving).slice(0, acceptorCount(minimum))
  const missing = Math.max(0, minimum - staying.length)
  const leaving = active.filter(({ isLeaving }) => isLeaving).slice(0, missing)
  return [...staying, ...leaving].map(({ name }) => name)
}

/** Exactly half is enough if the oldest is among them, so any two majorities still overlap. */
export function isMajority(
  acceptors: readonly string[],
  agrees: (name: string) => boolean,
): boolean {
  const twice = 2 * acceptors.filter(agrees).length
  return (
    twice > acceptors.length || (twice > 0 && twice === acceptors.length && agrees(acceptors[0]))
  )
}

import type { Evidence } from '../evidence.ts'
import { describeLine, historiesOf, isLater, mayHaveEnded } from './history.ts'

/**
 * What was acknowledged is there, at every member. Three things excuse that a key is gone: its
 * latest write was a delete, or is over; a delete without an answer, which may have been made; and
 * that the disks of all who had confirmed the write are lost.
 */
export function nothingLost(evidence: Evidence): string[] {
  const complaints: string[] = []
  for (const { member, key, found, lines, latest } of historiesOf(evidence)) {
    if (found !== undefined || latest === undefined) continue
    const mayBeGone = lines.some(
      (line) =>
        line.outcome !== 'refused' &&
        mayHaveEnded(line, evidence.read.to) &&
        !isLater(latest.version, line.version),
    )
    if (!mayBeGone) complaints.push(`${member} has no ${key}; expected: ${describeLine(latest)}`)
  }
  return complaints
}

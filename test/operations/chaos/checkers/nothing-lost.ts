import type { Evidence } from '../evidence.ts'
import type { Line } from '../ledger.ts'
import { describeLine, historiesOf, isLater, mayHaveEnded } from './history.ts'

/**
 * What was acknowledged is there, at every member. Three things excuse that a key is gone: its
 * latest write was a delete, or is over; a delete without a known version, which may have won; and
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
        (line.outcome === 'absent'
          ? mayHaveBeaten(line, latest)
          : !isLater(latest.version, line.version)),
    )
    if (!mayBeGone) complaints.push(`${member} has no ${key}; expected: ${describeLine(latest)}`)
  }
  return complaints
}

/**
 * Whether the delete of an absent key may have won against this write. Such a delete is stamped
 * before its answer, so it cannot beat a later write. That bound fails if the key's stamps are in
 * the future, because each write is then stamped just after the version that it replaces.
 */
function mayHaveBeaten(deletion: Line, write: Line): boolean {
  const stampedAt = Number.parseInt(write.version ?? '', 16)
  return stampedAt <= deletion.answeredAt || stampedAt > write.answeredAt
}

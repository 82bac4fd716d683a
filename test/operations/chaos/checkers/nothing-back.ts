import type { Evidence } from '../evidence.ts'
import { describeLine, historiesOf, isLater } from './history.ts'

/** What was deleted or overwritten does not come back, at any member. */
export function nothingBack(evidence: Evidence): string[] {
  const complaints: string[] = []
  for (const { member, key, found, lines, latest } of historiesOf(evidence)) {
    const line = lines.find(({ id }) => id === found?.line)
    if (found === undefined || line === undefined) continue
    if (!isLater(latest?.version, line.version ?? found.version)) continue
    const winner = latest === undefined ? '' : describeLine(latest)
    complaints.push(`${member} has ${describeLine(line)} for ${key}; expected: ${winner}`)
  }
  return complaints
}

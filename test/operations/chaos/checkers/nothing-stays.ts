import type { Evidence } from '../evidence.ts'
import { CLOCK_SLACK_MS, describeLine, historiesOf } from './history.ts'

/** A key is gone when its time to live is over. */
export function nothingStays(evidence: Evidence): string[] {
  const complaints: string[] = []
  for (const { member, key, found, lines } of historiesOf(evidence)) {
    const line = lines.find(({ id }) => id === found?.line)
    if (line === undefined || line.ttlMs === 0 || line.holders.size === 0) continue
    const lateMs = evidence.read.from - (line.answeredAt + line.ttlMs)
    if (lateMs <= CLOCK_SLACK_MS) continue
    complaints.push(`${member} still has ${key} ${lateMs} ms after its end: ${describeLine(line)}`)
  }
  return complaints
}

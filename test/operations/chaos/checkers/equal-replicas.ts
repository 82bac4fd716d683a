import type { Evidence } from '../evidence.ts'
import { mayEndBetween } from './history.ts'

/**
 * In the end all members have the same versions of the same keys. Only a key whose time to live is
 * over just while they are read may be here and gone there.
 */
export function equalReplicas({ lines, replicas, read }: Evidence): string[] {
  const complaints: string[] = []
  const keys = new Set([...replicas.values()].flatMap((replica) => [...replica.keys()]))
  for (const key of keys) {
    const versions = [...replicas].map(([, replica]) => replica.get(key)?.version ?? 'nothing')
    if (new Set(versions).size === 1) continue
    if (lines.some((line) => line.key === key && mayEndBetween(line, read))) continue
    const who = [...replicas.keys()].map((member, index) => `${member} has ${versions[index]}`)
    complaints.push(`${key}: ${who.join(', ')}`)
  }
  return complaints
}

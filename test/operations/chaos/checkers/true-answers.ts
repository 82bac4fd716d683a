import type { Evidence } from '../evidence.ts'
import { isLater } from './history.ts'

/**
 * What members say is so: a refused write changed nothing, a write wins over what its member had,
 * a value is one that somebody wrote, and what was found out at once while the round went on.
 */
export function trueAnswers({ lines, hasLies, replicas, seen }: Evidence): string[] {
  const complaints = [...seen]
  for (const { id, key, member, before, version } of lines) {
    if (before === undefined || version === undefined || isLater(version, before)) continue
    complaints.push(`${member} had ${before} of ${key} and wrote #${id} as ${version}, which loses`)
  }
  for (const [member, replica] of replicas) {
    for (const [key, { line: id }] of replica) {
      if (id === undefined) continue
      const line = lines[id - 1]
      if (line?.key !== key) {
        // A liar can write what it likes, also what it heard under another key.
        if (!hasLies) complaints.push(`${member} has a value for ${key} that nobody wrote`)
      } else if (line.outcome === 'refused') {
        complaints.push(`${member} has #${id} for ${key}, but ${line.member} had refused it`)
      }
    }
  }
  return complaints
}

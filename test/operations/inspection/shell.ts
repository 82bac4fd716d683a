import { hearsayOf, Process } from '../../support/index.ts'
import type { ProcessOptions } from '../../support/process.ts'

/** A shell in a pod has the variables of the process beside it, name and ports included. */
export function shellOn(place: ProcessOptions) {
  return async (...words: string[]) => {
    const command = new Process([...hearsayOf(), ...words, '--timeout', '15s'], place)
    command.child.stdin?.end()
    const code = await command.ended
    return { code, rows: command.events, text: command.output }
  }
}

/** For `Member.run`: takes the lock `import` for good, and returns the holder's name. */
export async function holdImport(cluster, members: number) {
  await cluster.ready({ members, timeoutMs: 60_000 })
  await new Promise((held) => void cluster.lock('import', () => new Promise(() => held(true))))
  return cluster.self.name
}

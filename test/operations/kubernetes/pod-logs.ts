// A kubelet deletes the logs of a pod with the pod. A second link to each file keeps them.
import { existsSync, linkSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { defer, root, temporaryFolder } from '../../support/index.ts'

const EVIDENCE = join(root, '.cache/check/kubernetes-pods.log')
const REQUEST = /"msg":"(incoming request|request completed)"/

/** The lines that pods have printed since then, each behind its time, namespace and pod. */
export type PodLogs = (since?: number) => string[]

/** Also saves all lines to a file when the suite ends. */
export function keepPodLogs(folders: readonly string[]): PodLogs {
  const kept = temporaryFolder()
  const link = (): void => {
    for (const folder of folders) linkLogs(folder, kept)
  }
  const logs: PodLogs = (since = 0) => {
    link()
    return readdirSync(kept)
      .flatMap((file) => linesOf(kept, file))
      .filter((line) => Date.parse(line.split(' ')[0]) >= since)
      .sort()
  }
  const timer = setInterval(link, 1_000)
  defer((hasFailed) => {
    clearInterval(timer)
    mkdirSync(dirname(EVIDENCE), { recursive: true })
    writeFileSync(EVIDENCE, logs().join('\n'))
    if (hasFailed) console.log(`The logs of all pods are in ${EVIDENCE}.`)
  })
  return logs
}

function linkLogs(folder: string, kept: string): void {
  try {
    for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
      const link = join(kept, file.replaceAll('/', '_'))
      if (file.endsWith('.log') && !existsSync(link)) linkSync(join(folder, file), link)
    }
  } catch (error) {
    // A pod has just been deleted. The next round gets the others.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
  }
}

function linesOf(folder: string, file: string): string[] {
  const [namespace, pod] = file.split('_')
  return readFileSync(join(folder, file), 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !REQUEST.test(line))
    .map((line) => line.replace(/ std(out|err) [FP] /, ` ${namespace}/${pod} `))
}

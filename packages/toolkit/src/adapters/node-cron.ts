import { linkLimits } from '@hearsay/memberlist/links'
import type { Cluster } from '../cluster.ts'
import { checkOptionsOf } from '../common/checks.ts'
import { checkHost } from './support/check-host.ts'
import { internalsOf } from './support/internals.ts'
import { fitName } from './support/names.ts'
import { type AdapterOptions, clusterOf } from './support/options.ts'

checkHost('node-cron')

export interface CronOptions extends AdapterOptions {
  /** Skips a run while an earlier one of the same job is still going on at any process. */
  readonly noOverlap?: boolean
}

/** node-cron's `RunCoordinator`. A key is the job's name, a colon, and the time at which it is due. */
export interface RunCoordinator {
  shouldRun(key: string, ttlMs: number): Promise<boolean>
  onComplete(key: string): void
}

const DUE_TIME = /:\d{4}-\d\d-\d\dT[\d:.]+Z$/

/**
 * A coordinator with options. node-cron does not tell it a task's `noOverlap`, so it has its own.
 *
 * ```ts
 * const runCoordinator = createCoordinator({ noOverlap: true })
 * cron.schedule('* * * * *', sync, { name: 'sync', distributed: true, runCoordinator })
 * ```
 */
export function createCoordinator(options: CronOptions = {}): RunCoordinator {
  checkOptionsOf('createCoordinator', options, 'cluster', 'noOverlap')
  const releases = new Map<string, () => void>()
  return {
    async shouldRun(key, ttlMs) {
      const cluster = await clusterOf(options)
      if (!(await cluster.claim(nameOf(key), { ttlMs }))) return false
      if (options.noOverlap !== true) return true
      const release = await tryLock(cluster, key.replace(DUE_TIME, ''), ttlMs)
      if (release !== undefined) releases.set(key, release)
      return release !== undefined
    },
    onComplete(key) {
      releases.get(key)?.()
      releases.delete(key)
    },
  }
}

/**
 * Lets each run of a job happen at one process of the cluster.
 *
 * ```ts
 * cron.setRunCoordinator(coordinator)
 * cron.schedule('0 3 * * *', report, { name: 'report', distributed: true })
 * ```
 */
export const coordinator: RunCoordinator = createCoordinator()

/** Resolves with the function that releases the job's lock, or with undefined if it is held. */
function tryLock(
  cluster: Cluster,
  job: string,
  timeoutMs: number,
): Promise<(() => void) | undefined> {
  const warn = (text: string): void =>
    internalsOf(cluster).warn(`The job ${JSON.stringify(job)} ${text}`)
  const lost = (): void => warn('has lost its lock, so its next run may overlap with this one.')
  return new Promise((resolve, reject) => {
    const hold = async ({ signal }: { readonly signal: AbortSignal }): Promise<true> => {
      signal.addEventListener('abort', lost)
      await new Promise<void>((release) => resolve(release))
      signal.removeEventListener('abort', lost)
      return true
    }
    cluster.lock(nameOf(job), hold, { ifAvailable: true, timeoutMs }).then((ran) => {
      if (ran === undefined) warn('is still running, so this run is skipped.')
      resolve(undefined)
    }, reject)
  })
}

function nameOf(key: string): string {
  return fitName(`node-cron:${key}`, linkLimits.nameBytes)
}

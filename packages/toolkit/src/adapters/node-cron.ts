import { systemClock } from '@hearsay/memberlist/internal'
import { linkLimits } from '@hearsay/memberlist/links'
import type { Cluster } from '../cluster.ts'
import { calls } from '../common/calls.generated.ts'
import { messageOf } from '../common/errors.ts'
import type { EndRun } from '../diagnostics/job-runs.ts'
import { RunWatch } from './node-cron/run-watch.ts'
import { tasksNamed } from './node-cron/tasks.ts'
import { checkHost } from './support/check-host.ts'
import { internalsOf } from './support/internals.ts'
import { fitName } from './support/names.ts'
import { type AdapterOptions, clusterOf } from './support/options.ts'
import { RunningJobs, type TrackedRun } from './support/running-jobs.ts'

checkHost('node-cron')

export interface CronOptions extends AdapterOptions {
  /**
   * Skips a run while an earlier run of the same job is still in progress in any process. Default:
   * false.
   */
  readonly noOverlap?: boolean | undefined
}

/** node-cron's `RunCoordinator`. A key is the job's name, a colon, and the run's scheduled time. */
export interface RunCoordinator {
  shouldRun(key: string, ttlMs: number): Promise<boolean>
  onComplete(key: string): void
}

const DUE_TIME = /:\d{4}-\d\d-\d\dT[\d:.]+Z$/
/**
 * The time limit for answering `shouldRun` for a background task. The task's child process skips
 * the run if it gets no answer within 5 s.
 */
const BACKGROUND_ANSWER_MS = 4_500
/**
 * The memory for a run that waits for its claim: its `RunWatch`, closures and promises. The claim
 * is counted separately.
 */
const RUN_BYTES = 6_144

/**
 * Creates a run coordinator with options. node-cron does not pass a task's `noOverlap` to the
 * coordinator, so set that option here.
 *
 * ```ts
 * const runCoordinator = createCoordinator({ noOverlap: true })
 * cron.schedule('* * * * *', sync, { name: 'sync', distributed: true, runCoordinator })
 * ```
 */
export function createCoordinator(options: CronOptions = {}): RunCoordinator {
  calls.check('createCoordinator', arguments)
  options ??= {}
  /** The cleanup function of each run in progress, by the run's key. */
  const ends = new Map<string, (isComplete: boolean) => void>()
  const endRun = (key: string, isComplete: boolean): void => {
    ends.get(key)?.(isComplete)
    ends.delete(key)
  }
  const shouldRun = async (key: string, ttlMs: number): Promise<boolean> => {
    const askedAt = systemClock.now()
    const job = key.replace(DUE_TIME, '')
    const tasks = await tasksNamed(job)
    const isBackground = tasks.some(({ taskPath }) => taskPath !== undefined)
    // A background task's child process waits only 5 s for our answer, and then skips the run.
    // Limit the wait for the claim, because if we won it later, no process would run the job.
    const limit = (): { timeoutMs?: number } =>
      isBackground
        ? { timeoutMs: Math.max(1, askedAt + BACKGROUND_ANSWER_MS - systemClock.now()) }
        : {}
    const dueAt = Date.parse(key.slice(job.length + 1))
    const watch = new RunWatch(tasks, dueAt, ttlMs, () => endRun(key, false))
    const run = { job, scheduledAt: Number.isNaN(dueAt) ? Date.now() : dueAt }
    let release: (() => void) | undefined
    let record: EndRun | undefined
    let tracked: TrackedRun | undefined
    try {
      const cluster = await clusterOf(options)
      if (watch.isOver) return skip(cluster, job)
      requireStore(cluster, job)
      const { jobs, node } = internalsOf(cluster)
      const running = node.use(RunningJobs)
      tracked = running.track(job)
      const claim = async (): Promise<boolean> => {
        await running.letOthersGoFirst()
        return await cluster.claim(nameOf(key), { ttlMs, ...limit() })
      }
      const { calls } = node.memory.shares
      calls.add(RUN_BYTES)
      const isOurs = await jobs
        .claim(run, nameOf(key), claim)
        .finally(() => calls.release(RUN_BYTES))
      if (!isOurs) return false
      tracked.begin()
      if (options.noOverlap === true) {
        release = await tryLock(cluster, job, limit().timeoutMs ?? ttlMs)
        if (release === undefined) return false
      }
      if (!watch.isOver) record = await jobs.begin(run)
      if (watch.isOver) return skip(cluster, job)
      return true
    } finally {
      const end = (isComplete: boolean): void => {
        watch.stop()
        record?.(watch.outcome ?? (isComplete ? 'done' : 'lost'))
        release?.()
        tracked?.end()
      }
      if (record === undefined || watch.isOver) end(false)
      else ends.set(key, end)
    }
  }
  return { shouldRun, onComplete: (key) => endRun(key, true) }
}

/**
 * A run coordinator that executes each run of a job in only one process of the cluster.
 *
 * ```ts
 * cron.setRunCoordinator(coordinator)
 * cron.schedule('0 3 * * *', report, { name: 'report', distributed: true })
 * ```
 */
export const coordinator: RunCoordinator = createCoordinator()

/** Logs the refusal too, because node-cron does not log it for a background task. */
function requireStore(cluster: Cluster, job: string): void {
  const internals = internalsOf(cluster)
  try {
    internals.requireStore()
  } catch (error) {
    internals.warn(`The job ${JSON.stringify(job)} cannot run. ${messageOf(error)}`)
    throw error
  }
}

function skip(cluster: Cluster, job: string): false {
  internalsOf(cluster).warn(
    `The job ${JSON.stringify(job)} is skipped, because its background process has ended or stopped waiting.`,
  )
  return false
}

/**
 * Tries to take the job's lock. Resolves with a function that releases it, or with undefined if the
 * lock is already held.
 */
function tryLock(
  cluster: Cluster,
  job: string,
  timeoutMs: number,
): Promise<(() => void) | undefined> {
  const warn = (text: string): void =>
    internalsOf(cluster).warn(`The job ${JSON.stringify(job)} ${text}`)
  const lost = (): void => warn('has lost its lock, so its next run may overlap with this one.')
  return new Promise((resolve, reject) => {
    let hasRun = false
    const hold = async ({ signal }: { readonly signal: AbortSignal }): Promise<true> => {
      hasRun = true
      signal.addEventListener('abort', lost)
      await new Promise<void>((release) => resolve(release))
      signal.removeEventListener('abort', lost)
      return true
    }
    // Log the failure ourselves, because node-cron does not log it for a background task.
    const fail = (error: Error): void => {
      if (!hasRun) warn(`is skipped. ${error.message}`)
      reject(error)
    }
    cluster.lock(nameOf(job), hold, { ifAvailable: true, timeoutMs }).then((ran) => {
      if (ran === undefined) warn('is still running, so this run is skipped.')
      resolve(undefined)
    }, fail)
  })
}

function nameOf(key: string): string {
  return fitName(`node-cron:${key}`, linkLimits.nameBytes)
}

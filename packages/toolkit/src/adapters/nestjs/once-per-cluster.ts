import { realTimers } from '@hearsay/memberlist/internal'
import '@nestjs/common'
import { calls } from '../../common/calls.generated.ts'
import { HearsayError } from '../../common/errors.ts'
import { CRON, checkJobName, INTERVAL, type Job, jobsByPrototype, TYPE } from './declared-jobs.ts'
import { jobsByInstance } from './jobs.ts'

export interface OncePerClusterOptions {
  /**
   * The name that identifies the job across processes and releases. Default: its class and method,
   * such as `Reports.send`. If the class has several instances, pass a function, which is called
   * with each instance at startup and returns its job's name.
   */
  readonly name?: string | ((instance: never) => string) | undefined
}

type Method = (...given: unknown[]) => unknown
type Methods = Record<string | symbol, Method>

/**
 * Executes each scheduled run of a `@Cron` or `@Interval` method in only one process of the
 * cluster. A direct call of the method runs it as usual.
 *
 * ```ts
 * @Cron('0 3 * * *') @OncePerCluster()
 * send() {}
 * ```
 */
export function OncePerCluster(options: OncePerClusterOptions = {}): MethodDecorator {
  const { name } = options ?? {}
  if (name !== undefined && typeof name !== 'function') checkJobName(name)
  calls.check('OncePerCluster', arguments)
  // Wait for a microtask. By then all other decorators of the method have run, whatever their
  // order, and Nest has not started yet.
  return (prototype, key) =>
    realTimers.queueMicrotask(() => reschedule(prototype as Methods, key, name))
}

/**
 * Moves the schedule from the decorated method to a new wrapper method. The wrapper claims the run,
 * and then calls the decorated method.
 */
function reschedule(prototype: Methods, key: string | symbol, name: Job['name']): void {
  const method = prototype[key]
  const cron = Reflect.getMetadata(CRON, method) as object | undefined
  const interval = Reflect.getMetadata(INTERVAL, method) as { timeout: number } | undefined
  const isScheduled = cron !== undefined || interval !== undefined
  const job: Job = { key, name, intervalMs: interval?.timeout, isScheduled }
  jobsByPrototype.getOrInsert(prototype, []).push(job)
  if (!isScheduled) return
  async function scheduled(this: Methods, ...given: unknown[]): Promise<void> {
    const jobs = jobsByInstance.get(this)
    if (jobs === undefined) {
      const text =
        '@OncePerCluster needs HearsayModule.forRoot() in the imports. The job did not run.'
      throw new HearsayError('ERR_CONFIG', text)
    }
    await jobs.run(job, this, () => this[key](...given))
  }
  for (const each of Reflect.getMetadataKeys(method) as unknown[]) {
    // Copy only the schedule's metadata. Other metadata, such as a route or an event, must stay on
    // the original method only.
    if (typeof each !== 'string' || !each.startsWith('SCHEDULE')) continue
    Reflect.defineMetadata(each, Reflect.getMetadata(each, method), scheduled)
  }
  // Nest passes `context` on to the CronJob. `Jobs` uses it to find that CronJob, which may have no
  // name.
  if (cron !== undefined) Reflect.defineMetadata(CRON, { ...cron, context: job }, scheduled)
  Reflect.defineMetadata(TYPE, undefined, method)
  Object.defineProperty(prototype, `${String(key)} (once per cluster)`, {
    value: scheduled,
    configurable: true,
    writable: true,
  })
}

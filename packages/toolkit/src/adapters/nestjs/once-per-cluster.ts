import '@nestjs/common'
import { calls } from '../../common/calls.generated.ts'
import { checkOptionsOf } from '../../common/checks.ts'
import { HearsayError } from '../../common/errors.ts'
import { CRON, checkJobName, INTERVAL, type Job, jobsByPrototype, TYPE } from './declared-jobs.ts'
import { jobsByInstance } from './jobs.ts'

export interface OncePerClusterOptions {
  /**
   * Names the job across processes and releases. Default: its class and method, as `Reports.send`. A
   * class with several instances needs a function, which gets each instance at the start.
   */
  readonly name?: string | ((instance: never) => string) | undefined
}

type Method = (...given: unknown[]) => unknown
type Methods = Record<string | symbol, Method>

/**
 * Lets each run of a `@Cron` or `@Interval` method happen at one process of the cluster. Calling the
 * method by hand just runs it.
 *
 * ```ts
 * @Cron('0 3 * * *') @OncePerCluster()
 * send() {}
 * ```
 */
export function OncePerCluster(options: OncePerClusterOptions = {}): MethodDecorator {
  checkOptionsOf('OncePerCluster', options, 'name')
  const { name } = options
  if (name !== undefined && typeof name !== 'function') checkJobName(name)
  calls.check('OncePerCluster', arguments)
  // Wait for a microtask. By then all other decorators of the method have run, whatever their
  // order, and Nest has not started yet.
  return (prototype, key) => queueMicrotask(() => reschedule(prototype as Methods, key, name))
}

/** Moves the schedule to a second method, which claims the run and then calls the first. */
function reschedule(prototype: Methods, key: string | symbol, name: Job['name']): void {
  const method = prototype[key]
  const cron = Reflect.getMetadata(CRON, method) as object | undefined
  const interval = Reflect.getMetadata(INTERVAL, method) as { timeout: number } | undefined
  const isScheduled = cron !== undefined || interval !== undefined
  const job: Job = { key, name, intervalMs: interval?.timeout, isScheduled }
  jobsByPrototype.set(prototype, [...(jobsByPrototype.get(prototype) ?? []), job])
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
  // The CronJob keeps `context`, which lets `Jobs` find it even if it has no name.
  if (cron !== undefined) Reflect.defineMetadata(CRON, { ...cron, context: job }, scheduled)
  Reflect.defineMetadata(TYPE, undefined, method)
  Object.defineProperty(prototype, `${String(key)} (once per cluster)`, {
    value: scheduled,
    configurable: true,
    writable: true,
  })
}

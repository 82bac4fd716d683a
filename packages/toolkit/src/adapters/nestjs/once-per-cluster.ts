import '@nestjs/common'
import { checkOptionsOf } from '../../common/checks.ts'
import { HearsayError } from '../../common/errors.ts'
import { type Job, jobsByInstance, UNSCHEDULED } from './jobs.ts'

export interface OncePerClusterOptions {
  /** Names the job across processes and releases. Default: its class and method, as `Reports.send`. */
  readonly name?: string
}

/** The keys under which @nestjs/schedule keeps its metadata. It does not export them. */
const TYPE = 'SCHEDULER_TYPE'
const CRON = 'SCHEDULE_CRON_OPTIONS'
const INTERVAL = 'SCHEDULE_INTERVAL_OPTIONS'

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
  if (name !== undefined && (typeof name !== 'string' || name === '')) {
    throw new HearsayError('ERR_CONFIG', 'The name of @OncePerCluster must be text, and not empty.')
  }
  // By then the method's other decorators have run, in whichever order, and Nest has not yet started.
  return (prototype, key) => queueMicrotask(() => reschedule(prototype as Methods, key, name))
}

/** Moves the schedule to a second method, which claims the run and then calls the first. */
function reschedule(prototype: Methods, key: string | symbol, name: string | undefined): void {
  const method = prototype[key]
  const cron = Reflect.getMetadata(CRON, method) as object | undefined
  const interval = Reflect.getMetadata(INTERVAL, method) as { timeout: number } | undefined
  if (cron === undefined && interval === undefined) {
    Reflect.defineMetadata(UNSCHEDULED, String(key), prototype)
    return
  }
  const job: Job = { key, name, intervalMs: interval?.timeout }
  async function scheduled(this: Methods, ...given: unknown[]): Promise<void> {
    // A subclass that overrides the method drops its schedule, as it does without this decorator.
    if ((Object.getPrototypeOf(this) as Methods)[key] !== prototype[key]) return
    const jobs = jobsByInstance.get(this)
    if (jobs === undefined) {
      const text =
        '@OncePerCluster needs HearsayModule.forRoot() in the imports. The job did not run.'
      throw new HearsayError('ERR_CONFIG', text)
    }
    await jobs.run(job, this, () => this[key](...given))
  }
  for (const each of Reflect.getMetadataKeys(method) as unknown[]) {
    // Others, such as a route or an event, must stay with the first method alone.
    if (typeof each !== 'string' || !each.startsWith('SCHEDULE')) continue
    Reflect.defineMetadata(each, Reflect.getMetadata(each, method), scheduled)
  }
  // The CronJob keeps `context`, by which `Jobs` finds it even if it has no name.
  if (cron !== undefined) Reflect.defineMetadata(CRON, { ...cron, context: job }, scheduled)
  Reflect.defineMetadata(TYPE, undefined, method)
  Object.defineProperty(prototype, `${String(key)} (once per cluster)`, {
    value: scheduled,
    configurable: true,
    writable: true,
  })
}

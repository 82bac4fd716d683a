import { realTimers } from '@hearsay/memberlist/internal'
import { CRON, prototypesOf, TYPE } from './declared-jobs.ts'
import type { CronJob } from './due.ts'

/**
 * The part of Nest's `SchedulerRegistry` that we use. Its package is optional, so we recognize the
 * registry by its methods.
 */
interface Registry {
  getCronJobs(): ReadonlyMap<string, CronJob>
}

interface CronOptions {
  readonly name?: string
  /** The `Job`, if the method has `@OncePerCluster`. */
  readonly context?: unknown
}

/** Matches the random UUID that Nest uses as the name of an unnamed `@Cron` job. */
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/
/**
 * We ignore a job's `lastDate` once it is this old. With `waitForCompletion`, cron may set that
 * date and then skip the run. A later manual call must not be mistaken for the skipped run.
 */
const TICK_AGE_MS = 60_000

/** The cron jobs in an application's `SchedulerRegistry`. */
export class CronJobs {
  private readonly registries: Registry[] = []
  private readonly declared: CronOptions[] = []
  private readonly usedTicks = new WeakSet<Date>()

  /** Looks for registries and `@Cron` methods in one provider or controller of the application. */
  add(instance: object): void {
    const prototypes = prototypesOf(instance)
    const own = prototypes.at(0) as Partial<Registry> | undefined
    if (typeof own?.getCronJobs === 'function') this.registries.push(instance as Registry)
    const fields = prototypes.flatMap((each) =>
      Object.values(Object.getOwnPropertyDescriptors(each)),
    )
    for (const { value } of fields as { value?: unknown }[]) {
      if (typeof value !== 'function' || Reflect.getMetadata(TYPE, value) === undefined) continue
      const options = Reflect.getMetadata(CRON, value) as CronOptions | undefined
      if (options !== undefined) this.declared.push(options)
    }
  }

  named(name: string): CronJob[] {
    return this.registries.flatMap((registry) => registry.getCronJobs().get(name) ?? [])
  }

  /**
   * Returns the cron jobs of one decorated method. There are two if its class is provided twice.
   */
  withContext(context: object): CronJob[] {
    return this.entries.map(([, job]) => job).filter((job) => job.context === context)
  }

  /** The names of the jobs that the application has added with `addCronJob`. */
  addedNames(): string[] {
    const isDeclared = ([name, job]: [string, CronJob]): boolean =>
      this.declared.some((options) =>
        options.context === undefined
          ? options.name === name || (!options.name && UUID.test(name))
          : options.context === job.context,
      )
    return this.entries.filter((entry) => !isDeclared(entry)).map(([name]) => name)
  }

  /**
   * Returns the job whose timer has just fired, if any. A timer sets a new `lastDate` before each
   * tick, whereas a manual `fireOnTick()` does not.
   */
  takeTick(jobs: readonly CronJob[], now: number): CronJob | undefined {
    const fired = jobs.filter((job) => {
      const tick = job.lastDate()
      if (!tick || this.usedTicks.has(tick) || now - tick.getTime() > TICK_AGE_MS) return false
      // A timer that has missed its next time fires twice in a row with the same date. So mark the
      // date as used in a microtask, after both calls.
      realTimers.queueMicrotask(() => this.usedTicks.add(tick))
      return true
    })
    return fired.at(0)
  }

  private get entries(): [name: string, job: CronJob][] {
    return this.registries.flatMap((registry) => [...registry.getCronJobs()])
  }
}

import { linkLimits } from '@hearsay/memberlist/links'
import type { ModulesContainer } from '@nestjs/core'
import type { Cluster } from '../../cluster.ts'
import { HearsayError } from '../../common/errors.ts'
import { within } from '../../common/timing.ts'
import { internalsOf } from '../support/internals.ts'
import { fitName } from '../support/names.ts'
import { type CronJob, type Due, dueOfCron, dueOfInterval } from './due.ts'

/** A method with `@OncePerCluster`. */
export interface Job {
  readonly key: string | symbol
  readonly name: string | undefined
  /** Undefined for `@Cron`. */
  readonly intervalMs: number | undefined
}

/** What is used of the `SchedulerRegistry`. Its package is optional, so it is found by its shape. */
interface Registry {
  getCronJobs(): ReadonlyMap<string, CronJob>
}

/** The metadata of a class that has `@OncePerCluster` on a method without a schedule. */
export const UNSCHEDULED = 'hearsay:unscheduled'

/** The application to which each provider and controller belongs. */
export const jobsByInstance = new WeakMap<object, Jobs>()

/** A claim outlasts its period by this, for processes whose clocks are behind. */
const CLOCK_SKEW_MS = 60_000
const SHUTDOWN_WAIT_MS = 10_000

/** Runs the `@OncePerCluster` methods of one application. */
export class Jobs {
  private readonly cluster: Cluster
  private readonly modules: ModulesContainer
  private readonly registries: Registry[] = []
  private readonly byName = new Map<string, Job>()
  private readonly running = new Map<Promise<void>, string>()
  private isClosing = false

  constructor(cluster: Cluster, modules: ModulesContainer) {
    this.cluster = cluster
    this.modules = modules
  }

  /** @throws HearsayError ERR_CONFIG */
  onModuleInit(): void {
    for (const { providers, controllers } of this.modules.values()) {
      for (const wrapper of [...providers.values(), ...controllers.values()]) {
        const instance: unknown = wrapper.instance
        if (typeof instance === 'object' && instance !== null) this.add(instance)
      }
    }
  }

  /** The others have skipped the runs that began here, so these get time to finish. */
  async onModuleDestroy(): Promise<void> {
    this.isClosing = true
    if (this.running.size === 0) return
    const internals = internalsOf(this.cluster)
    await within(internals.node.clock, SHUTDOWN_WAIT_MS, Promise.allSettled(this.running.keys()))
    for (const name of this.running.values()) {
      internals.warn(`The job ${name} is still running at shutdown, and no process will repeat it.`)
    }
  }

  async run(job: Job, instance: object, work: () => unknown): Promise<void> {
    if (this.isClosing) return
    const name = job.name ?? `${instance.constructor.name}.${String(job.key)}`
    if ((this.byName.get(name) ?? job) !== job) {
      const text = `Two jobs are named ${name}, so one did not run. Give it @OncePerCluster({ name }).`
      throw new HearsayError('ERR_CONFIG', text)
    }
    this.byName.set(name, job)
    const run = this.claimRun(job, name).then(async (scheduledAt) => {
      if (scheduledAt === undefined) return
      await internalsOf(this.cluster).jobs.record({ job: name, scheduledAt }, work)
    })
    this.running.set(run, name)
    await run.finally(() => this.running.delete(run))
  }

  private add(instance: object): void {
    jobsByInstance.set(instance, this)
    // Only the prototype is read, since a provider may be a proxy that throws or answers anything.
    const prototype = Object.getPrototypeOf(instance) as Partial<Registry> | null
    if (prototype === null) return
    if (typeof prototype.getCronJobs === 'function') this.registries.push(instance as Registry)
    const key = Reflect.getMetadata(UNSCHEDULED, prototype) as string | undefined
    if (key === undefined) return
    const text = `${instance.constructor.name}.${key} has @OncePerCluster, but neither @Cron nor @Interval.`
    throw new HearsayError('ERR_CONFIG', text)
  }

  /** Resolves with the time at which the run was due, or with undefined if it is not ours. */
  private async claimRun(job: Job, name: string): Promise<number | undefined> {
    const now = Date.now()
    if (job.intervalMs !== undefined) return this.claim(name, dueOfInterval(job.intervalMs, now))
    // A job that is due while Nest creates it fires just before it is in the registry.
    await Promise.resolve()
    const cronJobs = this.registries.flatMap((registry) => [...registry.getCronJobs().values()])
    const cronJob = cronJobs.find(({ context }) => context === job)
    if (cronJob === undefined) return undefined
    const due = dueOfCron(cronJob, now)
    // If no run is due, somebody has fired the job by hand.
    return due === undefined ? now : this.claim(name, due)
  }

  private async claim(name: string, { at, nextAt }: Due): Promise<number | undefined> {
    const key = fitName(`nestjs:${name}:${new Date(at).toISOString()}`, linkLimits.nameBytes)
    const claim = (): Promise<boolean> =>
      this.cluster.claim(key, { ttlMs: nextAt - at + CLOCK_SKEW_MS })
    const { jobs } = internalsOf(this.cluster)
    return (await jobs.claim({ job: name, scheduledAt: at }, key, claim)) ? at : undefined
  }
}

/**
 * Inject this class to make a job that you add with `SchedulerRegistry.addCronJob` run once per
 * cluster.
 */
export abstract class ClusterJobs {
  /**
   * Returns an `onTick` that executes each scheduled run in only one process. `name` must be the
   * job's name in the `SchedulerRegistry`.
   *
   * ```ts
   * const onTick = jobs.oncePerCluster('report', () => this.send())
   * registry.addCronJob('report', CronJob.from({ cronTime, onTick, start: true }))
   * ```
   *
   * @throws HearsayError ERR_CONFIG
   */
  abstract oncePerCluster(name: string, work: () => unknown): () => Promise<void>
}

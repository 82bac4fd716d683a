/**
 * Inject this class to make a job that you add with `SchedulerRegistry.addCronJob` run once per
 * cluster.
 */
export abstract class ClusterJobs {
  /**
   * Returns an `onTick` that lets each scheduled run happen at one process. The name is the job's in
   * the registry.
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

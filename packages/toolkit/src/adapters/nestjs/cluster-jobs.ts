/** Inject it to run a job once per cluster that you add with `SchedulerRegistry.addCronJob`. */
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

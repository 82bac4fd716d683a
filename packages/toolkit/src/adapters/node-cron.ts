import { joinCluster } from '../join-cluster.ts'

/**
 * Lets each run of a job happen at one process of the cluster.
 *
 * ```ts
 * cron.setRunCoordinator(coordinator)
 * cron.schedule('0 3 * * *', report, { name: 'report', distributed: true })
 * ```
 */
export const coordinator = {
  /** @param key of the job and the time at which it is due */
  async shouldRun(key: string, ttlMs: number): Promise<boolean> {
    const cluster = await joinCluster()
    return await cluster.claim(`node-cron:${key}`, { ttlMs })
  },
}

import type { Cluster } from '../../cluster.ts'
import { currentCluster } from '../../join-cluster.ts'

export interface AdapterOptions {
  /**
   * The cluster to use, such as a test cluster from `hearsay/testing`. Default: the cluster that
   * `joinCluster()` returns.
   */
  readonly cluster?: Cluster | Promise<Cluster> | undefined
}

export async function clusterOf({ cluster }: AdapterOptions): Promise<Cluster> {
  return await (cluster ?? currentCluster())
}

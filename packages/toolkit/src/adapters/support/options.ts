import type { Cluster } from '../../cluster.ts'
import { currentCluster } from '../../join-cluster.ts'

export interface AdapterOptions {
  /** The cluster to use, such as one of `hearsay/testing`. Default: that of `joinCluster()`. */
  readonly cluster?: Cluster | Promise<Cluster> | undefined
}

export async function clusterOf({ cluster }: AdapterOptions): Promise<Cluster> {
  return await (cluster ?? currentCluster())
}

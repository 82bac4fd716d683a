import type { Cluster } from '../../cluster.ts'
import { internalsByCluster } from '../../common/internals.ts'
import type { Internals } from './create-internals.ts'

/** Returns the non-public parts of a cluster that adapters use. */
export function internalsOf(cluster: Cluster): Internals {
  return internalsByCluster.get(cluster) as Internals
}

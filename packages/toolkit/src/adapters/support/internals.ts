import type { Cluster } from '../../cluster.ts'
import { internalsByCluster } from '../../common/internals.ts'
import type { Internals } from './create-internals.ts'

/** What adapters use of a cluster beyond its public API. */
export function internalsOf(cluster: Cluster): Internals {
  return internalsByCluster.get(cluster) as Internals
}

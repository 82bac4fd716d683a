import type { Cluster } from '../../cluster.ts'

/** What adapters use of a cluster beyond its public API: reserved names and the log. */
export function internalsOf(cluster: Cluster): Cluster['ofPlug'] {
  return cluster.ofPlug
}

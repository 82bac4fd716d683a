import { Cluster } from './cluster.ts'
import { HearsayError } from './common/errors.ts'
import { checkOptions } from './config/options.ts'
import { clusterSettings, type JoinClusterOptions } from './config/settings.ts'
import { forgetTheEnd, watchTheEnd } from './runtime/process-end.ts'

/**
 * @param left told when it leaves
 * @throws HearsayError as `joinCluster`
 */
export async function openCluster(options: JoinClusterOptions, left: () => void): Promise<Cluster> {
  checkOptions(options)
  const cluster = new Cluster(clusterSettings(options), () => {
    left()
    forgetTheEnd(cluster)
  })
  // It may be asked to end while it joins, when others know it already.
  watchTheEnd(cluster)
  try {
    await cluster.open()
  } catch (error) {
    if (error instanceof HearsayError) throw error
    throw new HearsayError('ERR_START', `This process could not join: ${String(error)}`, error)
  }
  return cluster
}

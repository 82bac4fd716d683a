import { detached } from '@hearsay/memberlist/internal'
import type { Cluster } from './cluster.ts'
import { checkOptions } from './config/options.ts'
import { clusterSettings, type JoinClusterOptions } from './config/settings.ts'
import { Shutdown } from './node/lifecycle/shutdown.ts'
import { onWorker } from './runtime/member/member-thread.ts'
import { nodeRuntime } from './runtime/node-runtime.ts'
import { watchOtherThreads } from './runtime/other-threads.ts'
import { watchProcessEnd } from './runtime/process-end.ts'
import { startOnRuntime } from './start-on-runtime.ts'

export { checkLaterCall } from './later-call.ts'

/**
 * Starts a cluster on Node's own runtime.
 * @param leaving called when the cluster begins to leave
 * @throws HearsayError with the same codes as `joinCluster`
 */
export function startOnNodejs(options: JoinClusterOptions, leaving: () => void): Promise<Cluster> {
  // Leave the caller's async context. The first call often comes from a request, whose context the
  // sockets would otherwise keep forever.
  return detached(() => open(options, leaving))
}

async function open(options: JoinClusterOptions, leaving: () => void): Promise<Cluster> {
  checkOptions(options)
  const settings = clusterSettings(options)
  const isTest = settings.discovery.by === 'nobody' && settings.discovery.isTest === true
  // Import the same-thread member lazily, because with a worker the main thread does not need the
  // gossip code.
  const runtime = nodeRuntime(
    settings.thread ? onWorker : (await import('./runtime/member/this-thread.ts')).onThisThread,
  )
  const { cluster, node, started } = startOnRuntime(settings, runtime)
  node.stopping.add(leaving)
  // Start watching for signals and the exit now, because peers may know this node before it has
  // finished joining. Keep watching until it has closed.
  node.closed.add(watchProcessEnd(node, node.use(Shutdown), settings.signals))
  if (!isTest) node.stopping.add(watchOtherThreads(settings.app, settings.logger))
  await started
  return cluster
}

import { detached } from '@hearsay/memberlist'
import { outdatedRuntime } from '@hearsay/memberlist/links'
import type { Cluster } from './cluster.ts'
import { HearsayError } from './common/errors.ts'
import { checkOptions } from './config/options.ts'
import { clusterSettings, type JoinClusterOptions } from './config/settings.ts'
import { confirmLoopback } from './discovery/loopback.ts'
import { Shutdown } from './node/lifecycle/shutdown.ts'
import { lacksBroadcastChannel } from './runtime/deno.ts'
import { onWorker } from './runtime/member/member-thread.ts'
import { nodeRuntime } from './runtime/node-runtime.ts'
import { watchOtherThreads } from './runtime/other-threads.ts'
import { watchProcessEnd } from './runtime/process-end.ts'
import { startOnRuntime } from './start-on-runtime.ts'

/**
 * Starts a cluster on Node's own runtime.
 * @param leaving is called when it begins to leave
 * @throws HearsayError as `joinCluster`
 */
export function startOnNodejs(options: JoinClusterOptions, leaving: () => void): Promise<Cluster> {
  // The first call often comes from a request, whose context the sockets would keep for good.
  return detached(() => open(options, leaving))
}

async function open(options: JoinClusterOptions, leaving: () => void): Promise<Cluster> {
  checkOptions(options)
  const settings = clusterSettings(options)
  await confirmLoopback(settings.loopbackNames)
  const isTest = settings.discovery.by === 'nobody' && settings.discovery.isTest === true
  const problem = settings.keys.length > 0 && !isTest ? outdatedRuntime() : undefined
  if (problem !== undefined) {
    // No release could start on such a Deno. Elsewhere a lone process works, and must go on working.
    if (lacksBroadcastChannel) throw new HearsayError('ERR_START', problem)
    settings.logger.warn(problem)
  }
  // With a worker, this thread does not need the code of the gossip protocol.
  const runtime = nodeRuntime(
    settings.thread ? onWorker : (await import('./runtime/member/this-thread.ts')).onThisThread,
  )
  const { cluster, node, started } = startOnRuntime(settings, runtime)
  node.stopping.add(leaving)
  // The process may be asked to end while it joins, when others know it already, and while it leaves.
  node.closed.add(watchProcessEnd(node, node.use(Shutdown), settings.signals))
  if (!isTest) node.stopping.add(watchOtherThreads(settings.app, settings.logger))
  await started
  return cluster
}

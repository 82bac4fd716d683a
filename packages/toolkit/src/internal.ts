// Exports for hearsay's own packages. The agent needs them to use topics and requests like any
// other process.
import type { Memberlist } from '@hearsay/memberlist'
import { type Cluster, createCluster } from './cluster.ts'
import { type Logger, silent } from './config/settings.ts'
import { ClusterNode } from './node/node.ts'
import { onThisThread } from './runtime/member/this-thread.ts'
import { nodeRuntime } from './runtime/node-runtime.ts'

export { Cluster } from './cluster.ts'
export { anything, bytes, type Check, text } from './common/shapes.ts'
export { isVisitor, visitorName } from './common/visitors.ts'
export { namesDefaultFile } from './config/default-store.ts'
export { type ClusterSettings, clusterSettings } from './config/settings.ts'
export { coordinatorFrom } from './coordinators/from-environment.ts'
export { Inspector } from './diagnostics/inspector.ts'
export type { MapRequest } from './diagnostics/map-access.ts'
export { overviewLimits } from './diagnostics/overview.ts'
export { MAX_REPORTED_TOPICS, STATISTICS } from './diagnostics/statistics.ts'
export { sourcesOf } from './discovery/sources.ts'
export { SINGLETON } from './leases/singletons/singleton.ts'
export { prefixOf } from './map/map-index.ts'
export { decodeStored } from './map/stored-value.ts'
export { allowedDelay, beginDelay } from './node/lifecycle/delay.ts'
export { HANDLES, isApplicationProcess } from './node/members/view.ts'
export type { ClusterNode } from './node/node.ts'
export { isHurried, senderOf } from './runtime/hurry.ts'
export { AddressJoiner } from './runtime/member/address-joiner.ts'
export { StoreUse } from './runtime/member/messages.ts'
export { Servers } from './runtime/servers/servers.ts'

export interface ConnectOptions {
  /**
   * The TCP port for links, the direct connections between processes. Default: the gossip port plus
   * 1000, or the next free port. If 100 ports in a row are taken, any free port is used.
   */
  readonly linkPort?: number | undefined
  /** The value of `linkPort` as peers see it, if the port is mapped, as with `docker -p`. */
  readonly advertiseLinkPort?: number | undefined
  readonly logger?: Logger
  /**
   * If false, the node does not replicate the state of other processes, such as their handlers and
   * presence.
   */
  readonly copiesState?: boolean
}

/**
 * Opens a cluster node on top of an existing gossip member, which the caller must start and stop.
 * The node's features are not started, so the node can publish and send requests, but owns no keys,
 * has no maps and takes no part in claims.
 * @throws HearsayError ERR_START, with nothing left open
 */
export async function connectCluster(
  member: Memberlist,
  { linkPort, advertiseLinkPort, logger = silent, copiesState = true }: ConnectOptions = {},
): Promise<{ readonly cluster: Cluster; readonly node: ClusterNode }> {
  const node = new ClusterNode(
    nodeRuntime((receive) => onThisThread(receive, member)),
    { logger },
  )
  const cluster = createCluster(node)
  if (!copiesState) node.state.stop()
  try {
    await node.open(undefined, {
      hosts: [member.bound.host],
      port: linkPort,
      advertisePort: advertiseLinkPort,
      security: member.linkSecurity,
      messages: member.internal.messages,
    })
    return { cluster, node }
  } catch (error) {
    await node.stop()
    throw error
  }
}
export { findApp } from './config/app.ts'
export { plaintextWarning } from './config/plaintext.ts'

// Exports for our own packages: the agent uses topics and questions as every process does.
import type { Memberlist } from '@hearsay/memberlist'
import { Cluster } from './cluster.ts'
import { type Logger, silent } from './config/settings.ts'

export { Cluster } from './cluster.ts'
export { clusterSettings } from './config/settings.ts'
export { HANDLES } from './roster.ts'
export { ENTRY as SINGLETON } from './singleton/singletons.ts'
export { STATISTICS, TOPICS_TOLD } from './statistics.ts'

export interface ConnectOptions {
  /** TCP port for links. Default: gossip port + 1000, else a free one. */
  readonly linkPort?: number | undefined
  readonly logger?: Logger
}

/**
 * A cluster on top of a member that the caller runs, which also joins and leaves. It owns no keys
 * and has no maps.
 * @throws HearsayError ERR_START, with nothing left open
 */
export async function connectCluster(
  member: Memberlist,
  { linkPort, logger = silent }: ConnectOptions = {},
): Promise<Cluster> {
  const settings = {
    app: '',
    checkout: '',
    name: member.local.name,
    discovery: { by: 'nobody', why: 'its member is given' },
    keys: [],
    meta: {},
    minimum: 1,
    hosts: [member.bound.host],
    port: undefined,
    advertise: undefined,
    linkPort,
    thread: false,
    settings: {},
    logger,
    member,
  } as const
  const cluster = new Cluster(settings, () => undefined)
  try {
    await cluster.connect()
    return cluster
  } catch (error) {
    await cluster.leave()
    throw error
  }
}

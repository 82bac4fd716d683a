import { isDeepStrictEqual } from 'node:util'
import type { Cluster } from './cluster.ts'
import type { JoinClusterOptions } from './config/settings.ts'

/**
 * The clusters of this process by requested name. They are kept on the process, not in this module,
 * because Next.js and hot reload may load the module more than once.
 */
const key = Symbol.for('hearsay.clusters')
interface Joined {
  readonly cluster: Promise<Cluster>
  /** What it was asked for with. */
  readonly options: JoinClusterOptions
}
const shared = globalThis as { [key]?: Map<string, Joined> }
shared[key] ??= new Map()
const clusters = shared[key]

/**
 * Makes this process a member of a cluster and finds the others. A process joins once: further
 * calls return the same cluster, unless they ask for another `name`.
 *
 * ```ts
 * const cluster = await joinCluster()
 * const prices = cluster.topic<{ id: number }>('prices')
 * prices.subscribe(({ id }) => cache.delete(id))
 * await prices.publish({ id: 7 })
 * ```
 *
 * @throws HearsayError ERR_CONFIG, ERR_DISCOVERY, ERR_START, ERR_NAME_TAKEN; nothing is left open then
 */
export async function joinCluster(options: JoinClusterOptions = {}): Promise<Cluster> {
  const name = { ...options }.name ?? process.env['HEARSAY_NAME'] ?? ''
  const known = name === '' ? [...clusters.values()].at(0) : clusters.get(name)
  if (known !== undefined) {
    warnOfOthers(options, known.options)
    return await known.cluster
  }
  const forget = (): void => {
    // While it was leaving, another one may have taken its place.
    if (clusters.get(name)?.cluster === joining) clusters.delete(name)
  }
  const joining = open(options, forget)
  clusters.set(name, { cluster: joining, options })
  joining.catch(forget)
  return await joining
}

/**
 * Warns if a later call has other options: they have no effect. The first call may have been an
 * adapter's.
 */
function warnOfOthers(options: JoinClusterOptions, first: JoinClusterOptions): void {
  const { name: _, ...given } = options
  const isGiven = Object.values(given).some((each) => each !== undefined)
  if (!isGiven || isDeepStrictEqual(options, first) || options.logger === false) return
  const logger = options.logger ?? console
  logger.warn(
    'hearsay: joinCluster was called before with other options, and this process joins once. Those of ' +
      `this call do nothing: ${Object.keys(options).join(', ')}. Call it with them before anything ` +
      'else that uses hearsay.',
  )
}

/** Loaded by the first call, so that importing this package costs next to nothing. */
async function open(options: JoinClusterOptions, forget: () => void): Promise<Cluster> {
  const { openCluster } = await import('./open-cluster.ts')
  return await openCluster(options, forget)
}

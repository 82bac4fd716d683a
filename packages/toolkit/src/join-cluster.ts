import { isDeepStrictEqual } from 'node:util'
import type { Cluster } from './cluster.ts'
import type { JoinClusterOptions } from './config/settings.ts'

/**
 * The `globalThis` property that holds this process's clusters, indexed by requested name. They are
 * global because Next.js and hot reload may load this module more than once.
 */
const key = Symbol.for('hearsay.clusters')
/** The `globalThis` property that holds the most recent cluster that has left or failed to join. */
const endedKey = Symbol.for('hearsay.ended')
interface Joined {
  readonly cluster: Promise<Cluster>
  /** The options of the `joinCluster` call that created the cluster. */
  readonly options: JoinClusterOptions
}
const shared = globalThis as { [key]?: Map<string, Joined>; [endedKey]?: Joined }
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
 * @throws HearsayError ERR_CONFIG, ERR_KEY, ERR_DISCOVERY, ERR_COORDINATOR, ERR_START,
 * ERR_NAME_TAKEN; nothing is left open then
 */
export async function joinCluster(options: JoinClusterOptions = {}): Promise<Cluster> {
  const name = nameOf(options)
  const known = find(name)
  if (known !== undefined) {
    warnOfOthers(options, known.options)
    return await known.cluster
  }
  const forget = (): void => {
    // A new cluster with the same name may have replaced this one while it was leaving.
    if (clusters.get(name) !== joined) return
    clusters.delete(name)
    shared[endedKey] = joined
  }
  const copy = captured(options, new Map()) as JoinClusterOptions
  const joined: Joined = { cluster: open(copy, forget), options: copy }
  clusters.set(name, joined)
  joined.cluster.catch(forget)
  return await joined.cluster
}

/**
 * Returns the cluster that an adapter should use. It calls `joinCluster` if the application has not
 * done so. After `leave()`, it returns the cluster that has left instead of joining again. If the
 * application's `joinCluster` call failed, it retries with the same options.
 */
export async function currentCluster(): Promise<Cluster> {
  const ended = shared[endedKey]
  if (ended === undefined || find(nameOf({})) !== undefined) return await joinCluster()
  return await ended.cluster.catch(() => joinCluster(ended.options))
}

function nameOf(options: JoinClusterOptions | null): string {
  return options?.name ?? process.env['HEARSAY_NAME'] ?? ''
}

function find(name: string): Joined | undefined {
  return name === '' ? [...clusters.values()].at(0) : clusters.get(name)
}

/**
 * Deep-copies the plain data in the options. They are read only after a dynamic import, and the
 * caller could change them meanwhile.
 */
function captured(value: unknown, copies: Map<unknown, object>): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value
  const known = copies.get(value)
  if (known !== undefined) return known
  const copy = Array.isArray(value) ? [...(value as unknown[])] : { ...value }
  const isOptions = copies.size === 0
  copies.set(value, copy)
  for (const [field, each] of Object.entries(copy)) {
    const isService = isOptions && (field === 'logger' || field === 'coordinator')
    if (!isService) Reflect.set(copy, field, captured(each, copies))
  }
  return copy
}

/**
 * Warns if a later `joinCluster` call passes different options than the first, because those
 * options are ignored. That is easy to miss, since an adapter may have made the first call.
 */
function warnOfOthers(options: JoinClusterOptions, first: JoinClusterOptions): void {
  const [given, before] = [options, first].map((each) =>
    Object.fromEntries(Object.entries(each).filter(([, value]) => value !== undefined)),
  )
  const isGiven = Object.keys(given).some((option) => option !== 'name')
  if (!isGiven || isDeepStrictEqual(given, before) || options.logger === false) return
  const logger = options.logger ?? console
  logger.warn(
    'hearsay: joinCluster was called before with other options, and this process joins once. These ' +
      `options are ignored: ${Object.keys(given).join(', ')}. Pass them to the first call, before anything ` +
      'else that uses hearsay.',
  )
}

/** Loads the implementation on first use, so that importing this package is cheap. */
async function open(options: JoinClusterOptions, forget: () => void): Promise<Cluster> {
  const { startOnNodejs } = await import('./start-on-nodejs.ts')
  return await startOnNodejs(options, forget)
}

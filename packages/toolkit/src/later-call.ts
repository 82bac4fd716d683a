import { lan } from '@hearsay/memberlist'
import { calls } from './common/calls.generated.ts'
import { HearsayError } from './common/errors.ts'
import { checkOptions } from './config/options.ts'
import type { Environment } from './config/readers.ts'
import { clusterSettings, type JoinClusterOptions, loggerOf } from './config/settings.ts'
import { coordinatorFrom } from './coordinators/from-environment.ts'
import { DEFAULT_LEASE_MS } from './leases/store/lease-store.ts'

/** The call of `joinCluster` that created a cluster. */
export interface FirstCall {
  readonly options: JoinClusterOptions
  /** The variables as that call read them. A `.env` file may be loaded afterwards. */
  variables?: Environment
  folder?: string
  /** The options of later calls that we have warned of. */
  warned?: readonly string[]
}

const REMEDY =
  'The first call may come from an imported module or an adapter. Call joinCluster with your options ' +
  'in one module, and import that module first. If you have just edited the options, restart the process.'

/**
 * Compares a later call of `joinCluster` with the settings in effect. It refuses a difference in
 * who is in the cluster, how it is secured or who decides: without its key or coordinator, every
 * replica would win the same claim. It warns once of each other difference.
 * @throws HearsayError with the same codes as `checkOptions` and `clusterSettings`
 */
export async function checkLaterCall(later: JoinClusterOptions, first: FirstCall): Promise<void> {
  checkOptions(later)
  const [{ name: _, ...given }, before] = [later, first.options].map((each) =>
    calls.copy('joinCluster', each),
  )
  const set = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined))
  const after = { ...before, ...set }
  const changed = differences(comparable(after), comparable(before))
  if (changed.length === 0) return
  const running = await effectOf(before, first)
  const wanted = await effectOf(after, first)
  const vital = differences(wanted.vital, running.vital)
  if (vital.length > 0) {
    // One option can change other settings, as a key changes the address to listen on.
    const causes = changed.filter((option) => vital.includes(option))
    const list = (causes.length > 0 ? causes : changed).join(', ')
    throw new HearsayError(
      'ERR_CONFIG',
      `This process joins once, and already runs with another value, or none, for: ${list}. ${REMEDY}`,
    )
  }
  const { warned = [] } = first
  const ignored = differences(wanted.others, running.others).filter((one) => !warned.includes(one))
  if (ignored.length === 0) return
  first.warned = [...warned, ...ignored]
  loggerOf(before.logger).warn(
    `This process joins once, so a later call of joinCluster does not change: ${ignored.join(', ')}. ${REMEDY}`,
  )
}

/** Resolves options as the first call did. Both parts of the result are indexed by option. */
async function effectOf(
  options: JoinClusterOptions,
  { variables, folder }: FirstCall,
): Promise<Record<'vital' | 'others', object>> {
  const { app, keys, discovery, coordinator, minimum, hosts, port, settings, leaseMs, ...rest } =
    clusterSettings({ ...options, logger: false }, variables, folder)
  const { neighbours: _, defaultStore, ...others } = rest
  const chosen = Object.entries(settings).filter(([, value]) => value !== undefined)
  const gossip = { ...lan(), ...Object.fromEntries(chosen) }
  const host = hosts[0] === '::' ? '0.0.0.0' : hosts[0]
  const store = typeof coordinator === 'string' ? await coordinatorFrom(coordinator) : coordinator
  return {
    vital: {
      app,
      key: keys,
      join: discovery.by === 'addresses' ? [...new Set(discovery.addresses)].sort() : discovery.by,
      coordinator: [store?.name, store?.storeAddress, defaultStore === undefined],
      minimum,
      // Without a key, only the address decides who can reach this process.
      bind: keys.length === 0 && host,
      settings: [
        gossip.gossipVerifyIncoming,
        gossip.gossipVerifyOutgoing,
        gossip.skipInboundLabelCheck,
      ],
    },
    others: {
      ...others,
      bind: [host, port],
      settings: gossip,
      leaseMs: store?.ownLeaseMs ?? leaseMs ?? (store === undefined && DEFAULT_LEASE_MS),
      logger: options.logger && true,
    },
  }
}

/** A logger and a coordinator have private state, and a reloaded module creates them anew. */
function comparable({ logger, coordinator: one, ...rest }: JoinClusterOptions): object {
  const coordinator = typeof one === 'object' ? [one.name, one.storeAddress, one.ownLeaseMs] : one
  return { ...rest, logger: logger && true, coordinator }
}

/** The fields of `one` that have another value in `other`. */
function differences(one: object, other: object): string[] {
  return Object.keys(one).filter(
    (field) => !isSame(Reflect.get(one, field), Reflect.get(other, field)),
  )
}

/** Compares plain data. Any two functions count as the same, because a reload creates new ones. */
function isSame(one: unknown, other: unknown): boolean {
  if (typeof one === 'function') return typeof other === 'function'
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) {
    return Object.is(one, other)
  }
  const fields = new Set([...Object.keys(one), ...Object.keys(other)])
  return [...fields].every((field) => isSame(Reflect.get(one, field), Reflect.get(other, field)))
}

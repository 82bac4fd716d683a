import { systemClock } from '@hearsay/memberlist/internal'
import type { Coordinator } from '../../leases/store/coordinator.ts'
import { DEFAULT_LEASE_MS, type LeaseStore } from '../../leases/store/lease-store.ts'
import { type Engine, startEngine } from '../engine.ts'
import { type BatchingStore, storable, storedName } from '../records.ts'
import type { CurrentServer } from './current-server.ts'
import { DatabaseDiscovery, type MemberTable } from './discovery.ts'
import { type RecordTable, registryOf } from './registry.ts'
import { SlowRenewals } from './slow-renewals.ts'

/** The operations that each supported database implements with its own queries. */
export interface Tables extends Pick<Engine, 'verify' | 'sweep' | 'close'> {
  /**
   * The lease store. The names and holders passed to it are printable ASCII, and its durations fit
   * every date type.
   */
  readonly leases: BatchingStore
  readonly members: MemberTable
  readonly record: RecordTable
  readonly server: CurrentServer
  /** What an operator should check first when renewals are slow. */
  readonly slowRenewalAdvice?: string
  /**
   * Warns if other processes of this application use a different set of hearsay tables on the same
   * server.
   */
  readonly checkOtherStores?: (signal: AbortSignal) => Promise<void>
}

/**
 * Builds a coordinator from the parts that are specific to one database.
 * @param open Creates those parts. Its `app` argument is already escaped by `storedName`.
 */
export function databaseCoordinator(
  { name, storeAddress }: Omit<Coordinator, 'connect'>,
  ownLeaseMs: number | undefined,
  open: (app: string, leaseMs: number, warn: (text: string) => void) => Promise<Tables>,
): Coordinator {
  const connect: Coordinator['connect'] = async (context) => {
    const leaseMs = ownLeaseMs ?? context.leaseMs ?? DEFAULT_LEASE_MS
    const warn = (text: string): void => context.warn(text)
    const { slowRenewalAdvice: advice, ...tables } = await open(
      storedName(context.app),
      leaseMs,
      warn,
    )
    const renewals = new SlowRenewals({ clock: systemClock, engine: name, leaseMs, advice, warn })
    const { leases, members, record, server, sweep, checkOtherStores, ...rest } = tables
    const discovery = new DatabaseDiscovery(name, members, context)
    const engine: Engine = {
      ...rest,
      leases: server.guard(watched(storable(leases), renewals), name),
      discovery,
      registry: { ...registryOf(record), serverId: () => server.id },
      sweep: async (signal) => {
        // Read the expired member rows before the sweep deletes them. If this database is a clone
        // of another, they have the addresses of the processes that use the original.
        await discovery.readExpired()
        // A failure to read other schemas or databases must not prevent our sweep.
        await checkOtherStores?.(signal).catch(() => undefined)
        await sweep(signal)
      },
    }
    return startEngine(engine, context)
  }
  return { name, storeAddress, ownLeaseMs, connect }
}

function watched(store: LeaseStore, renewals: SlowRenewals): LeaseStore {
  return { ...store, renew: (leases, signal) => renewals.watch(store.renew(leases, signal)) }
}

import type { Discovery } from '../../discovery/discovery.ts'
import type { LeaseStore } from './lease-store.ts'

/**
 * An external system, such as a database, that decides claims and leases and lists the cluster's
 * processes.
 */
export interface Coordinator {
  /** The system's name for messages, such as "PostgreSQL". It must not contain secrets. */
  readonly name: string
  /** @internal Tells two stores of one system apart before either connects. It has no secrets. */
  readonly storeAddress?: string | undefined
  /** @internal The coordinator's own option `leaseMs`, which overrides that of `joinCluster`. */
  readonly ownLeaseMs?: number | undefined
  /**
   * Connects to the system, and settles within two seconds. It rejects only for a mistake that
   * waiting cannot fix, such as a wrong password. If the system is just unreachable, it resolves,
   * and later calls try to connect again.
   */
  connect(context: CoordinatorContext): Promise<CoordinatorConnection>
}

export interface CoordinatorContext {
  /** The application's name, which separates applications that share a coordinator. */
  readonly app: string
  /**
   * The application's option `leaseMs`, if it is set: a whole number from 6,000 to 3,600,000. Use
   * it unless the coordinator was configured with its own lease length.
   */
  readonly leaseMs?: number | undefined
  warn(text: string): void
}

/** An open connection to a coordinator. It does not keep the process alive. */
export interface CoordinatorConnection {
  readonly leases: LeaseStore
  readonly discovery: Discovery
  /**
   * Reads and writes the application's `StoreRecord`. Without a registry, a process must join the
   * cluster before it wins claims and leases. Processes then also do not check that they use the
   * same store.
   */
  readonly registry?: StoreRegistry | undefined
  close(): Promise<void>
}

/** The record that a store keeps for one application. It never expires. */
export interface StoreRecord {
  /**
   * Identifies the store: all processes that share a store get the same id, and other stores have
   * other ids. A copy of a store, such as a restored snapshot, may keep the id. Processes detect
   * copies separately, by checking that they see each other's claims.
   */
  readonly id: string
  /**
   * Describes the store to an operator, such as "the namespace shop". It must not contain secrets.
   */
  readonly location: string
  /**
   * True once a process that has joined the cluster has found no other store in use. Later
   * processes can then win claims and leases before they have joined. False in a new record.
   */
  readonly isEstablished: boolean
}

export interface StoreRegistry {
  /** Reads the application's record, and creates it if it does not exist. */
  read(signal: AbortSignal): Promise<StoreRecord>
  setEstablished(isEstablished: boolean, signal: AbortSignal): Promise<void>
  /**
   * @internal Identifies the database server to which this process is connected. A different server
   * may hold a copy of the store.
   */
  serverId?: (() => string | undefined) | undefined
}

/** The store of a process that has no coordinator. It is left alone until the first claim or lease. */
export interface DefaultStore {
  readonly coordinator: Coordinator
  /** Is equal for the processes that can share this store. */
  readonly place: string
}

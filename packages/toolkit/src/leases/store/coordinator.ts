import type { Discovery } from '../../discovery/discovery.ts'
import type { LeaseStore } from './lease-store.ts'

/** An engine outside the cluster that decides on claims and leases, and lists the processes. */
export interface Coordinator {
  /** Names the engine in messages, such as "PostgreSQL". It holds no secret. */
  readonly name: string
  /**
   * Settles within two seconds. It rejects only for a mistake that waiting cannot fix, such as a
   * wrong password. If the engine is merely away it resolves, and later calls connect again.
   */
  connect(context: CoordinatorContext): Promise<CoordinatorConnection>
}

export interface CoordinatorContext {
  /** Applications that share an engine are kept apart by this name. */
  readonly app: string
  /**
   * The application's option `leaseMs`, if it is set: a whole number from 6,000 to 3,600,000. Use it
   * unless the coordinator was given a length of its own.
   */
  readonly leaseMs?: number | undefined
  warn(text: string): void
}

/** An open connection does not keep the process alive. */
export interface CoordinatorConnection {
  readonly leases: LeaseStore
  readonly discovery: Discovery
  /** Without it, a process decides only once it has joined, and stores are not compared. */
  readonly registry?: StoreRegistry | undefined
  close(): Promise<void>
}

/** What a store keeps about one application. It never expires. */
export interface StoreRecord {
  /**
   * The same for all who share the store, and different for any other store. A copy may keep it,
   * since processes also check that they see each other's claims.
   */
  readonly id: string
  /** Tells an operator which store it is, such as "the namespace shop". It holds no secret. */
  readonly location: string
  /** Whether the peers have stopped deciding. It is false in a new record. */
  readonly isEstablished: boolean
}

export interface StoreRegistry {
  /** Creates the record if there is none. */
  read(signal: AbortSignal): Promise<StoreRecord>
  setEstablished(isEstablished: boolean, signal: AbortSignal): Promise<void>
  /**
   * @internal When the listing of an address expires, or 0. It shows whether the store gets the writes
   * of a process of version 0.3.
   */
  listedUntil?: ((address: string, signal: AbortSignal) => Promise<number>) | undefined
  /** @internal Identifies the server that this process talks to. Another one may be a copy. */
  serverId?: (() => string | undefined) | undefined
}

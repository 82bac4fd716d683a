import { endpointText } from '@hearsay/memberlist/internal'
import type {
  Coordinator,
  CoordinatorConnection,
  CoordinatorContext,
  StoreRecord,
} from '../leases/store/coordinator.ts'
import { DEFAULT_LEASE_MS } from '../leases/store/lease-store.ts'
import type { VirtualRuntime } from '../runtime/virtual/runtime.ts'
import type { VirtualWorld } from '../runtime/virtual/world.ts'
import { MemoryStore } from './memory-store.ts'
import { VirtualPool } from './virtual-pool.ts'

const NAME = 'the test coordinator'

let recordCount = 0
let placeCount = 0

/**
 * Describes one call to the coordinator. A `Disturbance` receives this description once the call
 * has a connection from the pool.
 */
export interface Statement {
  readonly kind: 'claim' | 'acquire' | 'renew' | 'release' | 'discovery' | 'registry'
  /** The calling process. */
  readonly runtime: VirtualRuntime | undefined
}

/**
 * A fault that is injected into one statement. The statement runs even if its caller has given up
 * or crashed by then.
 */
export interface StatementFault {
  /** How long the statement is delayed. With Infinity it never runs. */
  readonly delayMs?: number
  /** How long the reply is delayed. With Infinity the reply is lost. */
  readonly answerDelayMs?: number
  /** The connection breaks after the statement was sent, so the caller gets an error at once. */
  readonly breaksConnection?: boolean
}

export type Disturbance = (statement: Statement) => StatementFault | undefined

/** An in-memory coordinator, which each process reaches over one hop of the virtual network. */
export class VirtualCoordinator implements Coordinator {
  readonly name = NAME
  /** Tells this coordinator from others when it serves as the default store. */
  readonly place = `test-${++placeCount}`
  /** The number of calls that have reached the coordinator. */
  queries = 0
  /** The record that identifies the lease store of each application, by `app`. */
  readonly records = new Map<string, StoreRecord>()
  private readonly world: VirtualWorld
  private readonly leaseMs: number | undefined
  private readonly stores = new Map<string, MemoryStore>()
  private readonly cuts = new Set<readonly VirtualRuntime[]>()
  private readonly disturbances = new Set<Disturbance>()

  constructor(world: VirtualWorld, leaseMs?: number) {
    this.world = world
    this.leaseMs = leaseMs
  }

  /**
   * Makes calls fail for these processes, or for all if none is given. Returns a function that ends
   * the fault.
   */
  cut(runtimes: readonly VirtualRuntime[] = []): () => void {
    this.cuts.add(runtimes)
    return () => void this.cuts.delete(runtimes)
  }

  /**
   * Adds a function that injects faults, and returns a function that removes it. If several return
   * a fault for a statement, the first applies.
   */
  disturb(disturbance: Disturbance): () => void {
    this.disturbances.add(disturbance)
    return () => void this.disturbances.delete(disturbance)
  }

  /** Whether the lease with this token is still valid, so that other processes would be refused. */
  isHeld(token: bigint): boolean {
    return this.stores.values().some((store) => store.isHeld(token))
  }

  /** The names of the valid leases that were granted to this process, whether or not it knows. */
  leasesOf(instanceId: string): string[] {
    return [...this.stores.values()].flatMap((store) => store.leasesOf(instanceId))
  }

  restore(): void {
    this.cuts.clear()
    this.disturbances.clear()
  }

  /**
   * @param runtime the calling process. Replies are delayed while its main thread is blocked or
   * paused.
   */
  connect(context: CoordinatorContext, runtime?: VirtualRuntime): Promise<CoordinatorConnection> {
    const { world } = this
    const { app } = context
    const leaseMs = this.leaseMs ?? context.leaseMs ?? DEFAULT_LEASE_MS
    const store = this.stores.getOrInsertComputed(app, () => new MemoryStore(world))
    const pool = new VirtualPool(runtime?.clock ?? world)
    const query = <Result>(
      kind: Statement['kind'],
      signal: AbortSignal | undefined,
      run: () => Result,
    ): Promise<Result> =>
      pool.run(() => this.send({ kind, runtime }, run), signal, kind === 'renew')
    let isListed = false
    const connection: CoordinatorConnection = {
      leases: {
        leaseMs,
        claim: (request, signal) => query('claim', signal, () => store.claim(request)),
        acquire: (requests, signal) =>
          query('acquire', signal, () => requests.map((each) => store.acquire(each, leaseMs))),
        renew: (leases, signal) =>
          query('renew', signal, () => leases.map((each) => store.renew(each, leaseMs))),
        release: (lease, signal) => query('release', signal, () => store.release(lease)),
        releaseAll: (leases, signal) =>
          query('release', signal, () => {
            for (const lease of leases) store.release(lease)
          }),
      },
      discovery: {
        description: NAME,
        lookup: ({ host, port }) => {
          isListed = true
          const address = endpointText(host, port)
          return query('discovery', undefined, () => store.register(connection, address))
        },
        withdraw: async () => {
          if (isListed) await query('discovery', undefined, () => store.withdraw(connection))
        },
      },
      registry: {
        read: (signal) => query('registry', signal, () => this.recordOf(app)),
        setEstablished: (isEstablished, signal) =>
          query('registry', signal, () => {
            this.records.set(app, { ...this.recordOf(app), isEstablished })
          }),
      },
      close: () => Promise.resolve(),
    }
    return Promise.resolve(connection)
  }

  private recordOf(app: string): StoreRecord {
    return this.records.getOrInsertComputed(app, () => ({
      id: String(++recordCount).padStart(8, '0'),
      location: NAME,
      isEstablished: false,
    }))
  }

  /**
   * Simulates a statement's round trip. If the process is cut off on the way back, the statement
   * takes effect but its reply is lost.
   */
  private async send<Result>(statement: Statement, run: () => Result): Promise<Result> {
    const { world } = this
    const { runtime } = statement
    const isSent = runtime?.isDisconnected !== true
    const { delayMs = 0, answerDelayMs = 0, breaksConnection = false } = this.faultOf(statement)
    const exchange = async (): Promise<{ result: Result } | undefined> => {
      await world.trip(delayMs)
      const outcome = isSent && !this.isCut(runtime) ? { result: run() } : undefined
      if (outcome !== undefined) this.queries++
      await world.trip(answerDelayMs)
      return this.isCut(runtime) || runtime?.isDisconnected === true ? undefined : outcome
    }
    const answering = exchange()
    const answer = await (breaksConnection ? world.trip().then(() => undefined) : answering)
    if (runtime !== undefined) await new Promise<void>((resolve) => runtime.clock.post(resolve))
    if (answer !== undefined) return answer.result
    throw new Error('The test coordinator is cut off.')
  }

  private faultOf(statement: Statement): StatementFault {
    for (const disturbance of this.disturbances) {
      const fault = disturbance(statement)
      if (fault !== undefined) return fault
    }
    return {}
  }

  private isCut(runtime: VirtualRuntime | undefined): boolean {
    return [...this.cuts].some((cut) => cut.length === 0 || cut.some((each) => each === runtime))
  }
}

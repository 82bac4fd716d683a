import { endpointText } from '@hearsay/memberlist/internal'
import type {
  Coordinator,
  CoordinatorConnection,
  CoordinatorContext,
  StoreRecord,
} from '../leases/coordinator.ts'
import type { VirtualRuntime } from '../runtime/virtual/runtime.ts'
import type { VirtualWorld } from '../runtime/virtual/world.ts'
import { MemoryStore } from './memory-store.ts'

const NAME = 'the test coordinator'
/** The default of `hearsay/postgres`. */
const LEASE_MS = 8_000

let recordCount = 0

/** A coordinator in memory, one trip of the virtual network away from each process. */
export class VirtualCoordinator implements Coordinator {
  readonly name = NAME
  /** The calls that have reached it. */
  queries = 0
  /** By app. */
  readonly records = new Map<string, StoreRecord>()
  private readonly world: VirtualWorld
  private readonly leaseMs: number
  private readonly stores = new Map<string, MemoryStore>()
  private readonly cuts = new Set<readonly VirtualRuntime[]>()

  constructor(world: VirtualWorld, leaseMs = LEASE_MS) {
    this.world = world
    this.leaseMs = leaseMs
  }

  /** Fails the calls of these processes, or of all if none is given. Returns the end of the fault. */
  cut(runtimes: readonly VirtualRuntime[] = []): () => void {
    this.cuts.add(runtimes)
    return () => void this.cuts.delete(runtimes)
  }

  restore(): void {
    this.cuts.clear()
  }

  /** @param runtime the calling process, which gets its answers only while it is awake */
  connect({ app }: CoordinatorContext, runtime?: VirtualRuntime): Promise<CoordinatorConnection> {
    const { world, leaseMs } = this
    const store = this.stores.get(app) ?? new MemoryStore(world, leaseMs)
    this.stores.set(app, store)
    const query = <Result>(run: () => Result): Promise<Result> => this.query(runtime, run)
    const connection: CoordinatorConnection = {
      leases: {
        leaseMs,
        claim: (request) => query(() => store.claim(request)),
        acquire: (requests) => query(() => requests.map((each) => store.acquire(each))),
        renew: (leases) => query(() => leases.map((each) => store.renew(each))),
        release: (lease) => query(() => store.release(lease)),
      },
      discovery: {
        description: NAME,
        lookup: ({ host, port }) =>
          query(() => store.register(connection, endpointText(host, port))),
        withdraw: () => query(() => store.withdraw(connection)),
      },
      registry: {
        read: () => query(() => this.recordOf(app)),
        setEstablished: (isEstablished) =>
          query(() => void this.records.set(app, { ...this.recordOf(app), isEstablished })),
      },
      close: () => Promise.resolve(),
    }
    return Promise.resolve(connection)
  }

  private recordOf(app: string): StoreRecord {
    const record = this.records.get(app) ?? {
      id: String(++recordCount).padStart(8, '0'),
      location: NAME,
      isEstablished: false,
    }
    this.records.set(app, record)
    return record
  }

  /** A cut that begins on the way back loses the answer to a call that has had its effect. */
  private async query<Result>(
    runtime: VirtualRuntime | undefined,
    run: () => Result,
  ): Promise<Result> {
    const { world } = this
    await world.trip()
    const outcome = this.isCut(runtime) ? undefined : { result: run() }
    if (outcome !== undefined) this.queries++
    await world.trip()
    const isAnswered = outcome !== undefined && !this.isCut(runtime)
    if (runtime !== undefined) await new Promise<void>((resolve) => runtime.clock.post(resolve))
    if (isAnswered) return outcome.result
    throw new Error('The test coordinator is cut off.')
  }

  private isCut(runtime: VirtualRuntime | undefined): boolean {
    if (runtime?.isDisconnected === true) return true
    return [...this.cuts].some((cut) => cut.length === 0 || cut.some((each) => each === runtime))
  }
}

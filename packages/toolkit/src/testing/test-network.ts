import type { Cluster } from '../cluster.ts'
import { calls } from '../common/calls.generated.ts'
import { HearsayError } from '../common/errors.ts'
import { isObject, refuse } from '../config/readers.ts'
import type { JoinClusterOptions } from '../config/settings.ts'
import { Leasing } from '../leases/leasing.ts'
import type { Coordinator } from '../leases/store/coordinator.ts'
import { Streaming } from '../streams/streaming.ts'
import { CallOrder } from './call-order.ts'
import { Deployment } from './deployment.ts'
import type { VirtualProcess } from './virtual-process.ts'

export interface TestNetworkOptions {
  /** The same seed gives the same run. Default 1. */
  readonly seed?: number | undefined
  /** The extra one-way latency of every message, compared with a LAN. Default 0, at most 1,000. */
  readonly latencyMs?: number | undefined
}

export interface TestCoordinatorOptions {
  /** How long a lease lasts. Default: the `leaseMs` of `join`, or 8,000. At least 1,000. */
  readonly leaseMs?: number | undefined
}

/** A coordinator in memory and in virtual time. Pass it to `join` as `coordinator`. */
export interface TestCoordinator extends Coordinator {
  /**
   * Makes coordinator calls fail for these processes, or for all if none is given, until
   * `network.heal()`.
   */
  cutOff(...clusters: readonly Cluster[]): void
}

const LONGEST_LATENCY_MS = 1_000
const SHORTEST_LEASE_MS = 1_000
/**
 * The time that processes need after a join to begin watching each other for a crash. Without a
 * watch, a `crash` in the test's next line would look like a network split.
 */
const WATCH_MS = 50

/** Real clusters on a virtual network in virtual time: no sockets, no threads and no waiting. */
export interface TestNetwork extends AsyncDisposable {
  /** Virtual milliseconds since the network was created. */
  readonly now: number
  /**
   * Starts another process, which finds the processes with the same `app`. It logs nothing unless
   * you pass a `logger`.
   */
  join(options?: JoinClusterOptions): Promise<Cluster>
  /**
   * Cuts the groups off from each other until `heal`. A process that is in no group still reaches
   * all processes. If you pass a single group, it is cut off from all other processes.
   */
  partition(...groups: readonly (readonly Cluster[])[]): void
  /** Ends all partitions, and reconnects the coordinators. */
  heal(): void
  /**
   * Kills the process without a goodbye. Its AbortSignals abort, so that your code in that process
   * stops too.
   */
  crash(cluster: Cluster): void
  /**
   * Freezes the process for this long, which delays its timers and messages. The call does not
   * advance time.
   */
  pause(cluster: Cluster, durationMs: number): void
  /** Like `pause`, but the machine is also off the network, and only its wall clock advances. */
  suspend(cluster: Cluster, durationMs: number): void
  /**
   * Simulates synchronous work by blocking the process's event loop. Its gossip continues, unless
   * it joined with `thread: false`. The call advances time, and resolves before the delayed timers
   * and messages run. `advance(0)` lets them run.
   */
  block(cluster: Cluster, durationMs: number): Promise<void>
  /** Creates a coordinator. Partitions do not separate a process from it. */
  coordinator(options?: TestCoordinatorOptions): TestCoordinator
  /** Lets virtual time pass. Handlers, locks and singletons can call it in order to sleep. */
  advance(durationMs: number): Promise<void>
  /** Makes every process leave gracefully, and closes the network. */
  close(): Promise<void>
}

/** @throws HearsayError ERR_CONFIG */
export function createTestNetwork(options: TestNetworkOptions = {}): TestNetwork {
  if (!isObject(options)) refuse('The argument of createTestNetwork', 'an object', options)
  const { seed = 1, latencyMs = 0 } = options
  if (!Number.isSafeInteger(seed)) refuse('`seed`', 'a whole number', seed)
  if (!Number.isFinite(latencyMs) || latencyMs < 0 || latencyMs > LONGEST_LATENCY_MS) {
    refuse('`latencyMs`', 'a number from 0 to 1,000', latencyMs)
  }
  calls.check('createTestNetwork', arguments)
  return new VirtualTestNetwork(seed, latencyMs)
}

class VirtualTestNetwork implements TestNetwork {
  private readonly deployment: Deployment
  private readonly callOrder: CallOrder
  private closing: Promise<void> | undefined
  private isClosed = false

  static {
    calls.guard('TestNetwork', VirtualTestNetwork.prototype)
  }

  constructor(seed: number, latencyMs: number) {
    this.deployment = new Deployment(seed, latencyMs)
    this.callOrder = new CallOrder(this.deployment)
  }

  get now(): number {
    return this.deployment.now
  }

  async join(options?: JoinClusterOptions): Promise<Cluster> {
    if (this.closing !== undefined) throw closedError()
    const { cluster } = await this.deployment.join(options)
    await this.deployment.advance(WATCH_MS)
    await this.deployment.settle()
    this.callOrder.apply(cluster)
    return cluster
  }

  partition(...groups: readonly (readonly Cluster[])[]): void {
    const all = groups.flat()
    if (all.length === 0 || !groups.every(Array.isArray) || new Set(all).size < all.length) {
      const text = 'partition takes lists of different clusters, as in partition([a], [b, c]).'
      throw new HearsayError('ERR_CONFIG', text)
    }
    const sides = groups.map((group: readonly Cluster[]) => group.map((each) => this.find(each)))
    this.deployment.partition(...sides)
  }

  heal(): void {
    this.deployment.heal()
  }

  crash(cluster: Cluster): void {
    // The application's code runs inside the test, so we cannot kill it. Instead we stop the node,
    // which aborts the application's AbortSignals. The process goes off the network first, so that
    // its peers get no goodbye.
    const { machine, runtime, node } = this.find(cluster)
    machine.endProcess()
    runtime.setActivity('stopped')
    void node.stop()
    node.use(Leasing).leases.stop()
    node.use(Streaming).store.abortAll()
  }

  pause(cluster: Cluster, durationMs: number): void {
    checkDuration('pause', durationMs)
    this.find(cluster).pause(durationMs)
  }

  suspend(cluster: Cluster, durationMs: number): void {
    checkDuration('suspend', durationMs)
    this.find(cluster).suspend(durationMs)
  }

  async block(cluster: Cluster, durationMs: number): Promise<void> {
    checkDuration('block', durationMs)
    this.find(cluster).block(durationMs)
    await this.advance(durationMs)
  }

  coordinator(options: TestCoordinatorOptions = {}): TestCoordinator {
    if (!isObject(options)) refuse('The argument of network.coordinator', 'an object', options)
    const { leaseMs } = options
    if (leaseMs !== undefined && !(Number.isFinite(leaseMs) && leaseMs >= SHORTEST_LEASE_MS)) {
      refuse('`leaseMs`', 'a number of at least 1,000', leaseMs)
    }
    const coordinator = this.deployment.coordinator(leaseMs)
    const cutOff = (...clusters: readonly Cluster[]): void =>
      void coordinator.cut(clusters.map((each) => this.find(each).runtime))
    return Object.assign(coordinator, { cutOff })
  }

  async advance(durationMs: number): Promise<void> {
    checkDuration('advance', durationMs)
    if (this.isClosed) throw closedError()
    await this.deployment.advance(durationMs)
  }

  close(): Promise<void> {
    this.closing ??= this.stopAll()
    return this.closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  private async stopAll(): Promise<void> {
    await Promise.all(this.deployment.processes.map((each) => each.stop()))
    this.isClosed = true
  }

  private find(cluster: Cluster): VirtualProcess {
    const found = this.deployment.processes.find((each) => each.cluster === cluster)
    if (found !== undefined) return found
    const text = 'This cluster is not in this test network. Pass the result of `network.join()`.'
    throw new HearsayError('ERR_CONFIG', text)
  }
}

function checkDuration(method: string, durationMs: number): void {
  if (Number.isFinite(durationMs) && durationMs >= 0) return
  refuse(`The time for ${method}`, 'a finite number of milliseconds, 0 or more', String(durationMs))
}

function closedError(): HearsayError {
  return new HearsayError('ERR_CLOSED', 'This test network is closed. Create another one.')
}

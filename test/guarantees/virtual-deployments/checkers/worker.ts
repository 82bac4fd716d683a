import type { Lease } from '../../../../packages/toolkit/src/index.ts'
import type { Cause } from '../../../../packages/toolkit/src/node/lifecycle/phases.ts'
import { isAlive, isReady, type Replica } from '../fleet.ts'
import { stops } from '../stops.ts'
import { allowing, type Checker, type Context } from './checker.ts'

const SHARED_LOCK = 'queue'
/** Loops with a lock of their own. Their jobs overlap, so that the process always holds a lock. */
const OWN_LOOPS = 3
const LONGEST_STEP_MS = 400
const NEARBY_MS = 10
/** A handler's lock waits until its process has joined, which lagging DNS can delay by 10 s. */
const ASK_TIMEOUT_MS = 30_000
/** A lock of a process that has stopped is granted again within this time and these round trips. */
const FREE = { ms: 1_000, roundTrips: 8 }
/** What a stop may take beyond its jobs, for the singleton's end, the handover and the goodbye. */
const STOP = { ms: 2_000, roundTrips: 10 }
/** The last process looks for a successor for this long. */
const SEARCH_MS = 7_000

/**
 * Runs loops of locks and requests without a pause, in a deploy without faults. All work that begins
 * also ends, no lock outlives its process, and a stop takes little longer than its jobs.
 */
export function worker(context: Context): Checker {
  const { fleet } = context
  const workers = new Map<Replica, Worker>()
  const shared: Shared = { holders: new Map(), usedAt: new Map(), handled: new Set(), requests: 0 }
  let causes: readonly Cause[] | undefined

  const attach = (replica: Replica): void => {
    if (causes === undefined) return
    workers.set(replica, new Worker(context, shared, replica, causes[workers.size % causes.length]))
  }
  fleet.on('workers', (given) => {
    causes = given
    if (given !== undefined) for (const replica of fleet.running) attach(replica)
    else for (const each of workers.values()) void each.stopLoops()
  })
  fleet.on('ended', ([replica]) => workers.get(replica)?.checkStop())
  return {
    attach,
    unsettled: () => {
      const stuck = fleet.running.find((each) => workers.get(each)?.isLooping)
      return stuck && `a loop of ${stuck.id} has not ended`
    },
  }
}

interface Shared {
  readonly holders: Map<string, Replica>
  /** When the work under each lock last ended. */
  readonly usedAt: Map<string, number>
  /** The numbers of the requests whose handler has begun. */
  readonly handled: Set<number>
  requests: number
}

class Worker {
  isLooping = true
  private readonly context: Context
  private readonly shared: Shared
  private readonly replica: Replica
  private readonly cause: Cause
  private readonly stopping = new AbortController()
  private readonly loops: Promise<void>
  private readonly ownLocks: readonly string[]
  private readonly jobs = new Set<{ readonly name: string }>()
  private longestJobMs = 0

  constructor(context: Context, shared: Shared, replica: Replica, cause: Cause) {
    this.context = context
    this.shared = shared
    this.replica = replica
    this.cause = cause
    this.ownLocks = Array.from({ length: OWN_LOOPS }, (_, index) => `shard ${replica.id}.${index}`)
    replica.stop = () => {
      context.fleet.log(replica.id, `stops its worker: ${cause}`)
      return stops[cause](replica.process, () => this.stopLoops())
    }
    replica.cluster.handle('render', (number: number) => {
      shared.handled.add(number)
      return this.job(`request ${number}`, () => this.render(number))
    })
    const tasks = [SHARED_LOCK, ...this.ownLocks].map((name) => () => this.lock(name))
    const loops = [...tasks, () => this.ask()].map((task) => this.loop(task))
    this.loops = Promise.all(loops).then(() => {
      this.isLooping = false
    })
  }

  stopLoops(): Promise<void> {
    this.stopping.abort()
    return this.loops
  }

  checkStop(): void {
    const { fleet } = this.context
    for (const { name } of this.jobs) this.fail(`has cut off ${name}`)
    const successor = fleet.replicas.findLast(isReady)
    const tookMs = Math.round(fleet.now - this.replica.leavingSince)
    // Loops that nobody stops begin new jobs during the first two of the shutdown's three waits.
    const limitMs =
      (this.cause === 'handled' ? 1 : 3) * this.longestJobMs +
      this.limitMs(STOP) +
      (successor ? 0 : SEARCH_MS)
    fleet.log(this.replica.id, `took ${tookMs} of ${Math.round(limitMs)} ms to stop`)
    if (tookMs > limitMs) this.fail(`took ${tookMs} ms to stop`)
    // A request that is still on its way may take a lease after the process has ended.
    fleet.world.after(fleet.plan.roundTripMs + 1, () => {
      const { store, process } = this.replica
      const names = fleet.coordinators[store]?.leasesOf(process.node.instanceId) ?? []
      for (const name of names) this.fail(`has left the lock "${name}" taken at the coordinator`)
    })
    if (successor === undefined) return
    for (const name of this.ownLocks) this.checkFree(name, successor)
    this.checkFree(SHARED_LOCK, successor)
  }

  /** Some other process must soon work under the lock. The successor asks for it to make sure. */
  private checkFree(name: string, successor: Replica): void {
    const { context, shared } = this
    const { fleet } = context
    const since = fleet.now
    const limitMs = this.limitMs(FREE)
    if (name !== SHARED_LOCK) {
      successor.cluster
        .lock(name, () => shared.usedAt.set(name, fleet.now))
        .catch(allowing(context, 'ERR_CLOSED'))
    }
    fleet.world.after(limitMs, () => {
      const isUsed = shared.holders.has(name) || (shared.usedAt.get(name) ?? 0) >= since
      if (isUsed || successor.state !== 'running') return
      this.fail(`has left the lock "${name}" taken for over ${limitMs} ms`)
    })
  }

  private async loop(task: () => Promise<unknown>): Promise<void> {
    const { replica, stopping, cause } = this
    try {
      while (!stopping.signal.aborted && isAlive(replica)) await task()
    } catch (error) {
      // Only an application that calls `leave()` beside its loops has to expect errors. It gets no
      // more locks, and no answer to a request that it made outside a job.
      const isLeaving = cause === 'leave' && replica.state !== 'running'
      const codes = isLeaving ? ['ERR_CLOSED', 'ERR_MEMBER_GONE'] : []
      allowing(this.context, 'ERR_ABORTED', ...codes)(error)
    }
  }

  private lock(name: string): Promise<unknown> {
    const { context, replica, shared, stopping } = this
    const work = async ({ signal }: Lease): Promise<void> => {
      const other = shared.holders.get(name)
      if (other !== undefined) this.fail(`holds the lock "${name}" beside ${other.id}`)
      shared.holders.set(name, replica)
      try {
        await this.step()
        const isNested = context.draws.chance(0.3)
        if (isNested) await replica.cluster.lock(`row of ${name}`, () => this.step())
        else if (context.draws.chance(0.3)) await this.ask()
        signal.throwIfAborted()
      } finally {
        shared.holders.delete(name)
        shared.usedAt.set(name, context.fleet.now)
      }
    }
    const job = (lease: Lease): Promise<void> =>
      this.job(`its work under "${name}"`, () => work(lease))
    return replica.cluster.lock(name, job, { signal: stopping.signal })
  }

  private async ask(): Promise<void> {
    const { replica, shared } = this
    const number = ++shared.requests
    try {
      await replica.cluster.ask({ any: true }, 'render', number, { timeoutMs: ASK_TIMEOUT_MS })
    } catch (error) {
      // Every process with the handler may be stopping. The caller then knows that nothing ran.
      const isRefused = error instanceof Error && 'code' in error && error.code === 'ERR_NO_HANDLER'
      if (!isRefused || shared.handled.has(number)) throw error
      await this.step()
    }
  }

  private async render(number: number): Promise<void> {
    const { draws, fleet } = this.context
    await this.step()
    // Over a long distance, a lock would take more than the second that a shutdown gives a handler.
    if (fleet.plan.roundTripMs > NEARBY_MS || !draws.chance(0.3)) return
    await this.replica.cluster.lock(`page ${number}`, () => this.step())
  }

  private async job(name: string, work: () => Promise<void>): Promise<void> {
    const { fleet } = this.context
    const job = { name }
    const beganAt = fleet.now
    this.jobs.add(job)
    await work().catch((error: unknown) => this.fail(`could not end ${name}: ${String(error)}`))
    this.jobs.delete(job)
    this.longestJobMs = Math.max(this.longestJobMs, fleet.now - beganAt)
  }

  private step(): Promise<void> {
    const durationMs = this.context.draws.between(20, LONGEST_STEP_MS)
    return new Promise((resolve) => this.replica.process.runtime.clock.after(durationMs, resolve))
  }

  private limitMs({ ms, roundTrips }: typeof FREE): number {
    return ms + roundTrips * this.context.fleet.plan.roundTripMs
  }

  private fail(text: string): void {
    this.context.fail(`${this.replica.id} (${this.cause}) ${text}`)
  }
}

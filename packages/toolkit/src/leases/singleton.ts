import { RESERVED } from '../common/checks.ts'
import { detailOf } from '../common/errors.ts'
import { sleep, within } from '../common/timing.ts'
import type { ClusterNode } from '../node/node.ts'
import type { Process } from '../node/view.ts'
import { Backend } from './backend.ts'
import type { Holding } from './holding.ts'
import type { Lease, LeaseRequest } from './lease-store.ts'
import { Leases } from './leases.ts'
import { STORE } from './peers/protocol.ts'

/** Does the work until the lease's signal aborts. */
export type Run = (lease: Lease) => unknown

/** The prefix of the entries of the member state that say what a process does about a singleton. */
export const SINGLETON = 'singleton:'

/** These values are part of the wire. `ends` means that the run was aborted, but still goes on. */
type Role = 'waits' | 'runs' | 'ends'

/** How long the next run waits for one that was aborted and does not end. */
const OVERSTAY_MS = 10_000
/** How long the preferred process has to take a free singleton before the others try. */
const HEAD_START_MS = 1_500
const FIRST_PAUSE_MS = 1_000
const LONGEST_PAUSE_MS = 30_000

/**
 * This process's part in one singleton. The lease decides who runs it. The roles that processes
 * announce only spare the store a stream of refused requests, and pick the youngest process as the
 * successor, so that a rolling deploy moves the singleton once.
 */
export class Singleton {
  readonly name: string
  request: LeaseRequest
  role: Role = 'waits'
  starts = 0
  isStopped = false
  private readonly node: ClusterNode
  private readonly work: Run
  private holding: Holding | undefined
  private vacantSince: number | undefined

  constructor(node: ClusterNode, name: string, work: Run) {
    this.node = node
    this.name = name
    this.work = work
    this.request = this.newRequest()
  }

  /** The process that says it runs the singleton, if we can still hear from it. */
  get holder(): Process | undefined {
    return this.node.view.active.find((each) => this.roleOf(each) === 'runs' && this.isHeard(each))
  }

  /** Announces the role, and aborts a run that may not go on. */
  update(): void {
    const { node } = this
    if (this.role === 'runs' && !this.mayRun()) this.holding?.abort()
    const isOut = node.phase === 'joining' || (this.isStopped && this.role === 'waits')
    node.state.set(SINGLETON + this.name, isOut ? undefined : this.role)
  }

  /** Whether to ask the store for the lease now. */
  isDue(): boolean {
    const { node } = this
    if (this.role !== 'waits' || this.holder !== undefined || !this.mayRun()) {
      this.vacantSince = undefined
      return false
    }
    this.vacantSince ??= node.clock.now()
    const vacantMs = node.clock.now() - this.vacantSince
    const others = node.view.joined.filter(
      (each) => this.roleOf(each) !== undefined && this.isHeard(each),
    )
    if (vacantMs < OVERSTAY_MS && others.some((each) => this.roleOf(each) !== 'waits')) return false
    const preferred = others.findLast(({ isStuck, isLeaving }) => !isStuck && !isLeaving)
    return (
      preferred?.name === node.self.name || vacantMs >= node.use(Backend).leaseMs + HEAD_START_MS
    )
  }

  /** Runs the work under the lease. Resolves when the work has ended and the lease is released. */
  async run(holding: Holding): Promise<void> {
    const { node } = this
    const release = (): Promise<void> => node.use(Leases).release(holding)
    this.request = this.newRequest()
    if (!this.mayRun()) return await release()
    this.holding = holding
    const lease = holding.toLease(this.name, () => {
      if (node.lag.isStuck) holding.abort()
    })
    const aborted = new Promise((resolve) => lease.signal.addEventListener('abort', resolve))
    this.setRole('runs')
    // The work may block this thread, and version 0.1 goes by the role alone.
    node.state.flush()
    const working = this.keepRunning(lease, aborted)
    await aborted
    this.setRole('ends')
    const { lost } = holding
    if (lost !== undefined)
      node.logger.warn(`The singleton "${this.name}" is aborted. ${lost.message}`)
    await within(node.clock, OVERSTAY_MS, working)
    const releasing = release()
    await working
    // A stopped singleton may be registered again as soon as its work has ended.
    this.setRole('waits')
    await releasing
  }

  private async keepRunning(lease: Lease, aborted: Promise<unknown>): Promise<void> {
    const { clock, logger } = this.node
    let pauseMs = FIRST_PAUSE_MS
    while (!lease.signal.aborted) {
      const startedAt = clock.now()
      try {
        this.starts++
        await this.work(lease)
        return
      } catch (error) {
        if (lease.signal.aborted) return
        if (clock.now() - startedAt > LONGEST_PAUSE_MS) pauseMs = FIRST_PAUSE_MS
        logger.warn(
          `The singleton "${this.name}" failed, and starts again in ${pauseMs} ms: ${detailOf(error)}`,
        )
        await Promise.race([sleep(clock, pauseMs), aborted])
        pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)
      }
    }
  }

  private mayRun(): boolean {
    const { phase, view, lag } = this.node
    if (this.isStopped || phase !== 'ready' || !view.hasMinimum || lag.isStuck) return false
    return !view.active.some((each) => this.roleOf(each) === 'runs' && this.isLegacy(each))
  }

  /** A silent holder loses its lease. Version 0.1 has none, so what it last said still counts. */
  private isHeard(process: Process): boolean {
    return this.isLegacy(process) || (!process.isStuck && this.node.canReach(process.name))
  }

  private isLegacy({ name }: Process): boolean {
    return this.node.state.get(name, STORE) === undefined
  }

  private roleOf({ name }: Process): unknown {
    return this.node.state.get(name, SINGLETON + this.name)
  }

  private setRole(role: Role): void {
    this.role = role
    this.update()
  }

  private newRequest(): LeaseRequest {
    return { name: RESERVED + SINGLETON + this.name, holder: this.node.use(Backend).newHolder() }
  }
}

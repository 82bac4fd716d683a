import { backoff, detached } from '@hearsay/memberlist/internal'
import { RESERVED } from '../../common/checks.ts'
import { sleep, within } from '../../common/timing.ts'
import type { Process } from '../../node/members/view.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { Backend } from '../holder/backend.ts'
import type { Holding } from '../holder/holding.ts'
import type { Leases } from '../holder/leases.ts'
import type { Lease } from '../store/lease-store.ts'
import { FailedStarts } from './failed-starts.ts'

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
const LONGEST_PAUSE_MS = 30_000
const restartMs = backoff(1_000, LONGEST_PAUSE_MS)

/**
 * This process's part in one singleton. The lease decides who runs it. The roles that processes
 * announce only spare the store a stream of refused requests, and pick the successor: the youngest
 * process, so that a rolling deploy moves the singleton once, but the oldest after a crash, because
 * the youngest may be the crashed one again.
 */
export class Singleton {
  readonly name: string
  /** The singleton's name at the store. */
  readonly leaseName: string
  role: Role = 'waits'
  starts = 0
  readonly failedStarts: FailedStarts
  /** It is undefined once the singleton is stopped. */
  private work: Run | undefined
  private readonly node: ClusterNode
  private readonly backend: Backend
  private readonly leases: Leases
  private holding: Holding | undefined
  private released: Promise<void> = Promise.resolve()
  private vacantSince: number | undefined
  /** It is undefined until this process has seen a holder. */
  private followsCrash: boolean | undefined
  /** This process is the successor of a holder that has gone, but whose lease is not free yet. */
  private awaitsRelease = false

  constructor(node: ClusterNode, backend: Backend, leases: Leases, name: string) {
    this.node = node
    this.name = name
    this.failedStarts = new FailedStarts(node.clock)
    this.backend = backend
    this.leases = leases
    this.leaseName = RESERVED + SINGLETON + name
  }

  /** The process that says it runs the singleton, if we can still hear from it. */
  get holder(): Process | undefined {
    return this.node.view.active.find((each) => this.roleOf(each) === 'runs' && this.isHeard(each))
  }

  get hasEnded(): boolean {
    return this.work === undefined && this.role === 'waits'
  }

  /** Replaces or removes the work. Resolves when the earlier work has given up the lease. */
  setWork(work: Run | undefined): Promise<void> {
    this.work = work
    this.holding?.abort()
    this.update()
    return this.released
  }

  /** Announces the role, and aborts a run that may not go on. */
  update(): void {
    const { node } = this
    const conflict = this.role === 'runs' ? this.conflict : undefined
    if (conflict !== undefined) this.holding?.lose(conflict)
    // The others would wait for a preferred successor that cannot ask for the lease.
    const isUnable = node.phase === 'joining' || this.backend.isCutOff
    const isOut = this.hasEnded || (isUnable && this.role === 'waits')
    node.state.set(SINGLETON + this.name, isOut ? undefined : this.role)
  }

  /** @param hasFailed the process whose role this is has gone without a goodbye */
  noteRole(role: unknown, former: unknown, hasFailed: boolean): void {
    if (role === 'ends' || role === 'runs' || former === 'runs') this.followsCrash = hasFailed
  }

  /** The lease is held, although nobody says so. A newcomer learns of a crash only in this way. */
  noteRefusal(): void {
    // A newcomer would take an exit for a crash and wait for us, while we wait for it as the youngest.
    this.awaitsRelease = this.followsCrash === false
    if (!this.node.view.joined.some((each) => this.roleOf(each) === 'ends'))
      this.followsCrash ??= true
  }

  /** Whether to ask the store for the lease now. */
  isDue(): boolean {
    const { node } = this
    if (this.role !== 'waits' || this.holder !== undefined || !this.mayStart()) {
      this.vacantSince = undefined
      this.awaitsRelease = false
      return false
    }
    this.vacantSince ??= node.clock.now()
    const vacantMs = node.clock.now() - this.vacantSince
    const all = node.view.joined.filter((each) => this.roleOf(each) !== undefined)
    const heard = all.filter((each) => this.isHeard(each))
    if (vacantMs < OVERSTAY_MS && heard.some((each) => this.roleOf(each) !== 'waits')) return false
    if (this.awaitsRelease) return true
    const fit = heard.flatMap(({ name, isStuck }) => (isStuck ? [] : name))
    const hasSilentHolder = all.some((each) => this.roleOf(each) === 'runs')
    const order = node.view.successors(
      this.followsCrash === true || hasSilentHolder ? 'oldest' : 'youngest',
    )
    const preferred = order.find((name) => fit.includes(name)) ?? node.self.name
    return preferred === node.self.name || vacantMs >= this.backend.leaseMs + HEAD_START_MS
  }

  /** Runs the work under the lease. Resolves when the work has ended and the lease is released. */
  async run(holding: Holding): Promise<void> {
    const { node, work } = this
    if (work === undefined || !this.mayStart()) return await this.leases.release(holding)
    this.holding = holding
    holding.onLost = ({ message }) =>
      node.logger.warn(`The singleton "${this.name}" is aborted. ${message}`)
    const lease = holding.toLease(this.name)
    const aborted = new Promise((resolve) => lease.signal.addEventListener('abort', resolve))
    const working = Promise.resolve().then(() => this.keepRunning(work, lease, aborted))
    this.released = this.releaseAfter(holding, aborted, working)
    this.setRole('runs')
    // The work may block this thread, and version 0.1 goes by the role alone.
    node.state.flush()
    await aborted
    await working
    await this.released
    this.holding = undefined
    this.setRole('waits')
  }

  private async releaseAfter(
    holding: Holding,
    aborted: Promise<unknown>,
    working: Promise<void>,
  ): Promise<void> {
    const { node } = this
    await aborted
    this.setRole('ends')
    const waitMs = Math.max(node.drainTimeoutMs, OVERSTAY_MS)
    const hasEnded = await within(
      node.clock,
      waitMs,
      working.then(() => true),
    )
    if (hasEnded !== true) holding.lose(`its work did not end within ${waitMs} ms of being stopped`)
    await this.leases.release(holding)
  }

  private async keepRunning(work: Run, lease: Lease, aborted: Promise<unknown>): Promise<void> {
    const { node, name } = this
    const { clock } = node
    let restarts = 0
    while (!lease.signal.aborted) {
      const startedAt = clock.now()
      this.failedStarts.started()
      try {
        await node.slices.call(() => this.start(work, lease))
        break
      } catch (error) {
        if (lease.signal.aborted) break
        this.failedStarts.threw()
        if (clock.now() - startedAt > LONGEST_PAUSE_MS) restarts = 0
        const pauseMs = restartMs(restarts++)
        const consequence = `, and starts again in ${pauseMs} ms`
        node.failed(`The singleton "${name}"`, error, { kind: 'singleton', name }, consequence)
        await Promise.race([sleep(clock, pauseMs), aborted])
      }
    }
    this.failedStarts.reset()
  }

  /** The lease may have ended while thousands of others were started. */
  private start(work: Run, lease: Lease): unknown {
    if (lease.signal.aborted) return undefined
    this.starts++
    return detached(() => work(lease))
  }

  private mayStart(): boolean {
    const isAble = this.node.phase !== 'leaving' && this.backend.obstacle === undefined
    return this.work !== undefined && isAble && this.conflict === undefined
  }

  /** What ends a run although its lease lasts. A process that is merely stuck still counts. */
  private get conflict(): string | undefined {
    const { view, minimum, phase } = this.node
    if (view.joined.length + view.provisional.size + (phase === 'joining' ? 1 : 0) < minimum) {
      return 'fewer processes are present than `minimum` asks for'
    }
    const rival = view.active.find((each) => this.roleOf(each) === 'runs' && this.isLegacy(each))
    return rival && `${rival.name} runs it, with version 0.1`
  }

  /** A silent holder loses its lease. Version 0.1 has none, so what it last said still counts. */
  private isHeard(process: Process): boolean {
    return this.isLegacy(process) || (!process.isStuck && this.node.canReach(process.name))
  }

  private isLegacy({ name }: Process): boolean {
    return !this.node.capabilities.has(name, 'leases')
  }

  private roleOf({ name }: Process): unknown {
    return this.node.state.get(name, SINGLETON + this.name)
  }

  private setRole(role: Role): void {
    this.role = role
    this.update()
  }
}

import { HearsayError, messageOf } from '../../common/errors.ts'
import { every } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { SharedWrites } from '../../node/shared-writes.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import { renewalTimeoutMs } from '../store/attempt.ts'
import type { HolderClock } from '../store/holder-clock.ts'
import { type HeldLease, MAX_NAMES, type ReleasedLease, SAFE_SHARE } from '../store/lease-store.ts'
import type { Backend } from './backend.ts'
import type { Grants } from './grants.ts'
import { type Holder, Holding } from './holding.ts'

const TICK_MS = 250
/** The longest step of work that a holder may block for, with a lease of the default length. */
const STEP_MS = 2_500
/** A raised `leaseMs` allows steps of this part of its length. */
const STEP_SHARE = 0.4

/** The lease, undefined if another holder has it, or the reason why the store did not decide. */
export type Decision = Holding | undefined | string

/**
 * All leases are renewed in one call, which limits their number.
 * @throws HearsayError ERR_OVERLOAD if a process with this many locks or singletons gets no more
 */
export function checkRoom(count: number, what: string): void {
  if (count < MAX_NAMES) return
  throw new HearsayError(
    'ERR_OVERLOAD',
    `A process can have ${MAX_NAMES} ${what} at once. Nothing ran.`,
  )
}

function longestStepMs(leaseMs: number, configuredMs: number): number {
  return Math.max(STEP_MS, STEP_SHARE * Math.min(leaseMs, configuredMs))
}

/**
 * A busy holder sends a renewal after one step and reads the answer after the next, so two steps
 * have to fit between the time at which it is due and the deadline.
 */
function renewalIntervalMs(leaseMs: number, configuredMs: number): number {
  const slackMs = SAFE_SHARE * leaseMs - 2 * longestStepMs(leaseMs, configuredMs) - TICK_MS
  return slackMs > 0 ? Math.min(slackMs, leaseMs / 4) : leaseMs / 4
}

interface Parts {
  readonly backend: Backend
  readonly grants: Grants
  readonly clock: HolderClock
  readonly writes: SharedWrites
}

/** Acquires, renews and releases the leases of this process. One call renews all of them. */
export class Leases implements Feature, Holder {
  problem: string | undefined
  /** The number of calls of `acquire` that wait for the store. */
  acquiring = 0
  private readonly node: ClusterNode
  private readonly backend: Backend
  private readonly clock: HolderClock
  private readonly grants: Grants
  private readonly writes: SharedWrites
  private readonly holdings = new Set<Holding>()
  /** An old grant is about to be renewed before its work begins. */
  private hasOldGrant = false
  private cancelTicks: CancelTimer | undefined
  private cancelDeadline: CancelTimer | undefined
  /** Those on their way. An old grant can add one, and each must not start a successor of its own. */
  private renewals = 0
  private renewedAt = Number.NEGATIVE_INFINITY
  /** A renewal is due at once, and until one has succeeded. */
  private isUrgent = false
  private hasStopped = false

  constructor(node: ClusterNode, { backend, grants, clock, writes }: Parts) {
    this.node = node
    this.backend = backend
    this.clock = clock
    this.grants = grants
    this.writes = writes
    // New acceptors of an older release should hear from the holder before the old ones are gone, and
    // a newcomer without the coordinator waits until the peers have heard from it.
    node.view.changes.add(() => {
      if (!backend.involvesPeers) return
      this.isUrgent = this.holdings.size > 0
      this.check()
    })
  }

  now(): number {
    return this.clock.now()
  }

  /** The leases of this process. Some may have been lost. */
  get held(): Iterable<Holding> {
    return this.holdings
  }

  /** How long the thread may be busy, so that one more step of the holder still costs no lease. */
  get spareMs(): number {
    const now = this.now()
    let deadline = Number.POSITIVE_INFINITY
    for (const each of this.holdings) {
      if (each.deadline > now) deadline = Math.min(deadline, each.deadline)
    }
    return deadline - now - longestStepMs(this.backend.leaseMs, this.node.leaseMs) - TICK_MS
  }

  /** The thread has been busy, so a renewal that is on its way counts from too early. */
  renewIfDue(): void {
    if (this.holdings.size > 0) this.check(true)
  }

  /** Makes one attempt, and never rejects. Each holding has to be released. */
  async acquire(names: readonly string[]): Promise<Decision[]> {
    const { backend } = this
    const { obstacle } = backend
    if (obstacle !== undefined) return names.map(() => obstacle)
    let granted: HeldLease[] = []
    try {
      this.acquiring++
      const { leases, sentAt } = await this.grants.acquire(names).finally(() => this.acquiring--)
      granted = leases.filter((lease) => lease !== undefined)
      if (granted.length > 0) this.checkInTime(sentAt)
      const holdings = leases.map((lease) => lease && this.hold(lease, sentAt))
      if (!this.isBehind) return holdings
      return await Promise.all(holdings.map(async (each) => each && (await this.catchUp(each))))
    } catch (error) {
      await Promise.all(granted.map((lease) => backend.release(lease)))
      return names.map(() => messageOf(error))
    }
  }

  /** Whether this process may lack the last holder's writes to maps, so that work has to `catchUp`. */
  get isBehind(): boolean {
    return this.writes.isBehind
  }

  /** Resolves when the work may begin, or with the reason if the lease was lost meanwhile. */
  async catchUp(holding: Holding): Promise<Holding | string> {
    await this.writes.catchUp()
    const { lost } = holding
    if (lost !== undefined) await this.release(holding)
    return lost?.message ?? holding
  }

  /** @throws Error if too little of the lease is left after a pause */
  checkInTime(since: number): void {
    if (!this.hasStopped && this.now() - since <= this.backend.leaseMs * 0.6) return
    throw new Error('The lease was granted too late.')
  }

  /** Renews a granted lease from now on, until it is released. */
  hold(held: HeldLease, since: number): Holding {
    const holding = new Holding(this, held, this.writes.mark)
    holding.extend(since, this.backend.leaseMs)
    this.holdings.add(holding)
    this.cancelTicks ??= every(this.node.clock, TICK_MS, () => this.check())
    // A process that works in long steps gets an old grant, and its next timer is a step away.
    // The renewal covers all leases, or it could take the connection that theirs needs.
    if (this.now() - since > this.backend.leaseMs / 4 && !this.hasOldGrant) {
      this.hasOldGrant = true
      void Promise.resolve().then(() => {
        this.hasOldGrant = false
        return this.renew([...this.holdings].filter(({ lost }) => lost === undefined))
      })
    }
    return holding
  }

  /**
   * Passes the holder's writes to maps on first, and renews the lease meanwhile. It never rejects:
   * a lease that cannot be released expires.
   */
  async release(holding: Holding): Promise<void> {
    const { backend, writes } = this
    if (writes.mark > holding.writeMark && holding.lost === undefined) {
      holding.onLost = undefined
      await writes.passOn(holding.writeMark)
    }
    holding.end()
    const { held, lost } = holding
    // It is not copied, because `Reservations` knows a lease by its identity.
    const released: ReleasedLease = Object.assign(held, lost && ({ isLost: true } as const))
    if (this.holdings.delete(holding)) await backend.release(released)
  }

  /** The others take a goodbye as the release of all leases, so the work is aborted first. */
  stop(): void {
    this.hasStopped = true
    for (const holding of this.holdings) holding.lose('this process has left the cluster')
    this.holdings.clear()
  }

  /** No work runs after this, so the leases need not run out. */
  exit(): undefined {
    const holdings = [...this.holdings]
    for (const holding of holdings) holding.onLost = undefined
    this.stop()
    this.backend.releaseAtExit(holdings.map(({ held }) => held))
  }

  /** Aborts the work whose lease has lapsed, and renews if that is due. */
  private check(wasBusy = false): void {
    this.cancelDeadline?.()
    if (this.holdings.size === 0) {
      this.cancelTicks?.()
      this.cancelTicks = undefined
      return
    }
    const now = this.now()
    const live = [...this.holdings].filter((holding) => holding.lostAt(now) === undefined)
    let since = Number.POSITIVE_INFINITY
    let deadline = Number.POSITIVE_INFINITY
    for (const holding of live) {
      since = Math.min(since, holding.since)
      deadline = Math.min(deadline, holding.deadline)
    }
    if (deadline < now + TICK_MS) {
      this.cancelDeadline = this.node.clock.after(deadline - now, () => this.check())
    }
    const isDue =
      this.isUrgent || now >= since + renewalIntervalMs(this.backend.leaseMs, this.node.leaseMs)
    // One that has waited through a block counts from before it, which may be too early to help.
    const isStale = this.backend.involvesPeers && now > this.renewedAt + this.backend.leaseMs / 3
    const mayRenew = this.renewals === 0 || isStale || wasBusy
    if (isDue && live.length > 0 && mayRenew) void this.renew(live)
  }

  private async renew(holdings: readonly Holding[]): Promise<void> {
    const { leaseMs } = this.backend
    const sentAt = this.now()
    const held = holdings.map((holding) => holding.held)
    const limitMs = renewalTimeoutMs(leaseMs)
    const { isUrgent } = this
    this.isUrgent = false
    this.renewals++
    this.renewedAt = sentAt
    const results = await this.backend
      .decide((store, signal) => store.renew(held, signal), limitMs)
      .catch(messageOf)
    this.renewals--
    this.problem = typeof results === 'string' ? results : undefined
    if (typeof results === 'string') {
      this.isUrgent ||= isUrgent
      return
    }
    const now = this.now()
    for (const [index, holding] of holdings.entries()) {
      if (!this.holdings.has(holding) || holding.lostAt(now) !== undefined) continue
      if (!results[index]) holding.lose('the store no longer lists this holder')
      else if (sentAt >= holding.since) holding.extend(sentAt, leaseMs)
    }
    this.check()
  }
}

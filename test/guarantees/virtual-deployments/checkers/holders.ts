import type { Lease } from '../../../../packages/toolkit/src/index.ts'
import { Leasing } from '../../../../packages/toolkit/src/leases/leasing.ts'
import type { Excuse } from '../excuse-names.ts'
import { areVoters, type Tenure } from '../excuses.ts'
import { isAlive, type Replica } from '../fleet.ts'
import type { Context } from './checker.ts'
import { Tokens } from './tokens.ts'
import { longestWaitMs } from './waits.ts'

/** A holder keeps its lease if no step blocks its event loop for a larger share of the lease. */
const LONGEST_STEP_SHARE = 0.4
/** Work takes this long to end after its process has begun to leave. */
const WIND_DOWN_MS = 700
/** `drainTimeoutMs` on the fastest clock. After that, a leaving process aborts its work. */
const DRAIN_MS = 24_600
/** A statement of an exiting holder may run for a second more. This is that on the fastest clock. */
const STATEMENT_MS = 985

interface Holder extends Tenure {
  readonly signal: AbortSignal
  readonly token: bigint
  /** It was asked to end because its process leaves, and still has the lease until it has. */
  isEnding: boolean
  /** The holders that it is known to be allowed beside. */
  readonly excused: Set<Holder>
}

/**
 * The processes that believe they hold one lease. It reports any two that do so at once, any that
 * loses the lease without a cause, an outdated token, and a lease that is wanted but stays free.
 */
export class Holders {
  private readonly context: Context
  private readonly name: string
  private readonly holders = new Set<Holder>()
  private readonly tokens: Tokens
  private heldAt = 0
  /** The last holder that exited, and when its lease would have run out. */
  private exiting: (Tenure & { readonly deadline: number }) | undefined

  constructor(context: Context, name: 'singleton' | 'lock') {
    this.context = context
    this.name = name
    this.tokens = new Tokens(context, name)
    // A holder that works in steps looks at its signal only between them.
    context.fleet.on('step', () => this.check())
    context.fleet.on('exiting', (replica) => this.noteExit(replica))
  }

  /** A stalled holder does not count, but its signal has to be aborted when it wakes. */
  get active(): Holder[] {
    const { now, troubles } = this.context.fleet
    return [...this.holders].filter(
      ({ replica, signal, isEnding }) =>
        isAlive(replica) &&
        replica.stall.until <= now &&
        (!signal.aborted || (isEnding && troubles.length === 0)),
    )
  }

  /** Holds the lease until the signal aborts or the time is over. Returns whether it was lost. */
  async hold(replica: Replica, { signal, token }: Lease, durationMs = Infinity): Promise<boolean> {
    const { fleet, excuses } = this.context
    const { clock } = replica.process.runtime
    const grantedAt = fleet.now
    const holder: Holder = {
      replica,
      grantedAt,
      signal,
      token,
      isEnding: false,
      excused: new Set(),
    }
    fleet.log(replica.id, `takes the ${this.name} with ${token}`)
    this.tokens.add(holder)
    for (const former of this.holders) this.checkAtWaking(former)
    const isBesideEnding = [...this.holders].some((each) => each.isEnding && isAlive(each.replica))
    if (isBesideEnding && fleet.troubles.length > 0) excuses.use('holderEndingInFault')
    this.checkAfterExit(holder)
    this.holders.add(holder)
    this.check()
    const isAborted = await new Promise<boolean>((resolve) => {
      signal.addEventListener('abort', () => resolve(true))
      clock.after(signal.aborted ? 0 : durationMs, () => resolve(signal.aborted))
    })
    holder.isEnding = isAborted && this.name === 'singleton' && replica.state === 'leaving'
    const isLost = isAborted && !holder.isEnding
    if (holder.isEnding) await new Promise<void>((resolve) => clock.after(WIND_DOWN_MS, resolve))
    this.holders.delete(holder)
    this.heldAt = fleet.now
    fleet.log(replica.id, `${isLost ? 'loses' : 'releases'} the ${this.name}`)
    if (isLost) this.checkLoss(replica)
    return isLost
  }

  check(): void {
    const { fleet, excuses, fail } = this.context
    const { active } = this
    for (const [index, one] of active.entries()) {
      const coordinator = fleet.coordinators[one.replica.store]
      if (!one.isEnding && coordinator?.isHeld(one.token) === false) {
        fail(`${one.replica.id} holds the ${this.name}, which the coordinator has freed`)
      }
      for (const other of active.slice(index + 1)) {
        if (areVoters(one.replica, other.replica)) continue
        const excuse = excuses.forHolders(one, other)
        if (excuse === undefined) {
          fail(`${one.replica.id} and ${other.replica.id} both hold the ${this.name}`)
        } else if (!one.excused.has(other)) excuses.use(excuse)
        one.excused.add(other)
      }
    }
  }

  /**
   * The replica has wanted the lease since that time.
   * @param findExcuse names the reason if a process has the lease, but cannot begin its work
   */
  checkVacancy(
    replica: Replica,
    since: number,
    findExcuse?: (vacantMs: number) => Excuse | undefined,
  ): void {
    const { fleet, excuses, fail } = this.context
    if ([...this.holders].some((each) => isAlive(each.replica))) this.heldAt = fleet.now
    const vacantMs = fleet.now - Math.max(since, this.heldAt, fleet.convergedAt)
    // A process that blocks while its grant is on the way has the lease without knowing it.
    const limitMs = longestWaitMs(fleet, replica) + fleet.extraLeaseMs
    if (vacantMs <= limitMs || fleet.convergedAt === 0) return
    if (excuses.use(findExcuse?.(vacantMs))) this.heldAt = fleet.now
    else fail(`${replica.id} has waited ${Math.round(vacantMs)} ms for a free ${this.name}`)
  }

  private noteExit(replica: Replica): void {
    const holder = this.active.find((each) => each.replica === replica)
    const { leases } = replica.process.node.use(Leasing)
    const holding = [...leases.held].find(({ held }) => held.token === holder?.token)
    if (holder === undefined || holding === undefined) return
    const leftMs = (holding.deadline - leases.now()) / replica.process.clockError.rate
    this.exiting = {
      replica,
      grantedAt: holder.grantedAt,
      deadline: this.context.fleet.now + leftMs,
    }
  }

  private checkAfterExit(next: Tenure): void {
    const { fleet, excuses, fail } = this.context
    if (this.exiting === undefined) return
    const { replica, deadline } = this.exiting
    if (fleet.now >= Math.min(deadline, replica.exitedAt + STATEMENT_MS)) return
    if (excuses.use(excuses.forHolders(this.exiting, next))) return
    fail(`${next.replica.id} takes the ${this.name} while the work of ${replica.id} may still run`)
  }

  private checkAtWaking({ replica }: Holder): void {
    const { fleet, excuses } = this.context
    const stalledMs = replica.stall.until - fleet.now
    if (stalledMs < 0 || !isAlive(replica)) return
    excuses.use('holderPaused')
    fleet.world.after(stalledMs + 0.01, () => this.check())
  }

  /** The excuse for a lost lease that needs no fault. */
  private excuseForLoss(replica: Replica): Excuse | undefined {
    const { plan, episode, running, now } = this.context.fleet
    const mayLackMinimum = episode.change !== undefined || running.length <= plan.minimum
    if (plan.minimum > 1 && mayLackMinimum) return 'leaseLostBelowMinimum'
    return now >= replica.leavingSince + DRAIN_MS ? 'leaseLostAfterDrain' : undefined
  }

  private checkLoss(replica: Replica): void {
    const { fleet, excuses, fail } = this.context
    const { troubles, onlyBlocked } = fleet
    if (excuses.use(this.excuseForLoss(replica))) return
    const lost = `${replica.id} lost the ${this.name}`
    const [{ kind, stepMs = Infinity } = { kind: 'none' }] = troubles
    if (kind === 'none') fail(`${lost} without any fault`)
    else if (replica.store === 'vote') excuses.use('leaseLostInFault')
    else if (onlyBlocked !== undefined && onlyBlocked !== replica) {
      fail(`${lost} because ${onlyBlocked.id} is blocked`)
    } else if (troubles.length === 1 && kind === 'steps') {
      if (stepMs > LONGEST_STEP_SHARE * replica.leaseMs) excuses.use('leaseLostInFault')
      else fail(`${lost} in steps of ${stepMs} ms`)
    } else excuses.use('leaseLostInFault')
  }
}

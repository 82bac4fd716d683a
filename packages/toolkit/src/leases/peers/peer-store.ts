import { type HealthReason, listNames } from '../../node/health.ts'
import type { Joining } from '../../node/lifecycle/joining.ts'
import type { ClusterNode } from '../../node/node.ts'
import type {
  ClaimRequest,
  Grant,
  HeldLease,
  LeaseRequest,
  LeaseStore,
} from '../store/lease-store.ts'
import type { Driver } from './driver.ts'
import { ClaimsFullError, NoQuorumError, noQuorum } from './errors.ts'
import type { ClaimOutcome } from './machine/claim-client.ts'
import type { ClaimLog } from './machine/claim-log.ts'
import { halfOf } from './machine/epochs.ts'
import type { LeaseOutcome, QuestionOptions, Ticket } from './machine/lease-client.ts'
import type { Machine } from './machine/machine.ts'
import type { OlderAcceptors } from './older-processes.ts'
import { isProcessId, nameOf } from './protocol.ts'

export { ClaimsFullError, UnconfirmedClaimError } from './errors.ts'

/** A lease that is this old has waited for a blocked event loop, and may not last another turn. */
const LATE_MS = 750

/** A request for a lease that has no time limit. */
export interface Asking {
  /** The lease counts from `since`, on the holder's clock. */
  readonly granted: Promise<(Grant & { readonly since: number }) | undefined>
  readonly cancel: () => void
}

/** Says why what the peers have decided may not be used, because others use a coordinator. */
export interface Gate {
  readonly obstacle: string | undefined
  readonly obstacleToClaims: string | undefined
}

interface Granted {
  readonly holder: string
  readonly ticket: Ticket
  /** No work runs under it. See `keepForNextRequest`. */
  isKept?: true
}

/** The default store: the oldest processes decide. It turns calls into inputs of the state machine. */
export class PeerStore implements LeaseStore {
  /** Set in a process without a coordinator. A request can outlast the check before it. */
  gate: Gate | undefined
  private readonly node: ClusterNode
  private readonly joining: Joining
  private readonly driver: Driver
  private readonly older: OlderAcceptors
  /** The leases that were granted, by name. Their holder releases each one, even a lost one. */
  private readonly granted = new Map<string, Granted>()

  constructor(node: ClusterNode, joining: Joining, driver: Driver, older: OlderAcceptors) {
    this.node = node
    this.joining = joining
    this.driver = driver
    this.older = older
  }

  get leaseMs(): number {
    return Math.min(this.driver.leaseMs, this.older.leaseMs)
  }

  /** The claims that this process knows. */
  get claims(): Pick<ClaimLog, 'after' | 'size'> {
    return this.driver.machine.log
  }

  /** Whether this acceptor knows a live lease of a process that gossip does not list. */
  get hasOrphanedLease(): boolean {
    const { driver } = this
    // The leases of version 0.2 name no process, so they would always seem orphaned.
    return driver.machine.owners.some((id) => isProcessId(id) && driver.statusOf(id) === 'absent')
  }

  /** Says why no decision is possible, even while nobody asks for one. */
  get obstacle(): HealthReason | undefined {
    const { node, driver } = this
    const epoch = driver.machine.epochs.current
    const answers = (id: string): boolean =>
      driver.statusOf(id) !== 'absent' && !node.isLost(nameOf(id))
    if (epoch === undefined || epoch.acceptors.filter(answers).length >= halfOf(epoch))
      return undefined
    return { code: 'no-quorum', message: this.noQuorum().message }
  }

  /** Members without a link may be a cluster of their own, and then only the larger one decides. */
  get isOutnumbered(): boolean {
    const { unknown, joined } = this.node.view
    return unknown.length > 0 && unknown.length >= joined.length
  }

  async claim(request: ClaimRequest, signal: AbortSignal): Promise<boolean> {
    this.checkCompany()
    failAt(this.gate?.obstacleToClaims)
    const decide = async (): Promise<boolean> => {
      // A winner keeps its own claim.
      const outcome = this.driver.hasRoom('copy')
        ? await this.until<ClaimOutcome>(signal, (machine, done) =>
            machine.claims.claim(request, done),
          )
        : 'full'
      if (outcome === 'won') failAt(this.gate?.obstacleToClaims)
      if (outcome !== 'full') return outcome === 'won'
      throw new ClaimsFullError(
        'The acceptors remember as many claims as they can; give them a shorter `ttlMs`.',
      )
    }
    return await (this.older.arePresent ? this.older.claim(request, decide, signal) : decide())
  }

  /** @param isRunning the work has begun, so it queues for a name that cannot be granted now */
  async acquire(
    requests: readonly LeaseRequest[],
    signal: AbortSignal,
    isRunning = false,
  ): Promise<(Grant | undefined)[]> {
    // A listener for each of thousands of requests would be slow.
    const askings: Asking[] = []
    const abort = (): void => {
      for (const each of askings) each.cancel()
    }
    signal.addEventListener('abort', abort)
    try {
      for (const request of requests) {
        const { name, holder } = request
        const known = this.granted.get(name)
        if (known?.isKept) this.granted.set(name, { holder, ticket: known.ticket })
        askings.push(this.ask(request, { waits: isRunning, isRunning }))
      }
      // The application may block before the turn ends.
      if (isRunning && askings.length > 0) this.driver.flush()
      const grants = await Promise.all(askings.map(({ granted }) => granted))
      if (!signal.aborted) return grants.map((grant) => grant && { token: grant.token })
      throw this.noQuorum()
    } catch (error) {
      abort()
      throw error
    } finally {
      signal.removeEventListener('abort', abort)
    }
  }

  async renew(leases: readonly HeldLease[], signal: AbortSignal): Promise<boolean[]> {
    const since = this.driver.holderNow()
    const tickets = leases.flatMap((lease) => this.ticketOf(lease, since) ?? [])
    if (tickets.length > 0) {
      const renewing = this.until<undefined>(signal, (machine, done) =>
        machine.leases.renew(tickets, () => done(undefined)),
      )
      // The application may block before the turn ends.
      this.driver.flush()
      if (tickets.some(({ stamp }) => since - stamp > LATE_MS)) this.node.writeNow(this.acceptors)
      await (this.older.arePresent ? Promise.all([renewing, this.older.renew(tickets)]) : renewing)
    }
    const now = this.driver.holderNow()
    return leases.map((lease) => this.ticketOf(lease, now) !== undefined)
  }

  /** The peers are no longer asked, so a recovery that is still due would come too late to warn. */
  warnOfLostClaims(): void {
    const lost = this.driver.machine.missingAcceptors
    if (lost.length > 0) this.driver.recovered(lost)
  }

  /** Whether the lease lasts here for at least as long as its holder relies on it. */
  covers(lease: LeaseRequest, deadline: number): boolean {
    return this.ticketOf(lease, deadline - 1) !== undefined
  }

  /** Whether the lease was granted, and is neither over nor released. */
  holds(lease: LeaseRequest): boolean {
    return this.ticketOf(lease, this.driver.holderNow()) !== undefined
  }

  release({ name, holder }: LeaseRequest): Promise<void> {
    const known = this.granted.get(name)
    if (known?.holder === holder) this.giveUp(known.ticket)
    return Promise.resolve()
  }

  /** The next `acquire` of the name adopts this grant, and has the acceptors confirm it afresh. */
  keepForNextRequest({ name, holder }: LeaseRequest): void {
    const known = this.granted.get(name)
    if (known?.holder === holder) known.isKept = true
  }

  ask(request: LeaseRequest, options: Omit<QuestionOptions, 'floor' | 'done'>): Asking {
    const { driver, node, older } = this
    const known = this.ticketOf(request, driver.holderNow())
    if (known === undefined) this.checkCompany()
    const ticket = known ?? driver.machine.leases.newTicket(request.name)
    let isCancelled = false
    let settle: (outcome: LeaseOutcome) => void
    const ask = (floor: number, waits: boolean): Promise<LeaseOutcome> =>
      new Promise((resolve) => {
        settle = resolve
        // Work that begins at the end of a turn leaves room for a renewal before its second step.
        // A grant that has waited for one step already would not outlast another.
        const done = (outcome: LeaseOutcome): void => {
          if (outcome === 'granted' && driver.holderNow() - ticket.stamp > ticket.leaseMs / 4) {
            resolve(outcome)
          } else node.clock.defer(() => resolve(outcome))
        }
        if (isCancelled) resolve('refused')
        else driver.call(({ leases }) => leases.ask(ticket, { ...options, waits, floor, done }))
      })
    const decide = async (): Asking['granted'] => {
      const outcome = await ask(ticket.token, options.waits)
      if (outcome === 'full') throw new Error('The acceptors hold as many leases as they can.')
      if (outcome === 'late') throw new Error('This process was too busy to use the lease in time.')
      if (outcome === 'refused' || isCancelled) return undefined
      // A process that was cut off may have asked before it heard of the coordinator.
      const isBack = known === undefined && this.gate?.obstacleToClaims !== undefined
      const obstacle = isBack ? this.gate?.obstacle : undefined
      if (obstacle !== undefined) this.giveUp(ticket)
      failAt(obstacle)
      this.granted.set(request.name, { holder: request.holder, ticket })
      if (older.arePresent) {
        const raise = async (floor: number): Promise<boolean> =>
          (await ask(floor, false)) === 'granted'
        let isReserved = false
        try {
          isReserved = await older.acquire(ticket, raise)
        } finally {
          if (!isReserved && known === undefined) this.giveUp(ticket)
        }
        if (!isReserved) return undefined
      }
      return isCancelled ? undefined : { token: BigInt(ticket.token), since: ticket.stamp }
    }
    const cancel = (): void => {
      isCancelled = true
      if (known === undefined) this.giveUp(ticket)
      settle('refused')
    }
    return { granted: decide(), cancel }
  }

  private giveUp(ticket: Ticket): void {
    if (this.granted.get(ticket.name)?.ticket === ticket) this.granted.delete(ticket.name)
    if (this.older.arePresent) this.older.release(ticket)
    this.driver.call(({ leases }) => leases.release(ticket))
    // Others may wait for it, and the application may block again before the turn ends.
    if (this.driver.machine.isWaking) this.driver.flush()
  }

  private ticketOf({ name, holder }: LeaseRequest, now: number): Ticket | undefined {
    const known = this.granted.get(name)
    if (known?.holder !== holder) return undefined
    return known.ticket.isValid(now) ? known.ticket : undefined
  }

  /** Starts a call of the machine, which returns how to give it up. */
  private until<Outcome>(
    signal: AbortSignal,
    start: (machine: Machine, done: (outcome: Outcome) => void) => () => void,
  ): Promise<Outcome> {
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        giveUp()
        reject(this.noQuorum())
      }
      const giveUp = this.driver.call((machine) =>
        start(machine, (outcome) => {
          signal.removeEventListener('abort', abort)
          resolve(outcome)
        }),
      )
      if (signal.aborted) abort()
      else signal.addEventListener('abort', abort)
    })
  }

  /** @throws Error if this process knows that there are others, with which it cannot agree */
  private checkCompany(): void {
    if (this.isOutnumbered) {
      const names = listNames(this.node.view.unknown)
      throw new NoQuorumError(
        `Gossip lists ${names}, but no link gets through; check the link port.`,
      )
    }
    if (this.joining.isShutOut) {
      throw new NoQuorumError(
        'Other processes run, but gossip with them fails; check HEARSAY_ADVERTISE.',
      )
    }
  }

  private noQuorum(): Error {
    return noQuorum(this.acceptors)
  }

  private get acceptors(): string[] {
    return this.driver.machine.epochs.current?.acceptors.map(nameOf) ?? []
  }
}

function failAt(obstacle: string | undefined): void {
  if (obstacle !== undefined) throw new Error(obstacle)
}

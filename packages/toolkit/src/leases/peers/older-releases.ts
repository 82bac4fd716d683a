// All that exists only for processes of versions 0.1 and 0.2. They know no epochs: each caller asks
// the oldest processes in its own view, and needs a majority of them.
//
// If that majority has a newer process in it, that one votes only for what the present epoch has
// granted. To cover majorities without one, newer callers also reserve each name at the older
// processes. Claims are copied both ways, so that they outlast a deploy or a rollback.
import {
  either,
  fields,
  flag,
  integer,
  list,
  number,
  optional,
  text,
  tuple,
} from '../../common/shapes.ts'
import { every, sleep, within } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { ClaimRequest } from '../lease-store.ts'
import { TICKET } from '../lock-queue.ts'
import { Driver } from './driver.ts'
import { ClaimsFullError, noQuorum, UnconfirmedClaimError } from './errors.ts'
import type { ClaimOutcome } from './machine/claim-client.ts'
import { TRAVEL_MS } from './machine/claim-log.ts'
import { type LeaseOutcome, Ticket } from './machine/lease-client.ts'
import { instanceOf, isProcessId } from './protocol.ts'

export const VOTE = 'hearsay:claim'
export const PULL = 'hearsay:claim-pull'

/** How long an older acceptor keeps a reservation for a claim, and version 0.1 any reservation. */
const RESERVATION_MS = 3_000
const LEASE_MS = 6_000
/** A term below the default is renewed less often, and here each lease takes its own requests. */
const TERM_MS = 5_600
const TIMEOUT = { timeoutMs: 1_500 }
const ANSWER_MS = 1_200
const TICK_MS = 500
const PAUSE_MS = 20

/** With a token it asks for a lease, and without one for the moment before a claim. */
interface Reserve {
  readonly key: string
  readonly id: string
  readonly agoMs: number
  /** Version 0.1 sends none of these. */
  readonly view?: string
  readonly instance?: string
  readonly token?: number
}
type Claim = readonly [key: string, leftMs: number, holder?: string | undefined]
type Reservation = readonly [key: string, leftMs: number, id: string, instance: string]
type VoteRequest =
  | { readonly lend: Reserve }
  | { readonly back: { readonly key: string; readonly id: string } }
  | { readonly taken: readonly Claim[]; readonly told?: readonly string[] }
interface Vote {
  readonly type: 'lent' | 'lent-to' | 'taken' | 'full'
  /** The highest token that the acceptor had seen before. */
  readonly token?: number
  readonly abstains?: boolean
  readonly id?: string
  readonly leftMs?: number
}
interface Pull {
  readonly cursor: number
  readonly instance: string
  readonly wantsReservations: boolean
  readonly copies: readonly Reservation[]
}
interface Page extends Pick<Pull, 'cursor' | 'instance'> {
  readonly claims: readonly Claim[]
  readonly isLast: boolean
  readonly token: number
}

const claims = list<Claim>(tuple(text, number, optional(text)))
const isReserve = fields<Reserve>({
  key: text,
  id: text,
  agoMs: number,
  view: optional(text),
  instance: optional(text),
  token: optional(integer),
})
const isLend = fields({ lend: isReserve })
const isBack = fields({ back: fields({ key: text, id: text }) })
const isVoteRequest = either(isLend, isBack, fields({ taken: claims }))
const isPull = fields<Pull>({
  cursor: number,
  instance: text,
  wantsReservations: flag,
  copies: list(tuple(text, number, text, text)),
})
const isPage = fields<Page>({
  cursor: number,
  instance: text,
  token: integer,
  claims,
  isLast: flag,
})

/** How far claims have been copied between this process and an older one. */
class Transfer {
  cursor = 0
  instance = ''
  delivered = 0
  hasFetchedAll = false
  isRunning = false
}

export class OlderReleases implements Feature {
  /** When a page last came or went that had more behind it. */
  progressAt = Number.NEGATIVE_INFINITY
  private readonly node: ClusterNode
  private readonly driver: Driver
  private readonly transfers = new Map<string, Transfer>()
  /** The leases that this process has asked for on behalf of older ones, by name. */
  private readonly proxied = new Map<string, { readonly ticket: Ticket; readonly at: number }>()
  private cancel: CancelTimer | undefined

  constructor(node: ClusterNode) {
    this.node = node
    this.driver = node.use(Driver)
  }

  start(): void {
    const { node } = this
    node.requests.handle(VOTE, isVoteRequest, (request): unknown => {
      if (isLend(request)) return this.lend(request.lend)
      return isBack(request)
        ? this.back(request.back.key, request.back.id)
        : this.take(request.taken)
    })
    node.requests.handle(PULL, isPull, (request, { from }) => this.serve(from, request))
    node.departures.add((name, instanceId, how) => {
      this.transfers.delete(name)
      for (const [key, { ticket }] of this.proxied) {
        const hasLeft = how === 'left' && instanceId && ticket.owner.startsWith(instanceId)
        if (hasLeft) this.back(key, ticket.owner)
      }
    })
    node.view.changes.add(() => this.replicate())
    this.cancel = every(node.clock, TICK_MS, () => this.replicate())
  }

  stop(): void {
    this.cancel?.()
  }

  get arePresent(): boolean {
    return this.names.length > 0
  }

  /** Whether an older process waits for this lock. It polls, and joins no queue at the leader. */
  waitsFor(lock: string): boolean {
    return this.names.some((name) => this.node.state.get(name, TICKET + lock) !== undefined)
  }

  get leaseMs(): number {
    if (!this.arePresent) return Number.POSITIVE_INFINITY
    return this.names.some((name) => this.isFirstRelease(name)) ? RESERVATION_MS : TERM_MS
  }

  isSynced(): boolean {
    const isDone = (name: string): boolean =>
      this.transferOf(name).hasFetchedAll || this.isFirstRelease(name) || this.node.isLost(name)
    return this.acceptors.filter((name) => this.names.includes(name)).every(isDone)
  }

  get successors(): string[] {
    return this.names.filter((name) => this.node.view.standingOf(name)?.isLeaving === false)
  }

  get hasCopy(): boolean {
    const { end } = this.driver.machine.log
    return this.successors.some((name) => this.transferOf(name).delivered >= end)
  }

  /** Reserves the key at the older processes, lets the present epoch decide, and commits it there. */
  async claim(
    request: ClaimRequest,
    decide: () => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { clock, random } = this.node
    const { name: key, holder: id } = request
    const beganAt = clock.now()
    let isWon = false
    try {
      for (;;) {
        const votes = await this.reserve(
          { key, id, agoMs: request.ageMs + clock.now() - beganAt },
          true,
        )
        const types = [...votes.values()].map((vote) => vote?.type)
        if (types.includes('taken')) return false
        if (types.includes('full')) throw new ClaimsFullError('An older process is full of claims.')
        if (!types.includes('lent-to')) {
          this.checkQuorum(votes)
          break
        }
        this.withdraw(key, id)
        await sleep(clock, PAUSE_MS * (0.5 + random()))
        signal.throwIfAborted()
      }
      isWon = await decide()
    } finally {
      if (!isWon) this.withdraw(key, id)
    }
    if (!isWon) return false
    const taken: Claim[] = [[key, beganAt + request.ttlMs - clock.now(), id]]
    const answers = await this.askAll(this.reachable, { taken, told: this.acceptors })
    if (this.hasQuorum((name) => answers.get(name) === true)) return true
    throw new UnconfirmedClaimError(noQuorum(this.acceptors).message)
  }

  /** Reserves a granted lease. @param raise gets it a token of at least this value */
  async acquire(ticket: Ticket, raise: (floor: number) => Promise<boolean>): Promise<boolean> {
    const votes = await this.reserve(reserveOf(ticket))
    if ([...votes.values()].some((vote) => vote !== undefined && vote.type !== 'lent')) return false
    this.checkQuorum(votes)
    const seen = [...votes.values()].map((vote) => vote?.token ?? 0).filter(Number.isSafeInteger)
    const highest = Math.max(0, ...seen)
    if (highest <= ticket.token) return true
    if (!(await raise(highest + 1))) return false
    await this.renew([ticket])
    return true
  }

  async renew(tickets: readonly Ticket[]): Promise<void> {
    await Promise.all(
      tickets.map(async (each) => this.checkQuorum(await this.reserve(reserveOf(each)))),
    )
  }

  release(ticket: Ticket): void {
    this.withdraw(ticket.name, reserveOf(ticket).id)
  }

  private get names(): readonly string[] {
    this.driver.peers()
    return this.driver.older
  }

  private get reachable(): string[] {
    const { node } = this
    return this.names.filter((name) => node.canReach(name) && !node.membership.isStuck(name))
  }

  /** The acceptors by the rule of version 0.2. */
  private get acceptors(): string[] {
    const { view, minimum } = this.node
    const count = Math.max(3, 2 * minimum - 1)
    const staying = view.active.filter(({ isLeaving }) => !isLeaving).slice(0, count)
    const missing = Math.max(0, minimum - staying.length)
    const leaving = view.active.filter(({ isLeaving }) => isLeaving).slice(0, missing)
    return [...staying, ...leaving].map(({ name }) => name)
  }

  private isFirstRelease(name: string): boolean {
    return !this.node.capabilities.has(name, 'leases')
  }

  /** A newer acceptor counts as agreeing, since it refuses older callers what the epoch has granted. */
  private hasQuorum(agrees: (name: string) => boolean): boolean {
    const { acceptors, names, node } = this
    const counts = (name: string): boolean =>
      names.includes(name) ? agrees(name) : node.state.instanceOf(name) !== undefined
    const twice = 2 * acceptors.filter(counts).length
    if (names.length === 0 || acceptors.length === 0) return true
    const isHalf = twice === acceptors.length && counts(acceptors[0])
    return twice >= 2 * node.minimum && (twice > acceptors.length || isHalf)
  }

  private checkQuorum(votes: ReadonlyMap<string, Vote | undefined>): void {
    const isYes = (vote?: Vote): boolean => vote?.type === 'lent' && vote.abstains !== true
    if (!this.hasQuorum((name) => isYes(votes.get(name)))) throw noQuorum(this.acceptors)
  }

  /** @param inOrder asks the oldest first, so that simultaneous callers do not split the votes */
  private async reserve(reserve: Reserve, inOrder = false): Promise<Map<string, Vote | undefined>> {
    const { reachable } = this
    const lend = {
      ...reserve,
      view: JSON.stringify(this.acceptors),
      instance: this.node.instanceId,
    }
    const first = await this.askAll(reachable.splice(0, inOrder ? 1 : 0), { lend })
    const isRefused = [...first.values()].some((vote) => vote && (vote as Vote).type !== 'lent')
    const rest = await this.askAll(isRefused ? [] : reachable, { lend })
    return new Map([...first, ...rest]) as Map<string, Vote | undefined>
  }

  private withdraw(key: string, id: string): void {
    void this.askAll(this.reachable, { back: { key, id } })
  }

  private async askAll(
    names: readonly string[],
    request: VoteRequest,
  ): Promise<Map<string, unknown>> {
    const answers = await Promise.all(names.map((name) => this.ask(name, VOTE, request)))
    return new Map(names.map((name, index) => [name, answers[index] ?? undefined]))
  }

  private ask(name: string, handler: string, request: unknown): Promise<unknown> {
    return this.node.requests.request(name, handler, request, TIMEOUT).catch(() => undefined)
  }

  /** Votes for an older caller, by getting it a lease from the present epoch. */
  private async lend({ key, id, agoMs, view, token }: Reserve): Promise<Vote> {
    const { driver, node } = this
    const now = driver.now()
    const claim = driver.machine.log.get(key)
    if (claim !== undefined && claim.holder !== id && claim.until > now - agoMs) {
      return { type: 'taken', leftMs: claim.until - now }
    }
    const ticket = new Ticket(key, id, token ?? 1, token === undefined ? RESERVATION_MS : LEASE_MS)
    const former = this.proxied.get(key)?.ticket
    if (former?.owner === id && former.number !== ticket.number) this.back(key, id)
    const asking = new Promise<LeaseOutcome>((done) => {
      driver.call(({ leases }) => leases.ask(ticket, { waits: false, floor: token ?? 0, done }))
    })
    const outcome = await within(node.clock, ANSWER_MS, asking)
    if (outcome === 'granted') {
      this.proxied.set(key, { ticket, at: now })
      return { type: 'lent', token: ticket.token > (token ?? 0) ? ticket.token : 0 }
    }
    driver.machine.leases.forget(ticket)
    // Version 0.1 knows no abstention. A refusal makes it ask again.
    const abstains = outcome === undefined && view !== undefined
    return abstains ? { type: 'lent', abstains } : { type: 'lent-to', id: '' }
  }

  private back(key: string, id: string): true {
    const ticket = this.proxied.get(key)?.ticket
    if (ticket?.owner !== id) return true
    this.proxied.delete(key)
    this.driver.call(({ leases }) => leases.release(ticket))
    return true
  }

  /** Commits claims. Version 0.1 has decided already when it says this, and names no holder. */
  private async take(entries: readonly Claim[]): Promise<boolean> {
    const { driver, node } = this
    if (!driver.hasRoom('copy')) return false
    const commit = async (entry: Claim): Promise<boolean> => {
      const [name, ttlMs, holder = this.proxied.get(name)?.ticket.owner] = entry
      if (entry[2] === undefined) this.import([name, ttlMs, holder ?? ''])
      if (holder === undefined) return true
      let giveUp = (): void => undefined
      const deciding = new Promise<ClaimOutcome>((done) => {
        giveUp = driver.call(({ claims }) => claims.claim({ name, holder, ttlMs, ageMs: 0 }, done))
      })
      const outcome = await within(node.clock, ANSWER_MS, deciding)
      giveUp()
      if (outcome !== undefined) this.back(name, holder)
      return outcome === 'won' || entry[2] === undefined
    }
    return (await Promise.all(entries.map(commit))).every(Boolean)
  }

  /** It may be one that never reached a quorum, so it does not replace the holder of a live claim. */
  private import([key, leftMs, holder = '']: Claim): void {
    const { machine } = this.driver
    const now = this.driver.now()
    const known = machine.log.get(key)
    const isKnown = holder !== '' && known?.holder === holder
    if (known !== undefined && (isKnown || now + leftMs <= known.until + TRAVEL_MS)) return
    const isLive = known !== undefined && known.until > now
    machine.log.write(now, key, isLive ? known.holder : holder, now + leftMs, known?.epoch ?? 0)
    machine.merging.offerLog()
  }

  private serve(from: string, { cursor, instance, wantsReservations, copies }: Pull): object {
    const { node } = this
    const { log, acceptor } = this.driver.machine
    const now = node.clock.now()
    const page = log.after(now, instance === node.instanceId ? cursor : 0)
    this.transferOf(from).delivered = page.cursor
    if (!page.isLast) this.progressAt = now
    const live = new Map<string, Reservation>()
    for (const { owner, until, leases } of acceptor.table.sessions.values()) {
      if (!page.isLast || until <= now || (!wantsReservations && copies.length === 0)) continue
      const isNewer = isProcessId(owner)
      const holder = isNewer ? instanceOf(owner) : owner.split('-')[0]
      for (const { name, ticket } of leases) {
        live.set(name, [name, until - now, isNewer ? `${owner} ${ticket}` : owner, holder])
      }
    }
    return {
      ...page,
      claims: page.claims.map((entry) => entry.slice(0, 3)),
      instance: node.instanceId,
      view: JSON.stringify(this.acceptors),
      token: acceptor.table.highestToken,
      reservations: wantsReservations ? [...live.values()] : [],
      released: copies.filter(([key, , id]) => page.isLast && live.get(key)?.[2] !== id),
    }
  }

  private replicate(): void {
    const { node, proxied } = this
    for (const [key, { at }] of proxied) if (at + LEASE_MS < node.clock.now()) proxied.delete(key)
    if (!this.arePresent) return
    const { acceptors, successors } = this
    const { isNeeded } = this.driver.machine
    if (!isNeeded && node.phase !== 'joining' && !acceptors.includes(node.self.name)) return
    for (const name of this.reachable) {
      const transfer = this.transferOf(name)
      const isSource = !successors.includes(name) || !transfer.hasFetchedAll
      if (!transfer.isRunning && (isSource || acceptors.includes(name)))
        void this.copy(name, transfer)
    }
  }

  private async copy(name: string, transfer: Transfer): Promise<void> {
    transfer.isRunning = true
    const step = this.isFirstRelease(name) ? this.push.bind(this) : this.pull.bind(this)
    while (!this.node.isClosed && (await step(name, transfer))) this.progressAt = this.driver.now()
    transfer.isRunning = false
  }

  /** Returns whether there is more. */
  private async pull(name: string, transfer: Transfer): Promise<boolean> {
    const { cursor, instance } = transfer
    const request: Pull = { cursor, instance, wantsReservations: false, copies: [] }
    const page = await this.ask(name, PULL, request)
    if (!isPage(page)) {
      if (page !== undefined) this.node.countMalformed()
      return false
    }
    const { table } = this.driver.machine.acceptor
    if (page.claims.length > 0 && !this.driver.hasRoom('copy')) return false
    for (const entry of page.claims) this.import(entry)
    table.highestToken = Math.max(table.highestToken, page.token)
    transfer.cursor = page.cursor
    transfer.instance = page.instance
    transfer.hasFetchedAll ||= page.isLast
    return !page.isLast
  }

  /** Version 0.1 neither serves nor sends pulls. It pushes its claims, and expects the same. */
  private async push(name: string, transfer: Transfer): Promise<boolean> {
    const page = this.driver.machine.log.after(this.driver.now(), transfer.delivered)
    const taken = page.claims.map(([key, leftMs]): Claim => [key, leftMs])
    const request = { taken, told: this.acceptors }
    if (taken.length > 0 && (await this.ask(name, VOTE, request)) !== true) return false
    transfer.delivered = page.cursor
    transfer.hasFetchedAll = true
    return !page.isLast
  }

  private transferOf(name: string): Transfer {
    const transfer = this.transfers.get(name) ?? new Transfer()
    this.transfers.set(name, transfer)
    return transfer
  }
}

function reserveOf({ name, owner, number, token }: Ticket): Reserve {
  return { key: name, id: `${owner} ${number}`, agoMs: 0, token }
}

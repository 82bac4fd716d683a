import { SAFE_SHARE } from '../../store/lease-store.ts'
import type { Epoch, Epochs } from './epochs.ts'
import type { Host } from './host.ts'
import type { PeerLiveness } from './liveness.ts'
import type { Body, LeaseEntry } from './messages.ts'
import { Pending } from './pending.ts'
import { RenewalVotes } from './renewal-votes.ts'
import { Tally } from './tally.ts'

/** `late` means that this process was too busy to use its grant, and has released it. */
export type LeaseOutcome = 'granted' | 'refused' | 'full' | 'late'

/** One request for a lease, and then the lease. */
export class Ticket {
  readonly name: string
  readonly owner: string
  readonly number: number
  readonly leaseMs: number
  /** It is 0 until the lease is granted. */
  token = 0
  /** The token that the work was given. Asking another lineage again raises only `token`. */
  firstToken = 0
  /** The lease lasts from this time of the holder on. */
  stamp = Number.NEGATIVE_INFINITY
  /** The lineage in which it was granted. */
  lineage = 0
  /** Another lineage has granted the name with a higher token. */
  isOvertaken = false
  /** The request that the leader has yet to answer. */
  question: Question | undefined

  constructor(name: string, owner: string, number: number, leaseMs: number) {
    this.name = name
    this.owner = owner
    this.number = number
    this.leaseMs = leaseMs
  }

  isValid(now: number): boolean {
    return !this.isOvertaken && now < this.stamp + SAFE_SHARE * this.leaseMs
  }
}

export interface QuestionOptions {
  /** Joins the queue if the lease is held. */
  readonly waits: boolean
  /** How long the call had waited before it was asked here. */
  readonly waitedMs?: number
  /** The work runs already, under a coordinator's lease. Asking for a fresher grant would cost a step. */
  readonly isRunning?: boolean
  /** The lowest acceptable token. */
  readonly floor: number
  readonly done: (outcome: LeaseOutcome) => void
}

interface Question extends Required<QuestionOptions> {
  readonly pending: Pending
  /** When it was first asked again because its grant had an old stamp. */
  refreshedAt: number | undefined
}

interface Renewal {
  readonly tickets: readonly Ticket[]
  readonly since: number
  readonly done: () => void
}

/** A holder that blocks at once keeps its lease only if the grant is this fresh. */
const FRESH_MS = 300
const RENEW_RETRY_MS = 300
/** A deploy can change the epoch several times during one step of a busy holder. */
const COUNTED_EPOCHS = 8

/** The leases that this process holds or asks for. */
export class LeaseClient {
  private readonly host: Host
  private readonly epochs: Epochs
  private readonly liveness: PeerLiveness
  private readonly tickets = new Map<number | string, Ticket>()
  private readonly asking = new Set<Ticket>()
  private readonly held = new Set<Ticket>()
  private readonly renewals = new Set<Renewal>()
  private votes: readonly RenewalVotes[] = []
  private renewedAt = Number.NEGATIVE_INFINITY
  private heldBackUntil = Number.NEGATIVE_INFINITY
  private count = 0

  constructor(host: Host, epochs: Epochs, liveness: PeerLiveness) {
    this.host = host
    this.liveness = liveness
    this.epochs = epochs
  }

  get isBusy(): boolean {
    return this.asking.size + this.renewals.size > 0
  }

  get entries(): LeaseEntry[] {
    const now = this.host.holderNow()
    const valid = [...this.held].filter((ticket) => ticket.isValid(now))
    return valid.map(({ name, number, token }) => [name, number, token])
  }

  /** Whether the grant is for a lease that this process has already. */
  holds({ owner, ticket }: Body<'grant'>): boolean {
    const known = this.tickets.get(this.keyOf(owner, ticket))
    return known !== undefined && this.held.has(known)
  }

  newTicket(name: string): Ticket {
    return new Ticket(name, this.host.self, ++this.count, this.host.leaseMs)
  }

  /** Asks for a lease, or for one that is held once more. It replaces an earlier request. */
  ask(ticket: Ticket, options: QuestionOptions): void {
    const pending = new Pending(this.host.holderNow())
    pending.isRetry = this.tickets.has(this.keyOf(ticket.owner, ticket.number))
    const { waits, waitedMs = 0, isRunning = false, floor, done } = options
    ticket.question = { waits, waitedMs, isRunning, floor, done, pending, refreshedAt: undefined }
    this.tickets.set(this.keyOf(ticket.owner, ticket.number), ticket)
    this.asking.add(ticket)
    this.send(ticket)
  }

  /** Gives up the lease, or the place in the queue. Nobody waits for the leader to hear of it. */
  release(ticket: Ticket): void {
    this.forget(ticket)
    this.toLeader(ticket.name, ticket.owner, ticket.number)
  }

  /** Renews those that are still valid when a quorum has answered. Returns what gives it up. */
  renew(tickets: readonly Ticket[], done: () => void): () => void {
    const renewal = { tickets, since: this.host.holderNow(), done }
    this.renewals.add(renewal)
    this.sendRenewal()
    return () => void this.renewals.delete(renewal)
  }

  onGrant({ name, owner, ticket: number, token, stamp, chain }: Body<'grant'>): void {
    const { host, epochs } = this
    const ticket = this.tickets.get(this.keyOf(owner, number))
    if (ticket === undefined && owner === host.self) this.toLeader(name, owner, number)
    const question = ticket?.question
    if (ticket === undefined || question === undefined) return
    if (chain.epoch !== epochs.current?.number) return
    if (token < question.floor || stamp < question.pending.calledAt) return
    const confirmed =
      chain.voters.length >= chain.quorum
        ? stamp
        : question.pending.tally.add(token, chain.voters, chain.quorum, stamp)
    if (confirmed === undefined) return
    const now = host.holderNow()
    if (this.isTooBusy(ticket, question, confirmed)) {
      this.settle(ticket, 'late')
      this.release(ticket)
    } else if (this.isTooOld(ticket, question, now - confirmed)) {
      if (question.pending.sentAt <= confirmed || question.pending.isDue(now)) this.send(ticket)
      question.refreshedAt ??= question.pending.sentAt
    } else if (ticket.token > 0 && !ticket.isValid(now)) this.settle(ticket, 'refused')
    else {
      const wasForeign = ticket.token > 0 && this.isForeign(ticket)
      ticket.token = token
      ticket.firstToken ||= token
      ticket.stamp = Math.max(ticket.stamp, confirmed)
      ticket.lineage = epochs.current.lineage
      this.settle(ticket, 'granted')
      if (wasForeign) this.endCoveredRenewals(now)
    }
  }

  onRefuse({ owner, ticket: number, isFull }: Body<'refuse'>): void {
    const ticket = this.tickets.get(this.keyOf(owner, number))
    if (ticket?.question !== undefined) this.settle(ticket, isFull ? 'full' : 'refused')
  }

  onCheck(from: string, { leases }: Body<'check'>): void {
    const { host } = this
    for (const [name, ticket, token] of leases) {
      const known = this.tickets.get(ticket)
      if (known !== undefined && this.held.has(known)) {
        // The response to a request may raise the token.
        const isOwn = token === known.token || known.question !== undefined
        known.isOvertaken ||= token > known.firstToken && !isOwn
        this.dropIfOver(known, host.holderNow())
      }
      if (!this.tickets.has(ticket))
        host.send(from, { type: 'release', name, owner: host.self, ticket })
      else if (leases.length === 1 && !known?.isOvertaken)
        host.send(from, { type: 'held', name, ticket })
    }
  }

  /** A busy holder may read the votes of an epoch only after the news of a later one. */
  countVotesOf(epoch: Epoch): void {
    if (this.votes.some((each) => each.epoch.number === epoch.number)) return
    this.votes = [...this.votes, new RenewalVotes(this.host, this.liveness, epoch)]
      .sort((one, other) => one.epoch.number - other.epoch.number)
      .slice(-COUNTED_EPOCHS)
  }

  onRenewed(from: string, answer: Body<'renewed'>): void {
    const votes = this.votes.find(({ epoch }) => epoch.number === answer.epoch)
    if (votes?.epoch.lineage !== this.epochs.current?.lineage) return
    const confirmed = votes?.add(from, answer)
    if (confirmed === undefined) return
    const now = this.host.holderNow()
    for (const renewal of this.renewals) {
      const valid = renewal.tickets.filter((ticket) => ticket.isValid(now))
      if (renewal.since > confirmed || valid.some((ticket) => this.isForeign(ticket))) continue
      for (const ticket of valid) ticket.stamp = Math.max(ticket.stamp, confirmed)
      this.renewals.delete(renewal)
      renewal.done()
    }
  }

  /** Asks for no new lease until the holders on this side of a split have told the leader, or lapsed. */
  holdBack(): void {
    this.heldBackUntil = this.host.now() + this.host.leaseMs
  }

  /** The acceptors of another lineage may not know our leases, so each is asked for again. */
  onEpoch(): void {
    for (const ticket of this.asking) {
      if (ticket.question !== undefined) ticket.question.pending.tally = new Tally()
      this.send(ticket)
    }
    for (const ticket of this.held) {
      if (!this.isForeign(ticket) || this.asking.has(ticket)) continue
      this.ask(ticket, { waits: false, floor: ticket.token, done: () => undefined })
    }
    if (this.renewals.size > 0) this.sendRenewal()
  }

  /** A renewal may have waited only for this acceptor, and a busy holder's next retry is a step away. */
  onGone(id: string): void {
    if (this.renewals.size > 0 && this.epochs.current?.acceptors.includes(id)) this.sendRenewal()
  }

  tick(): void {
    const now = this.host.holderNow()
    for (const ticket of this.held) this.dropIfOver(ticket, now)
    // The first request for a name stands for the others, which may be thousands.
    const names = new Set<string>()
    for (const ticket of this.asking) {
      const { question, name } = ticket
      const isFirst =
        !names.has(name) || question?.waits === false || question?.refreshedAt !== undefined
      if (isFirst && question?.pending.isDue(now)) this.send(ticket)
      names.add(name)
    }
    if (this.renewals.size > 0 && now >= this.renewedAt + RENEW_RETRY_MS) this.sendRenewal()
  }

  /** Leases that were granted again are as good as renewed, which saves a busy holder a step. */
  private endCoveredRenewals(now: number): void {
    for (const { token } of this.asking) if (token > 0) return
    for (const renewal of this.renewals) {
      const isCovered = (ticket: Ticket): boolean =>
        !ticket.isValid(now) || (ticket.stamp >= renewal.since && !this.isForeign(ticket))
      if (!renewal.tickets.every(isCovered)) continue
      this.renewals.delete(renewal)
      renewal.done()
    }
  }

  private isForeign({ lineage }: Ticket): boolean {
    return lineage !== this.epochs.current?.lineage
  }

  /** Its own stalls have made the grant too old. Asking again would keep the lease from all others. */
  private isTooBusy({ token, leaseMs }: Ticket, { refreshedAt }: Question, stamp: number): boolean {
    if (token > 0 || this.host.holderNow() - stamp <= leaseMs / 2) return false
    const isSecondTry = refreshedAt !== undefined && stamp >= refreshedAt
    return this.liveness.stalledMs > (isSecondTry ? 0 : leaseMs / 2)
  }

  /** A lease counts from the holder's own request, and that may have waited in the queue. */
  private isTooOld({ leaseMs }: Ticket, question: Question, ageMs: number): boolean {
    const { waits, isRunning, refreshedAt } = question
    return ageMs > (waits && !isRunning && refreshedAt === undefined ? FRESH_MS : leaseMs / 2)
  }

  private settle(ticket: Ticket, outcome: LeaseOutcome): void {
    const { question } = ticket
    ticket.question = undefined
    this.asking.delete(ticket)
    if (outcome === 'granted' && ticket.owner === this.host.self) this.held.add(ticket)
    else this.forget(ticket)
    question?.done(outcome)
  }

  /** Releases a lease that its holder has stopped renewing, as the other leases keep it alive. */
  private dropIfOver(ticket: Ticket, now: number): void {
    if (now < ticket.stamp + ticket.leaseMs) return
    if (ticket.question !== undefined) this.settle(ticket, 'refused')
    this.release(ticket)
  }

  /** Stops asking, and tells nobody. */
  forget(ticket: Ticket): void {
    ticket.question = undefined
    ticket.stamp = Number.NEGATIVE_INFINITY
    const key = this.keyOf(ticket.owner, ticket.number)
    if (this.tickets.get(key) === ticket) this.tickets.delete(key)
    this.asking.delete(ticket)
    this.held.delete(ticket)
  }

  private send(ticket: Ticket): void {
    const { name, owner, number, leaseMs, question } = ticket
    const leader = this.epochs.current?.acceptors[0]
    if (leader === undefined || question === undefined) return
    const { waits, floor, pending } = question
    if (floor === 0 && this.host.now() < this.heldBackUntil) {
      if (!waits) this.settle(ticket, 'refused')
      return
    }
    const stamp = this.host.holderNow()
    const waitedMs = waits ? Math.floor(question.waitedMs + stamp - pending.calledAt) : -1
    const { isRetry } = pending
    const request = { name, owner, ticket: number, stamp, leaseMs, waitedMs, floor, isRetry }
    this.host.send(leader, { type: 'acquire', ...request })
    pending.sent(stamp)
  }

  private sendRenewal(): void {
    const { host } = this
    const epoch = this.epochs.current
    if (epoch === undefined) return
    const stamp = host.holderNow()
    this.renewedAt = stamp
    for (const id of epoch.acceptors) {
      host.send(id, { type: 'renew', epoch: epoch.number, stamp, leaseMs: host.leaseMs })
    }
  }

  private toLeader(name: string, owner: string, ticket: number): void {
    const leader = this.epochs.current?.acceptors[0]
    if (leader !== undefined) this.host.send(leader, { type: 'release', name, owner, ticket })
  }

  private keyOf(owner: string, number: number): number | string {
    return owner === this.host.self ? number : `${number} ${owner}`
  }
}

import { nextTurn, sleep } from '../../common/timing.ts'
import { type HealthReason, listNames } from '../../node/health.ts'
import { Joining } from '../../node/joining.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { ClaimRequest, Grant, HeldLease, LeaseRequest, LeaseStore } from '../lease-store.ts'
import { MAX_CLAIMS } from './acceptor.ts'
import { Ballot } from './ballot.ts'
import { LEASE_MS, RESERVATION_MS, type Vote, type VoteRequest } from './protocol.ts'
import { isMajority } from './quorum.ts'
import { Replica } from './replica.ts'

const FIRST_PAUSE_MS = 2
const LONGEST_PAUSE_MS = 100
const BALLOTS_PER_TURN = 100

/** The acceptors have no room for another claim, so asking again soon is pointless. */
export class ClaimsFullError extends Error {}

/**
 * The claim may be committed at some acceptors. A later refusal then does not show that another call
 * has won: version 0.1 forgets who holds a claim, and two such calls can refuse each other.
 */
export class UnconfirmedClaimError extends Error {}

const isYes = (vote: Vote | undefined): boolean => vote?.type === 'lent' && vote.abstains !== true
const isNo = (vote: Vote | undefined): boolean => vote?.type === 'lent-to' || vote?.type === 'taken'
const votesOf = (ballot: Ballot<Vote>): (Vote | undefined)[] => [...ballot.replies.values()]

/**
 * The default store: the oldest processes decide. A lease is a reservation at a quorum of them. A
 * claim is a reservation that is then committed at a quorum.
 */
export class PeerStore implements LeaseStore {
  private readonly node: ClusterNode
  private readonly replica: Replica
  private readonly slow = new Map<string, number>()
  /** The leases that were granted to this process. Their holder releases each one, even a lost one. */
  private readonly granted = new Map<string, HeldLease & { until: number }>()
  private highestToken = 0

  constructor(node: ClusterNode) {
    this.node = node
    this.replica = node.use(Replica)
    node.departures.add((name) => this.slow.delete(name))
  }

  /** An acceptor of version 0.1 keeps every reservation for the shorter time. */
  get leaseMs(): number {
    return this.replica.hasLegacyAcceptor ? RESERVATION_MS : LEASE_MS
  }

  async claim(request: ClaimRequest, signal: AbortSignal): Promise<boolean> {
    const { clock, random } = this.node
    const beganAt = clock.now()
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
      const sentAt = clock.now()
      const ballot = this.ballot(request, undefined, request.ageMs + sentAt - beganAt)
      const isReserved = await this.compete(ballot)
      if (isReserved && !signal.aborted && clock.now() - sentAt < RESERVATION_MS / 2) {
        await this.commit(ballot.acceptors, request, beganAt + request.ttlMs - clock.now())
        return true
      }
      this.withdraw(ballot, request)
      const types = votesOf(ballot).map((vote) => vote?.type)
      if (types.includes('taken')) return false
      if (types.includes('full')) {
        throw new ClaimsFullError(
          `${MAX_CLAIMS} claims are remembered already; give them a shorter \`ttlMs\`.`,
        )
      }
      if (!types.includes('lent-to')) throw noQuorum(ballot.acceptors)
      // The caller that has the reservation will commit it, withdraw it, or let it expire.
      await sleep(clock, pauseMs * (0.5 + random()))
      signal.throwIfAborted()
    }
  }

  acquire(requests: readonly LeaseRequest[]): Promise<(Grant | undefined)[]> {
    return this.forEach(requests, (request) => this.acquireOne(request))
  }

  renew(leases: readonly HeldLease[]): Promise<boolean[]> {
    return this.forEach(
      leases,
      async (lease) => this.grantOf(lease)?.token === lease.token && (await this.extend(lease)),
    )
  }

  async release({ name, holder }: LeaseRequest): Promise<void> {
    if (this.granted.get(name)?.holder === holder) this.granted.delete(name)
    await this.send(this.replica.epoch.acceptors, { back: { key: name, id: holder } }).ask()
  }

  /** Says why no decision is possible, even while nobody asks for one. */
  get obstacle(): HealthReason | undefined {
    const { acceptors } = this.replica.epoch
    if (isMajority(acceptors, (name) => !this.node.isLost(name))) return undefined
    return { code: 'no-quorum', message: noQuorum(acceptors).message }
  }

  /** Each name needs its own ballot. Starting thousands at once would stall the event loop. */
  private forEach<Request, Result>(
    requests: readonly Request[],
    decide: (request: Request) => Promise<Result>,
  ): Promise<Result[]> {
    let turn: Promise<void> | undefined
    return Promise.all(
      requests.map((request, index) => {
        if (index > 0 && index % BALLOTS_PER_TURN === 0) {
          const next = (): Promise<void> => nextTurn(this.node.clock)
          turn = turn?.then(next) ?? next()
        }
        return turn?.then(() => decide(request)) ?? decide(request)
      }),
    )
  }

  private async acquireOne(request: LeaseRequest): Promise<Grant | undefined> {
    const known = this.grantOf(request)
    if (known !== undefined) return (await this.extend(known)) ? { token: known.token } : undefined
    const until = this.node.clock.now() + this.leaseMs
    let token = this.nextToken()
    const ballot = this.ballot(request, token)
    if (!(await this.compete(ballot))) {
      this.withdraw(ballot, request)
      if (votesOf(ballot).some(isNo)) return undefined
      throw noQuorum(ballot.acceptors)
    }
    const seen = votesOf(ballot).map((vote) => (vote?.type === 'lent' && vote.token) || 0)
    const highest = Math.max(...seen.filter(Number.isSafeInteger))
    if (highest >= token) {
      // A quorum must know the final token before it is used, so that the next one is larger.
      token = this.nextToken(highest)
      if (!(await this.extend({ ...request, token: BigInt(token) }))) return undefined
    }
    this.granted.set(request.name, { ...request, token: BigInt(token), until })
    return { token: BigInt(token) }
  }

  private async extend(lease: HeldLease): Promise<boolean> {
    const until = this.node.clock.now() + this.leaseMs
    const ballot = this.ballot(lease, Number(lease.token))
    void ballot.ask()
    if (await ballot.quorum(isYes)) {
      const grant = this.grantOf(lease)
      if (grant !== undefined) grant.until = until
      return true
    }
    if (ballot.hasQuorum((vote) => isYes(vote) || isNo(vote))) return false
    throw noQuorum(ballot.acceptors)
  }

  /** The oldest acceptor is asked first, so that simultaneous callers do not split the votes. */
  private async compete(ballot: Ballot<Vote>): Promise<boolean> {
    await ballot.askOldest()
    if (!votesOf(ballot).some(isNo)) await ballot.ask()
    const isWon = !votesOf(ballot).some(isNo) && (await ballot.quorum(isYes))
    // A loop of calls that this process decides by itself must not starve the event loop.
    if (ballot.replies.size === 1) await nextTurn(this.node.clock)
    return isWon && !votesOf(ballot).some(isNo)
  }

  private async commit(
    acceptors: readonly string[],
    { name, holder }: LeaseRequest,
    leftMs: number,
  ): Promise<void> {
    const ballot = this.send(acceptors, { taken: [[name, leftMs, holder]], told: acceptors })
    // All of them should have it before the job begins, which may block or end this process.
    await ballot.ask()
    if (await ballot.quorum((reply) => reply === true)) return
    throw new UnconfirmedClaimError(noQuorum(acceptors).message)
  }

  private withdraw(ballot: Ballot<Vote>, { name, holder }: LeaseRequest): void {
    const reserved = ballot.asked.filter((each) => !isNo(ballot.replies.get(each)))
    void this.send(reserved, { back: { key: name, id: holder } }).ask()
  }

  private ballot(
    { name, holder }: LeaseRequest,
    token: number | undefined,
    agoMs = 0,
  ): Ballot<Vote> {
    const {
      view: { unknown, active },
      instanceId: instance,
    } = this.node
    // They may be a cluster of their own that we cannot talk to, and then only the larger one decides.
    if (unknown.length >= active.length) {
      throw new Error(
        `Gossip lists ${listNames(unknown)}, but no link gets through; check the link port.`,
      )
    }
    if (this.node.use(Joining).isShutOut) {
      throw new Error('Other processes run, but gossip with them fails; check HEARSAY_ADVERTISE.')
    }
    const { acceptors, view } = this.replica.epoch
    return this.send(acceptors, { lend: { key: name, id: holder, agoMs, view, instance, token } })
  }

  private send<Reply>(acceptors: readonly string[], request: VoteRequest): Ballot<Reply> {
    return new Ballot(this.node, acceptors, request, this.slow)
  }

  private grantOf({ name, holder }: LeaseRequest): (HeldLease & { until: number }) | undefined {
    const grant = this.granted.get(name)
    return grant?.holder === holder && grant.until > this.node.clock.now() ? grant : undefined
  }

  /** The wall clock keeps tokens growing through a restart of all processes, if it is about right. */
  private nextToken(seen = this.replica.acceptor.highestToken): number {
    const microseconds = Math.floor(this.node.clock.wallNow()) * 1_000
    this.highestToken = Math.max(this.highestToken + 1, seen + 1, microseconds)
    return this.highestToken
  }
}

function noQuorum(acceptors: readonly string[]): Error {
  return new Error(
    `No quorum of the oldest processes (${listNames(acceptors)}) answers; check that they run, and that their link port is open.`,
  )
}

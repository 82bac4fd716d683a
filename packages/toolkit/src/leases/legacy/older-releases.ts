// Keeps claims and leases exclusive in a cluster that still has processes of versions 0.1 and 0.2
// ("older" processes). Newer processes agree on a set of voters, called an epoch. Older processes
// do not: each caller asks the longest-running processes that it knows, and needs a majority of
// them.
//
// If that majority includes a newer process, that process first puts the request to the vote of the
// current epoch, and agrees only if the epoch grants it. But a majority may consist of older
// processes alone, so newer callers also reserve each name at the older processes. Claims are
// copied in both directions, so that they survive a deploy or a rollback.
import { sleep } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { Driver } from '../peers/driver.ts'
import { ClaimsFullError, noQuorum, UnconfirmedClaimError } from '../peers/errors.ts'
import type { Ticket } from '../peers/machine/lease-client.ts'
import type { OlderAcceptors } from '../peers/older-processes.ts'
import { PLACE } from '../peers/protocol.ts'
import type { ClaimRequest } from '../store/lease-store.ts'
import {
  type Claim,
  RESERVATION_MS,
  type Reserve,
  VOTE,
  type Vote,
  type VoteRequest,
} from './wire.ts'

/**
 * The maximum lease length while processes of version 0.2 run. With those processes, each lease is
 * renewed by separate requests, which makes frequent renewals expensive.
 *
 * The default lease (6 s) is renewed several times a second, in order to survive a blocked event
 * loop. `renewalIntervalMs` considers a lease of 5.6 s too short for that, and renews it only every
 * 1.4 s.
 */
const TERM_MS = 5_600
const TIMEOUT = { timeoutMs: 1_500 }
const PAUSE_MS = 20

/**
 * Tracks the processes of versions 0.1 and 0.2, which use an older voting protocol. Every claim and
 * lease that this process wins by the peers' vote is also reserved with those processes.
 */
export class OlderReleases implements OlderAcceptors {
  private readonly node: ClusterNode
  private readonly driver: Driver

  constructor(node: ClusterNode, driver: Driver) {
    this.node = node
    this.driver = driver
  }

  get arePresent(): boolean {
    return this.names.length > 0
  }

  /**
   * Whether an older process is waiting for this lock. Such a process polls, and does not join the
   * leader's queue.
   */
  waitsFor(lock: string): boolean {
    return this.names.some((name) => this.node.state.get(name, PLACE + lock) !== undefined)
  }

  get leaseMs(): number {
    if (!this.arePresent) return Number.POSITIVE_INFINITY
    return this.names.some((name) => this.isFirstRelease(name)) ? RESERVATION_MS : TERM_MS
  }

  /**
   * Reserves the key at the processes of versions 0.1 and 0.2, and then calls `decide` to put the
   * claim to the vote of the newer processes. If the claim is won, it is committed at the older
   * processes too.
   */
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

  /**
   * Reserves a granted lease at the processes of versions 0.1 and 0.2, and returns whether they
   * agreed.
   * @param raise called if those processes have seen a higher fencing token than the lease has. It
   * asks the newer processes for a token of at least `floor`.
   */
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

  get names(): readonly string[] {
    return this.driver.processes.older
  }

  get reachable(): string[] {
    const { node } = this
    return this.names.filter((name) => node.canReach(name) && !node.membership.isStuck(name))
  }

  /** The processes that a process of version 0.2 would ask to vote on a claim or lease. */
  get acceptors(): string[] {
    const { view, minimum } = this.node
    const count = Math.max(3, 2 * minimum - 1)
    const staying = view.active.filter(({ isLeaving }) => !isLeaving).slice(0, count)
    const missing = Math.max(0, minimum - staying.length)
    const leaving = view.active.filter(({ isLeaving }) => isLeaving).slice(0, missing)
    return [...staying, ...leaving].map(({ name }) => name)
  }

  isFirstRelease(name: string): boolean {
    return !this.node.capabilities.has(name, 'leases')
  }

  ask(name: string, handler: string, request: unknown): Promise<unknown> {
    return this.node.requests.request(name, handler, request, TIMEOUT).catch(() => undefined)
  }

  /**
   * Whether the request has a quorum by the rules of version 0.2. We only ask the voters of
   * versions 0.1 and 0.2. A newer voter counts as agreeing, provided that its member state has
   * arrived.
   *
   * That is safe because the newer processes vote on the request separately. Once they have granted
   * a name, each of them refuses it to older callers.
   */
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

  /**
   * Asks the reachable processes of versions 0.1 and 0.2 to reserve a key, and returns their votes.
   * @param inOrder asks the oldest process before the rest, so that simultaneous callers do not
   * split the votes
   */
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
}

function reserveOf({ name, owner, number, token }: Ticket): Reserve {
  return { key: name, id: `${owner} ${number}`, agoMs: 0, token }
}

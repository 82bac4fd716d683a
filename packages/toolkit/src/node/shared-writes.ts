import { anything } from '../common/shapes.ts'
import { Condition, nextTurn, within } from '../common/timing.ts'
import { WarningInterval } from '../common/warning-interval.ts'
import { listNames } from './health.ts'
import type { ClusterNode } from './node.ts'

/** Tracks whether this process's writes to replicated data have reached the other members. */
export interface WriteBarrier {
  /** A counter that increases with each write. */
  readonly mark: number
  /**
   * Returns a promise for each member. It resolves with true once the member has the writes made
   * after `mark`, or is no longer a member. It resolves with false after `timeoutMs` without
   * progress, but not while `graceMs` returns more than 0.
   */
  wait(
    mark: number,
    timeoutMs: number,
    graceMs: (member: string) => number,
  ): ReadonlyMap<string, Promise<boolean>>
  /**
   * Returns a function that tells whether the member has yet to confirm the writes of the calls of
   * `wait` so far, even those that timed out.
   */
  watch(member: string): () => boolean
  /** Sends the member all data that this process has now, and resolves with whether it arrived. */
  handOver(member: string): Promise<boolean>
}

/**
 * The request that asks a process to send us its maps, and to reply when it has. The name is part
 * of the wire protocol.
 */
const FETCH = 'hearsay:map-catch-up'
/**
 * A trailing message that needs no handler. It keeps our next member state behind the last parts of
 * a large value. That state is what wakes a lock's next holder.
 */
const END_OF_WRITES = 'hearsay:end-of-writes'
const FETCH_TIMEOUT_MS = 30_000
const TIMEOUT_MS = 2_000
/**
 * Once the first member has confirmed our map writes, the others get this much more time, unless
 * they are already known to be slow. Then we send each of them a notice, a packet that tells it to
 * fetch the writes. We repeat the notice at this interval.
 */
const NOTICE_MS = 100
/** A member that lacks the writes of this many leases counts as lacking those of every lease. */
const MAX_UNCONFIRMED = 1_000
const EVERY_LEASE = ''

/**
 * Ensures that the next holder of a lease sees the previous holder's writes to maps, without
 * coupling leases and maps to each other. The next holder is not known in advance. So before a
 * lease is released, every member must either confirm the writes or acknowledge a notice. A notice
 * is a packet that obliges the member to fetch the writes before it starts work under a new lease.
 * If a member does neither in time, the lease is released with a warning. The messages that pass
 * this lease on then travel behind the writes on the link to that member. See `mayLack`.
 */
export class SharedWrites {
  private readonly node: ClusterNode
  private barrier: WriteBarrier | undefined
  private readonly warnings = new WarningInterval()
  /**
   * The members that are slow to confirm our map writes. We send each a notice that tells it to
   * fetch them. The value is the deadline for acknowledging the notice, or undefined once it is
   * acknowledged.
   */
  private readonly lagging = new Map<string, number | undefined>()
  /**
   * The members that have told us that we are missing their map writes. The next fetch gets those
   * writes.
   */
  private readonly senders = new Set<string>()
  /** The members from which our latest attempt to fetch map writes has failed. */
  private readonly silent = new Set<string>()
  /** For each member, the leases that were released although it had not confirmed their writes. */
  private readonly unconfirmed = new Map<string, Map<string, () => boolean>>()
  private notices = 0
  private fetching: Promise<void> | undefined

  constructor(node: ClusterNode) {
    this.node = node
    node.membership.notices.add((from) => this.fetchSoon(from))
    node.membership.absent.add((name) => {
      this.lagging.delete(name)
      this.silent.delete(name)
    })
  }

  attach(barrier: WriteBarrier): void {
    this.barrier = barrier
    this.node.requests.handle(FETCH, anything, (_data, { from }) => barrier.handOver(from))
  }

  get mark(): number {
    return this.barrier?.mark ?? 0
  }

  /**
   * Whether this process may be missing map writes that a previous lease holder made. If so, work
   * under a newly granted lease has to wait for `catchUp`.
   */
  get isBehind(): boolean {
    return this.fetching !== undefined || this.node.membership.hasUnreadNotice
  }

  /**
   * Waits until we have fetched the map writes that peers have told us we are missing. Also
   * resolves if the fetch fails.
   */
  async catchUp(): Promise<void> {
    const { node } = this
    while (node.membership.hasUnreadNotice && !node.isClosed) await nextTurn(node.clock)
    await this.fetching
  }

  /**
   * Whether the member may still lack writes that we made under a lease which we have released.
   * @param lease the lease's name. Without it, any lease counts
   */
  mayLack(member: string, lease?: string): boolean {
    const leases = this.unconfirmed.get(member)
    if (leases === undefined) return false
    const names = lease === undefined ? [...leases.keys()] : [lease, EVERY_LEASE]
    return names.some((name) => leases.get(name)?.())
  }

  /**
   * Waits until every member has the writes made after `mark`, or knows that it must fetch them.
   * Gives up with a warning on a member that does not answer in time.
   */
  async passOn(lease: string, mark: number): Promise<void> {
    const { clock, membership, requests, view } = this.node
    const { barrier, unconfirmed } = this
    if (barrier === undefined) return
    for (const name of unconfirmed.keys()) if (!this.mayLack(name)) unconfirmed.delete(name)
    // A member is not late while our own link holds back writes that its line could carry.
    const graceMs = (name: string): number => requests.rampUpMs(name)
    const receipts = [...barrier.wait(mark, TIMEOUT_MS, graceMs)]
    const watchers = new Map(receipts.map(([name]) => [name, barrier.watch(name)]))
    // A notice tells a slow member to fetch our writes, but this process may exit before that
    // fetch. So send notices only after another member has confirmed the writes. The slow member
    // can then fetch them from that member.
    const copies = receipts.filter(([name]) => view.isProcess(name))
    const isCopied = anyHolds(
      copies.map(async ([name, receipt]) => (await receipt) && membership.get(name) !== undefined),
    )
    const deadline = clock.now() + TIMEOUT_MS
    const waits = receipts.map(async ([name, receipt]) => {
      const isNoticed = isCopied.then((is) => is && this.notify(name, receipt, deadline))
      return (await anyHolds([receipt, isNoticed])) ? [] : name
    })
    const lacking = (await Promise.all(waits)).flat()
    if (lacking.length === 0) return
    for (const [name, isLacking] of watchers) {
      if (!lacking.includes(name)) continue
      const leases = unconfirmed.getOrInsert(name, new Map())
      leases.set(leases.size < MAX_UNCONFIRMED ? lease : EVERY_LEASE, isLacking)
      requests.send(name, END_OF_WRITES, undefined, 'trailing')
    }
    this.warn(
      `A lock, singleton or object is released although ${listNames(lacking)} did not confirm its writes to maps within ${TIMEOUT_MS} ms. The next holder may read older values there.`,
    )
  }

  /**
   * Sends notices to a member that is slow to confirm our writes. A notice is a packet that tells
   * the member to fetch them. Resolves with true if the member acknowledged one.
   */
  private async notify(name: string, receipt: Promise<boolean>, until: number): Promise<boolean> {
    const { lagging } = this
    const { clock, instanceId, membership, view } = this.node
    if (view.isAgent(name)) return false
    const changed = new Condition(clock)
    let outcome: 'confirmed' | 'noted' | undefined
    const settle = (reached: typeof outcome): void => {
      outcome ??= reached
      changed.notify()
    }
    void receipt.then((isConfirmed) => {
      if (!isConfirmed) return
      lagging.delete(name)
      settle('confirmed')
    })
    const isSettled = (): boolean => outcome !== undefined
    if (!lagging.has(name) && (await changed.until(isSettled, NOTICE_MS))) return false
    // An unreachable member must not delay every release of a lease. So keep the old deadline if
    // the member has not acknowledged our previous notice. After that deadline, each release sends
    // just one notice, in case the member is back.
    const deadline = lagging.get(name) ?? until
    lagging.set(name, deadline)
    const id = instanceId + (++this.notices).toString(36)
    const noted = (): void => {
      if (lagging.has(name)) lagging.set(name, undefined)
      settle('noted')
    }
    do membership.notify(name, id, noted)
    while (clock.now() < deadline && !(await changed.until(isSettled, NOTICE_MS)))
    clock.after(isSettled() ? 0 : TIMEOUT_MS, () => membership.forgetNotice(id))
    return outcome === 'noted'
  }

  private fetchSoon(from: string): void {
    const { senders } = this
    const isPlanned = senders.size > 0
    senders.add(from)
    if (isPlanned) return
    const fetching = Promise.resolve(this.fetching).then(async () => {
      const names = [...senders]
      senders.clear()
      await Promise.all(names.map((name) => this.fetchWritesOf(name)))
      if (this.fetching === fetching) this.fetching = undefined
    })
    this.fetching = fetching
  }

  /**
   * Fetches a member's writes. If the writer is gone or does not answer, fetches from all other
   * members, since one of them has confirmed the writes.
   */
  private async fetchWritesOf(writer: string): Promise<void> {
    const { membership, view } = this.node
    if (await this.fetchFrom(writer)) return
    const others = membership.peers
      .map(({ name }) => name)
      .filter((name) => name !== writer && !view.isAgent(name))
    const fetched = await Promise.all(others.map((name) => this.fetchFrom(name)))
    if (this.node.isClosed || (fetched.length > 0 && !fetched.includes(false))) return
    this.warn(
      `This process could not fetch what ${writer} wrote to maps under a lock, singleton or object. Work under its next lease may read older values.`,
    )
  }

  private async fetchFrom(name: string): Promise<boolean> {
    const { node, silent } = this
    const isResponsive = (): boolean => node.canReach(name) && !node.membership.isStuck(name)
    if (silent.has(name) && !isResponsive()) return false
    const answer = node.requests
      .transfer(name, FETCH, undefined, FETCH_TIMEOUT_MS)
      .catch(() => false)
    let result: unknown
    do result = await within(node.clock, TIMEOUT_MS, answer)
    while (result === undefined && isResponsive())
    if (result === true) silent.delete(name)
    else if (node.membership.get(name) !== undefined) silent.add(name)
    return result === true
  }

  private warn(text: string): void {
    const { clock, logger } = this.node
    if (!this.warnings.admit(clock.now())) return
    logger.warn(`${text} A process may be paused, blocked or cut off.`)
  }
}

/** Resolves with true as soon as any promise resolves with true, and with false if none does. */
function anyHolds(answers: readonly Promise<boolean>[]): Promise<boolean> {
  return new Promise((resolve) => {
    const all = answers.map(async (answer) => (await answer) && resolve(true))
    void Promise.all(all).then(() => resolve(false))
  })
}

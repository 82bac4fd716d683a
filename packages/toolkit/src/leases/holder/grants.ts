// A lease request that timed out may still reach the store at any later time. It must not affect a
// lease that was granted in the meantime. Holder ids prevent that, because a request can only
// change the lease of the holder that it names. Each attempt uses a new holder id. If the attempt
// gets no answer, no work ever runs under that id, so its late request is harmless.
import { Expiring } from '../../common/expiring.ts'
import type { InitialCopy } from '../../node/initial-copy.ts'
import type { HolderClock } from '../store/holder-clock.ts'
import { type HeldLease, type LeaseRequest, MAX_NAMES } from '../store/lease-store.ts'
import type { Backend } from './backend.ts'

/**
 * The maximum number of unanswered requests to remember. If a forgotten request did get its lease,
 * that lease simply expires.
 */
const MAX_UNANSWERED = 20_000

/** Requests leases from the store, with a new holder id for each attempt. */
export class Grants {
  private readonly clock: HolderClock
  private readonly backend: Backend
  private readonly copy: InitialCopy
  /** The latest unanswered request for each name. The store may have granted it. */
  private readonly unanswered = new Expiring<{ holder: string; endsAt: number }>(MAX_UNANSWERED)

  constructor(clock: HolderClock, backend: Backend, copy: InitialCopy) {
    this.clock = clock
    this.backend = backend
    this.copy = copy
  }

  /**
   * Makes one attempt to acquire a lease on each name. The duration of each granted lease is
   * measured from `sentAt`.
   *
   * Rejects if the store gives no answer. Also rejects while this process is still copying the
   * shared maps, because its work would miss the previous holder's writes.
   */
  async acquire(
    names: readonly string[],
  ): Promise<{ leases: (HeldLease | undefined)[]; sentAt: number }> {
    const before = this.copy.obstacle()
    if (before !== undefined) throw new Error(before)
    const doubtful = this.unansweredOf(names)
    const taken = doubtful.length > 0 ? await this.withdraw(doubtful) : undefined
    const wanted = names.filter((name) => taken?.has(name) !== true)
    // The first check of the store can take seconds, which must not count against the new lease.
    if (!this.backend.isVerified) await this.backend.decide((store) => store.verify())
    const sentAt = this.clock.now()
    const leases = await this.send(
      wanted.map((name) => ({ name, holder: this.backend.newHolder() })),
    )
    // Check again that this process has copied the shared maps. While the request was in flight,
    // gossip may have found members whose maps it has yet to copy.
    const after = this.copy.obstacle()
    if (after !== undefined) {
      await Promise.all(leases.flatMap((lease) => (lease ? this.backend.release(lease) : [])))
      throw new Error(after)
    }
    const byName = new Map(wanted.map((name, index) => [name, leases[index]]))
    return { leases: names.map((name) => byName.get(name)), sentAt }
  }

  /**
   * Withdraws the unanswered requests of a stopping process, which makes no further attempt that
   * would do so. Never rejects, because a lease that cannot be released expires.
   */
  async withdrawUnanswered(): Promise<void> {
    const requests = this.unansweredOf([...this.unanswered.keys()])
    await this.withdraw(requests.slice(-MAX_NAMES)).catch(() => undefined)
  }

  private unansweredOf(names: readonly string[]): LeaseRequest[] {
    const now = this.clock.now()
    return names.flatMap((name) => {
      const holder = this.unanswered.get(now, name)?.holder
      return holder === undefined ? [] : { name, holder }
    })
  }

  /**
   * Releases the leases that the store may have granted to unanswered requests. A release needs the
   * lease's token, so each request is first sent again to get that token.
   *
   * Returns the names whose leases belong to other holders. Our requests for those names stay in
   * `unanswered`, because a delayed copy may still reach the store.
   */
  private async withdraw(requests: readonly LeaseRequest[]): Promise<Set<string>> {
    const leases = await this.send(requests)
    const own = leases.filter((lease) => lease !== undefined)
    for (const { name } of own) this.unanswered.delete(name)
    await Promise.all(own.map((lease) => this.backend.release(lease)))
    return new Set(requests.flatMap(({ name }, index) => (leases[index] ? [] : name)))
  }

  private async send(requests: readonly LeaseRequest[]): Promise<(HeldLease | undefined)[]> {
    if (requests.length === 0) return []
    try {
      const grants = await this.backend.decide((store, signal) => store.acquire(requests, signal))
      return requests.map((request, index) => grants[index] && { ...request, ...grants[index] })
    } catch (error) {
      const now = this.clock.now()
      const endsAt = now + this.backend.leaseMs
      for (const { name, holder } of requests) this.unanswered.set(now, name, { holder, endsAt })
      throw error
    }
  }
}

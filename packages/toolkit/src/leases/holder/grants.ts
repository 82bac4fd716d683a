// A statement whose answer never came may still reach the store, at any later time. It names a holder,
// and stores act only on that holder's lease. So no late statement can touch a later grant, as long as
// work runs only under a holder that was named in exactly one request, and that request was answered.
import { Expiring } from '../../common/expiring.ts'
import type { InitialCopy } from '../../node/initial-copy.ts'
import type { HolderClock } from '../store/holder-clock.ts'
import type { HeldLease, LeaseRequest } from '../store/lease-store.ts'
import type { Backend } from './backend.ts'

/** Forgetting a request only means that its lease, if it got one, has to run out. */
const MAX_UNANSWERED = 20_000

/** Asks the store for leases, each time under a new holder. */
export class Grants {
  private readonly clock: HolderClock
  private readonly backend: Backend
  private readonly copy: InitialCopy
  /** The latest request without an answer, by name. It may have got the lease. */
  private readonly unanswered = new Expiring<{ holder: string; endsAt: number }>(MAX_UNANSWERED)

  constructor(clock: HolderClock, backend: Backend, copy: InitialCopy) {
    this.clock = clock
    this.backend = backend
    this.copy = copy
  }

  /** Makes one attempt, and rejects if there was no decision. The leases count from `sentAt`. */
  async acquire(
    names: readonly string[],
  ): Promise<{ leases: (HeldLease | undefined)[]; sentAt: number }> {
    const before = this.copy.obstacle()
    if (before !== undefined) throw new Error(before)
    const doubtful = this.unansweredOf(names)
    const taken = doubtful.length > 0 ? await this.withdraw(doubtful) : undefined
    const wanted = names.filter((name) => taken?.has(name) !== true)
    const sentAt = this.clock.now()
    const leases = await this.send(
      wanted.map((name) => ({ name, holder: this.backend.newHolder() })),
    )
    // Gossip may have found the others while the request was on its way.
    const after = this.copy.obstacle()
    if (after !== undefined) {
      await Promise.all(leases.flatMap((lease) => (lease ? this.backend.release(lease) : [])))
      throw new Error(after)
    }
    const byName = new Map(wanted.map((name, index) => [name, leases[index]]))
    return { leases: names.map((name) => byName.get(name)), sentAt }
  }

  private unansweredOf(names: readonly string[]): LeaseRequest[] {
    const now = this.clock.now()
    return names.flatMap((name) => {
      const holder = this.unanswered.get(now, name)?.holder
      return holder === undefined ? [] : { name, holder }
    })
  }

  /**
   * Repeats unanswered requests to learn their tokens, and releases what they get. Returns the names
   * that others hold, whose requests may still arrive later.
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

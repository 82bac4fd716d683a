import { HearsayError } from '../common/errors.ts'
import { Condition } from '../common/timing.ts'
import type { Feature } from '../node/feature.ts'
import type { ClusterNode } from '../node/node.ts'
import { Backend } from './backend.ts'
import { Holding } from './holding.ts'
import type { HeldLease, LeaseRequest } from './lease-store.ts'

/** All leases are renewed at once, and a link takes only so many requests. */
const MAX_NAMES = 5_000
const RETRY_MS = 100
const RELEASE_RETRY_MS = 500

/** @throws HearsayError ERR_OVERLOAD if a process with this many locks or singletons gets no more */
export function checkRoom(count: number, what: string): void {
  if (count < MAX_NAMES) return
  throw new HearsayError(
    'ERR_OVERLOAD',
    `A process can have ${MAX_NAMES} ${what} at once. Nothing ran.`,
  )
}

/** Acquires, renews and releases the leases of this process. One call renews all of them. */
export class Leases implements Feature {
  private readonly node: ClusterNode
  private readonly backend: Backend
  private readonly holdings = new Set<Holding>()
  private readonly due: Condition
  private isRenewing = false
  private hasStopped = false

  constructor(node: ClusterNode) {
    this.node = node
    this.backend = node.use(Backend)
    this.due = new Condition(node.clock)
    // New acceptors should hear from the holder itself before the old ones are gone.
    node.view.changes.add(() => this.due.notify())
  }

  /** Makes one attempt, and rejects if there was no decision. Each holding has to be released. */
  async acquire(requests: readonly LeaseRequest[]): Promise<(Holding | undefined)[]> {
    const { clock } = this.node
    const { obstacle, leaseMs } = this.backend
    if (obstacle !== undefined) throw new Error(obstacle)
    const sentAt = clock.now()
    const grants = await this.backend.decide((store, signal) => store.acquire(requests, signal))
    const holdings = grants.map(
      (grant, index) => grant && new Holding(clock, { ...requests[index], ...grant }),
    )
    const granted = holdings.filter((holding) => holding !== undefined)
    // After a pause too little of the lease is left. A retry by the same holder extends it.
    if (granted.length > 0 && (this.hasStopped || clock.now() - sentAt > leaseMs / 2)) {
      throw new Error('The lease was granted too late.')
    }
    for (const holding of granted) {
      holding.extend(sentAt, leaseMs)
      this.holdings.add(holding)
    }
    if (!this.isRenewing) void this.renewAll()
    return holdings
  }

  /** It never rejects: a lease that cannot be released expires. */
  async release(holding: Holding): Promise<void> {
    holding.end()
    const expiresAt = this.node.clock.now() + this.backend.leaseMs
    if (this.holdings.delete(holding)) await this.free(holding.held, expiresAt)
  }

  /** The others take a goodbye as the release of all leases, so the work is aborted first. */
  stop(): void {
    this.hasStopped = true
    for (const holding of this.holdings) holding.lose('this process has left the cluster')
    this.holdings.clear()
  }

  flush(): void {
    this.stop()
  }

  /** Retries go on in the background, so that a short outage does not cost others a whole lease. */
  private async free(held: HeldLease, expiresAt: number): Promise<void> {
    const { clock } = this.node
    if (this.hasStopped || clock.now() >= expiresAt) return
    await this.backend
      .decide((store, signal) => store.release(held, signal))
      .catch(() => clock.after(RELEASE_RETRY_MS, () => void this.free(held, expiresAt)))
  }

  private async renewAll(): Promise<void> {
    this.isRenewing = true
    let isRenewed = true
    while (this.holdings.size > 0) {
      await this.due.wait(isRenewed ? this.backend.leaseMs / 4 : RETRY_MS)
      isRenewed = await this.renew([...this.holdings].filter(({ lost }) => lost === undefined))
    }
    this.isRenewing = false
  }

  private async renew(holdings: readonly Holding[]): Promise<boolean> {
    if (holdings.length === 0) return true
    const { leaseMs } = this.backend
    const sentAt = this.node.clock.now()
    const held = holdings.map((holding) => holding.held)
    const results = await this.backend
      .decide((store, signal) => store.renew(held, signal), leaseMs / 3)
      .catch(() => undefined)
    if (results === undefined) return false
    for (const [index, holding] of holdings.entries()) {
      if (!this.holdings.has(holding)) continue
      if (results[index]) holding.extend(sentAt, leaseMs)
      else holding.lose('the store no longer lists this holder')
    }
    return true
  }
}

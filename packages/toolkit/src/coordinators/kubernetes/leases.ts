import { systemClock } from '@hearsay/memberlist/internal'
import type {
  ClaimRequest,
  Grant,
  HeldLease,
  LeaseRequest,
  LeaseStore,
} from '../../leases/store/lease-store.ts'
import { LONGEST_CLAIM_MS, storedName } from '../records.ts'
import { type Caller, unavailable } from './api.ts'
import type { LeaseObjects, LeaseRecord } from './lease-objects.ts'
import type { ServerClock } from './server-clock.ts'

/** How far the clocks of several API servers may differ without harm to a lease. */
const SERVER_SKEW_MS = 30_000
/**
 * The maximum number of cached Lease records. Evicting one usually just costs an extra request, or
 * delays a takeover. Before a lease's first renewal, it can also lose the lease's token (see
 * `ifHeld`).
 */
const MAX_REMEMBERED = 10_000
const MAX_ATTEMPTS = 8
const CHANGED = Symbol('The Lease was changed since it was read.')

type Decide<Result> = (record: LeaseRecord | undefined) => Promise<Result | typeof CHANGED>

/**
 * The lease store on Kubernetes. It keeps one Lease object for each name, and picks the winner
 * among competing processes by compare-and-swap.
 */
export class KubernetesLeases implements LeaseStore {
  readonly leaseMs: number
  private readonly objects: LeaseObjects
  private readonly clock: ServerClock
  /** The latest known version of each lease, and when this process first saw it. */
  private readonly seen = new Map<string, { record: LeaseRecord; since: number }>()

  constructor(objects: LeaseObjects, clock: ServerClock, leaseMs: number) {
    this.objects = objects
    this.clock = clock
    this.leaseMs = leaseMs
  }

  claim({ name, holder, ttlMs, ageMs }: ClaimRequest, signal: AbortSignal): Promise<boolean> {
    const calledAt = systemClock.now() - ageMs
    const write = { name, holder, durationMs: Math.min(ttlMs, LONGEST_CLAIM_MS) }
    return this.decide(name, { signal }, async (record) => {
      const isOwn = record?.holder === storedName(holder)
      const expiresAt = record?.expiresAt ?? Number.NEGATIVE_INFINITY
      if (isOwn && expiresAt >= this.clock.earliest(systemClock.now()) + write.durationMs)
        return true
      if (!isOwn && expiresAt > this.clock.earliest(calledAt)) return false
      return (await this.objects.write(record, write, { signal })) !== undefined || CHANGED
    })
  }

  acquire(requests: readonly LeaseRequest[], signal: AbortSignal): Promise<(Grant | undefined)[]> {
    return Promise.all(
      requests.map(({ name, holder }) =>
        this.decide<Grant | undefined>(name, { signal }, async (record) => {
          const isOwn = record?.holder === storedName(holder)
          if (record !== undefined && !isOwn && !this.hasExpired(name, record)) return undefined
          const token = isOwn ? record.token : undefined
          // Renewals have their own connections. Send this write as a renewal, so that the first real
          // renewal finds a connection already open.
          const written = await this.extend(
            record,
            { name, holder, token },
            { signal, isRenewal: true },
          )
          return written === undefined ? CHANGED : { token: written.token }
        }),
      ),
    )
  }

  renew(leases: readonly HeldLease[], signal: AbortSignal): Promise<boolean[]> {
    const caller = { signal, isRenewal: true }
    return Promise.all(
      leases.map((lease) =>
        this.ifHeld(lease, caller, async (record) => {
          return (await this.extend(record, lease, caller)) !== undefined
        }),
      ),
    )
  }

  async release(lease: HeldLease, signal: AbortSignal): Promise<void> {
    const remove = async (record: LeaseRecord): Promise<boolean> => {
      if (record.finalizers.length === 0) return await this.objects.delete(record, signal)
      // With a finalizer, a deleted Lease would stay and keep its holder, so clear the holder
      // instead.
      const ended = { name: lease.name, holder: '', durationMs: 0 }
      return (await this.objects.write(record, ended, { signal })) !== undefined
    }
    if (await this.ifHeld(lease, { signal }, remove)) this.seen.delete(lease.name)
  }

  /**
   * As in client-go, a lease has expired once we have seen it unchanged for its whole duration.
   * This needs no common clock. But a process that tries only once cannot watch the lease for that
   * long. So a lease has also expired if the server's clock is well past its expiry.
   */
  private hasExpired(name: string, record: LeaseRecord): boolean {
    const since = this.remember(name, record)
    const now = systemClock.now()
    if (now - since >= record.durationMs) return true
    return this.clock.earliest(now) >= record.expiresAt + SERVER_SKEW_MS
  }

  private async extend(
    record: LeaseRecord | undefined,
    lease: LeaseRequest & { readonly token: bigint | undefined },
    caller: Caller,
  ): Promise<LeaseRecord | undefined> {
    const { name, holder, token } = lease
    const write = { name, holder, token, durationMs: this.leaseMs }
    const written = await this.objects.write(record, write, caller)
    if (written !== undefined) this.remember(name, written)
    return written
  }

  /**
   * Applies a change if the lease is still held. It first tries the cached version of the Lease,
   * which usually saves a read.
   */
  private async ifHeld(
    { name, holder, token }: HeldLease,
    caller: Caller,
    change: (record: LeaseRecord) => Promise<boolean>,
  ): Promise<boolean> {
    const attempt: Decide<boolean> = async (record) => {
      if (record?.holder !== storedName(holder)) return false
      // Until the first renewal, we read the token from the Lease's resource version. But that
      // version also changes when a Kubernetes controller adds a label, and the token would no
      // longer match. So use the cached token unless hearsay has written the Lease since.
      const known = this.seen.get(name)?.record
      if ((known?.writeId === record.writeId ? known : record).token !== token) return false
      return (await change(record)) || CHANGED
    }
    if ((await attempt(this.seen.get(name)?.record)) === true) return true
    return this.decide(name, caller, attempt)
  }

  private async decide<Result>(name: string, caller: Caller, by: Decide<Result>): Promise<Result> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const result = await by(await this.objects.read(name, caller))
      if (result !== CHANGED) return result
    }
    throw unavailable(`${MAX_ATTEMPTS} writes in a row to one Lease met a conflict`)
  }

  /** Caches a record, and returns the time at which this process first saw that write. */
  private remember(name: string, record: LeaseRecord): number {
    const known = this.seen.get(name)
    if (known?.record.writeId === record.writeId) return known.since
    const since = systemClock.now()
    this.seen.delete(name)
    this.seen.set(name, { record, since })
    const [oldest] = this.seen.keys()
    if (this.seen.size > MAX_REMEMBERED) this.seen.delete(oldest)
    return since
  }
}

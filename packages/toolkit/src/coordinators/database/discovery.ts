import { randomUUID } from 'node:crypto'
import { isLoopback } from '@hearsay/input'
import { endpointText, systemClock } from '@hearsay/memberlist/internal'
import type { Discovery, DiscoveryContext } from '../../discovery/discovery.ts'
import type { CoordinatorContext } from '../../leases/store/coordinator.ts'
import { withDeadline } from '../deadline.ts'

/** How long a process's row in the member table stays valid after each lookup. */
export const LISTED_MS = 20_000
/** How many addresses of expired rows a new process tries. */
export const MAX_EXPIRED = 32
const WITHDRAW_TIMEOUT_MS = 1_000

export interface MemberRow {
  readonly address: string
  /** When the row expires, by the database's clock. The unit depends on the database. */
  readonly expiry: number
}

/** The database table in which the processes of one application list their addresses. */
export interface MemberTable {
  /**
   * Writes this instance's row, and returns the live rows of the other instances. They must be read
   * after this instance's first row was committed, or two new processes could each seem alone.
   */
  register(instance: string, address: string, signal: AbortSignal): Promise<MemberRow[]>
  /**
   * Ends the idle transactions that called `fence` for a lease that has since expired. It is called
   * after a lookup, and the lookup must not wait for it to finish.
   */
  endFences?(signal: AbortSignal): Promise<void>
  /** Returns the addresses of the `MAX_EXPIRED` most recently expired rows, newest first. */
  expired(signal: AbortSignal): Promise<string[]>
  /**
   * Deletes an instance's row. If the driver allows it, the statement is sent before this returns,
   * because the process may be exiting.
   */
  remove(instance: string, signal: AbortSignal): Promise<unknown>
}

/**
 * Finds the other processes through the database. Each process keeps one row with its address.
 * Every lookup renews that row, which otherwise expires after `LISTED_MS`.
 */
export class DatabaseDiscovery implements Discovery {
  readonly description: string
  private readonly table: MemberTable
  private readonly instance = randomUUID()
  private readonly context: CoordinatorContext
  private isRegistered = false
  /**
   * The lookup in progress. `withdraw` waits for it, because a lookup could recreate our row just
   * after it was deleted.
   */
  private pending: Promise<unknown> | undefined
  /**
   * A twin is another process that lists the same address as ours. This is the latest expiry among
   * the twins' rows at the previous lookup, or NaN if there were none.
   */
  private twinExpiry = Number.NaN
  private hasWarned = false
  private expired: Promise<string[]> | undefined
  private firstListedAt: number | undefined
  private ending: Promise<unknown> | undefined

  constructor(description: string, table: MemberTable, context: CoordinatorContext) {
    this.description = description
    this.table = table
    this.context = context
  }

  /**
   * Reads the addresses in the expired member rows, and caches them. If this database is a clone or
   * a restored backup, those processes may still be running and using the original. So we try to
   * join them, but only for `LISTED_MS`. That is as long as we would keep trying a killed process
   * before its row expires.
   */
  readExpired(): Promise<string[]> {
    this.expired ??= this.table.expired(new AbortController().signal).catch((error: unknown) => {
      this.expired = undefined
      throw error
    })
    return this.expired
  }

  lookup({ host, port, suggest }: DiscoveryContext): Promise<string[]> {
    // Do not pass on the caller's signal. `withdraw` must be able to wait until this lookup has
    // really finished on the server.
    const listing = this.list(endpointText(host, port), new AbortController().signal, suggest)
    const ended = (): void => {
      if (this.pending === pending) this.pending = undefined
    }
    const pending = listing.then(ended, ended)
    this.pending = pending
    return listing
  }

  async withdraw(): Promise<void> {
    const { table, instance, isRegistered, pending } = this
    const remove = async (signal: AbortSignal): Promise<void> => {
      if (isRegistered) await table.remove(instance, signal)
      if (pending) await pending.then(() => table.remove(instance, signal))
      this.isRegistered = false
    }
    // If the database is unreachable, the row expires by itself.
    await withDeadline(new AbortController().signal, remove, WITHDRAW_TIMEOUT_MS).catch(
      () => undefined,
    )
  }

  private async list(
    own: string,
    signal: AbortSignal,
    suggest: DiscoveryContext['suggest'],
  ): Promise<string[]> {
    const rows = await this.table.register(this.instance, own, signal)
    this.isRegistered = true
    const twins = rows.filter(({ address }) => address === own).map(({ expiry }) => expiry)
    this.watchTwin(own, twins.length > 0 ? Math.max(...twins) : Number.NaN)
    const listed = new Set([own, ...rows.map(({ address }) => address)])
    const expired = new Set(await this.readExpired())
    // Run only one `endFences` at a time, or a locked lease table would fill the connection pool.
    // The next lookup tries again.
    this.ending ??= Promise.allSettled([this.table.endFences?.(signal)]).then(
      () => (this.ending = undefined),
    )
    this.firstListedAt ??= systemClock.now()
    if (systemClock.now() < this.firstListedAt + LISTED_MS) {
      suggest?.([...expired.difference(listed)])
    }
    return [...listed]
  }

  /**
   * Warns if a process on another machine advertises our address, since each of the two would
   * silently assume that it is alone. A crashed predecessor also leaves a row with our address, but
   * does not renew it, so only a renewed row counts.
   */
  private watchTwin(address: string, expiry: number): void {
    const isRenewed = expiry > this.twinExpiry
    this.twinExpiry = expiry
    if (!isRenewed || this.hasWarned) return
    this.hasWarned = true
    const advice = isLoopback(address)
      ? 'If the machines can reach each other, set HEARSAY_KEY to the same key everywhere, and do not bind to loopback.'
      : 'Set HEARSAY_ADVERTISE to an address that the others can reach.'
    this.context.warn(
      `A process on another machine also advertises ${address}, so no messages pass between the two. ${advice}`,
    )
  }
}

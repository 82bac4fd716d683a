import { randomUUID } from 'node:crypto'
import { endpointText } from '@hearsay/memberlist/internal'
import type { Discovery, DiscoveryContext } from '../../discovery/discovery.ts'
import { isLoopback } from '../../discovery/loopback.ts'
import type { CoordinatorContext } from '../../leases/coordinator.ts'
import { withDeadline } from '../deadline.ts'
import { storedName } from '../records.ts'
import type { Database, Statement } from './database.ts'

const WITHDRAW_TIMEOUT_MS = 1_000

const lookupSql = (schema: string): string => `
  WITH registered AS (
    INSERT INTO ${schema}.hearsay_members (app, instance, address, expires_at)
    VALUES ($1, $2, $3, now() + interval '20 s')
    ON CONFLICT (app, instance) DO UPDATE SET address = $3, expires_at = excluded.expires_at)
  SELECT address, extract(epoch FROM max(expires_at)) AS expiry FROM ${schema}.hearsay_members
  WHERE app = $1 AND instance <> $2 AND expires_at > now() GROUP BY address`

/** Each process keeps one row with its address, which expires after four missed lookups. */
export class PostgresDiscovery implements Discovery {
  readonly description = 'PostgreSQL'
  private readonly database: Database
  private readonly key: readonly [app: string, instance: string]
  private readonly context: CoordinatorContext
  private isRegistered = false
  /** The running lookup, which may write the row again after it was deleted. */
  private pending: Promise<unknown> | undefined
  /** When the latest row of another process with our address expired, at the previous lookup. */
  private twinExpiry = Number.NaN
  private hasWarned = false

  constructor(database: Database, context: CoordinatorContext) {
    this.database = database
    this.context = context
    this.key = [storedName(context.app), randomUUID()]
  }

  lookup({ host, port }: DiscoveryContext): Promise<string[]> {
    // It is not aborted, so that `withdraw` can tell when it has ended on the server.
    const listing = this.list(endpointText(host, port), new AbortController().signal)
    const ended = (): void => {
      if (this.pending === pending) this.pending = undefined
    }
    const pending = listing.then(ended, ended)
    this.pending = pending
    return listing
  }

  /** The statement is sent before this returns, so that it also works while the process exits. */
  async withdraw(): Promise<void> {
    const { isRegistered, pending } = this
    const statement: Statement = (schema) => ({
      text: `DELETE FROM ${schema}.hearsay_members WHERE app = $1 AND instance = $2`,
      values: [...this.key],
    })
    const remove = async (signal: AbortSignal): Promise<void> => {
      if (isRegistered) await this.database.query(statement, signal, true)
      if (pending) await pending.then(() => this.database.query(statement, signal, true))
      this.isRegistered = false
    }
    // If the database is away, the row expires.
    await withDeadline(new AbortController().signal, remove, WITHDRAW_TIMEOUT_MS).catch(
      () => undefined,
    )
  }

  private async list(own: string, signal: AbortSignal): Promise<string[]> {
    const values = [...this.key, own]
    const statement: Statement = (schema) => ({ text: lookupSql(schema), values })
    // The first row is committed before reading, or two new processes could each seem alone.
    if (!this.isRegistered) await this.database.query(statement, signal)
    this.isRegistered = true
    const rows = await this.database.query<'address' | 'expiry'>(statement, signal)
    this.watchTwin(own, Number(rows.find(({ address }) => address === own)?.expiry))
    return [...new Set([own, ...rows.map(({ address }) => address)])]
  }

  /**
   * A predecessor that crashed leaves a row with our address too, but does not renew it. One that is
   * renewed comes from another machine, and each of the two would silently take itself for the only one.
   */
  private watchTwin(address: string, expiry: number): void {
    const isRenewed = expiry > this.twinExpiry
    this.twinExpiry = expiry
    if (!isRenewed || this.hasWarned) return
    this.hasWarned = true
    const advice = isLoopback(address)
      ? 'Set HEARSAY_KEY to the same key everywhere, and do not bind to loopback.'
      : 'Set HEARSAY_ADVERTISE to an address that the others can reach.'
    this.context.warn(
      `A process on another machine also advertises ${address}, so no messages pass between the two. ${advice}`,
    )
  }
}

import { randomUUID } from 'node:crypto'
import { endpointText } from '@hearsay/memberlist/internal'
import type { Discovery, DiscoveryContext } from '../../discovery/discovery.ts'
import { isLoopback } from '../../discovery/loopback.ts'
import type { CoordinatorContext } from '../../leases/coordinator.ts'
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
  /** When the latest row of another process with our address expired, at the previous lookup. */
  private twinExpiry = Number.NaN
  private hasWarned = false

  constructor(database: Database, context: CoordinatorContext) {
    this.database = database
    this.context = context
    this.key = [storedName(context.app), randomUUID()]
  }

  async lookup({ host, port, signal }: DiscoveryContext): Promise<string[]> {
    const own = endpointText(host, port)
    const values = [...this.key, own]
    const statement: Statement = (schema) => ({ text: lookupSql(schema), values })
    // The first row is committed before reading, or two new processes could each seem alone.
    if (!this.isRegistered) await this.database.query(statement, signal)
    this.isRegistered = true
    const rows = await this.database.query<'address' | 'expiry'>(statement, signal)
    this.watchTwin(own, Number(rows.find(({ address }) => address === own)?.expiry))
    return [...new Set([own, ...rows.map(({ address }) => address)])]
  }

  async withdraw(): Promise<void> {
    if (!this.isRegistered) return
    this.isRegistered = false
    const statement: Statement = (schema) => ({
      text: `DELETE FROM ${schema}.hearsay_members WHERE app = $1 AND instance = $2`,
      values: [...this.key],
    })
    // If the database is away, the row expires.
    await this.database.query(statement, AbortSignal.timeout(WITHDRAW_TIMEOUT_MS)).catch(() => [])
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

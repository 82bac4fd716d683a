import { randomUUID } from 'node:crypto'
import { endpointText } from '@hearsay/memberlist/internal'
import type { Discovery, DiscoveryContext } from '../../discovery/discovery.ts'
import { storedName } from '../records.ts'
import type { Database, Statement } from './database.ts'

const WITHDRAW_TIMEOUT_MS = 1_000

const lookupSql = (schema: string): string => `
  WITH registered AS (
    INSERT INTO ${schema}.hearsay_members (app, instance, address, expires_at)
    VALUES ($1, $2, $3, now() + interval '20 s')
    ON CONFLICT (app, instance) DO UPDATE SET address = $3, expires_at = excluded.expires_at)
  SELECT address FROM ${schema}.hearsay_members WHERE app = $1 AND instance <> $2 AND expires_at > now()
  UNION SELECT $3`

/** Each process keeps one row with its address, which expires after four missed lookups. */
export class PostgresDiscovery implements Discovery {
  readonly description = 'PostgreSQL'
  private readonly database: Database
  private readonly key: readonly [app: string, instance: string]
  private isRegistered = false

  constructor(database: Database, app: string) {
    this.database = database
    this.key = [storedName(app), randomUUID()]
  }

  async lookup({ host, port, signal }: DiscoveryContext): Promise<string[]> {
    const values = [...this.key, endpointText(host, port)]
    const statement: Statement = (schema) => ({ text: lookupSql(schema), values })
    // The first row is committed before reading, or two new processes could each seem alone.
    if (!this.isRegistered) await this.database.query(statement, signal)
    this.isRegistered = true
    const rows = await this.database.query<'address'>(statement, signal)
    return rows.map(({ address }) => address)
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
}

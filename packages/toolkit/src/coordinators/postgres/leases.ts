import { systemClock } from '@hearsay/memberlist/internal'
import type {
  ClaimRequest,
  Grant,
  HeldLease,
  LeaseRequest,
  LeaseStore,
  ReleasedLease,
} from '../../leases/store/lease-store.ts'
import { IdleFences } from '../database/idle-fences.ts'
import type { Database, Statement } from './database.ts'
import { resources } from './fence.ts'
import { Heartbeats } from './heartbeats.ts'
import { endIdleFences } from './idle-fences.ts'
import { TOKEN_FLOOR } from './sweep.ts'

const claimSql = (schema: string): string => `
  INSERT INTO ${schema}.hearsay_claims AS claim (app, name, holder, expires_at)
  VALUES ($1, $2, $3, clock_timestamp() + $4 * interval '1 ms')
  ON CONFLICT (app, name) DO UPDATE SET holder = $3,
    expires_at = greatest(claim.expires_at, excluded.expires_at)
  WHERE claim.holder = $3 OR claim.expires_at <= now() - $5 * interval '1 ms'
  RETURNING 1`

// Fencing tokens are derived from the clock, so that they keep growing after a failover that lost
// the last writes.
const CLOCK_TOKEN = '(extract(epoch FROM clock_timestamp()) * 1e6)::bigint'

// A new holder must not get a lease while a fenced transaction is open. A plain upsert would ignore
// the lock that `fence` holds, so we first lock each existing row FOR UPDATE. We skip rows that we
// cannot lock, and rows that appear during the statement.
//
// If any lease is not granted, the result also lists the requested leases that were expired or
// released. Those rows have no token. A fenced transaction may be blocking them, so the caller
// checks for one.
function acquireSql(schema: string): string {
  const tokenOf = (key: string): string =>
    `SELECT token FROM ${schema}.hearsay_leases WHERE (app, name) = (${key})`
  return `
    WITH won AS (INSERT INTO ${schema}.hearsay_leases AS lease (app, name, holder, expires_at, token)
    SELECT $1::text, name, holder, clock_timestamp() + $4 * interval '1 ms',
      greatest(${CLOCK_TOKEN}, (${tokenOf(TOKEN_FLOOR)}) + 1)
    FROM unnest($2::text[], $3::text[]) AS wanted (name, holder)
    WHERE (${tokenOf('$1, wanted.name')}) IS NULL
      OR (${tokenOf('$1, wanted.name')}
        AND (holder IS NULL OR holder = wanted.holder OR expires_at <= clock_timestamp())
        FOR UPDATE SKIP LOCKED) IS NOT NULL
    ORDER BY name
    ON CONFLICT (app, name) DO UPDATE SET holder = excluded.holder, expires_at = excluded.expires_at,
      token = CASE WHEN lease.holder = excluded.holder THEN lease.token
        ELSE greatest(lease.token + 1, excluded.token) END
    WHERE (${tokenOf('$1, excluded.name')}) IS NOT NULL
    RETURNING name, token)
    SELECT name, token, current_user AS role FROM won
    UNION ALL SELECT name, NULL, NULL FROM unnest($2::text[]) AS wanted (name)
    WHERE (SELECT count(*) FROM won) < cardinality($2::text[])
      AND (${tokenOf('$1, wanted.name')} AND (holder IS NULL OR expires_at <= now())) IS NOT NULL`
}

// Builds a condition that matches the leases of a batch that are still held. It locks the rows in
// order, because a renewal and a release could otherwise deadlock. We avoid a join: if it was
// planned while the table was small, it takes quadratic time.
const isHeldSql = (schema: string): string => `app = $1 AND name = ANY (ARRAY(
  SELECT name FROM ${schema}.hearsay_leases
  WHERE app = $1 AND name = ANY ($2) AND $3::jsonb ? concat_ws(E'\\n', name, holder, token)
  ORDER BY name FOR NO KEY UPDATE))`

const renewSql = (schema: string): string => `
  UPDATE ${schema}.hearsay_leases
  SET expires_at = greatest(expires_at, clock_timestamp() + $4 * interval '1 ms')
  WHERE ${isHeldSql(schema)}
  RETURNING concat_ws(E'\\n', name, holder, token) AS lease`

// A release does not wait for the disk. If a crash undoes it, the lease merely has to expire.
const releaseSql = (schema: string, which: string): string => `
  UPDATE ${schema}.hearsay_leases SET holder = NULL, expires_at = clock_timestamp()
  WHERE ${which}
  RETURNING set_config('synchronous_commit', 'off', true)`

/**
 * The lease store on PostgreSQL. Every call is one statement, and only the database's clock decides
 * what has expired.
 */
export class PostgresLeases implements LeaseStore {
  readonly leaseMs: number
  readonly heartbeats: Heartbeats
  private readonly database: Database
  private readonly app: string
  private readonly idleFences: IdleFences

  constructor(database: Database, app: string, leaseMs: number) {
    this.database = database
    this.app = app
    this.leaseMs = leaseMs
    this.heartbeats = new Heartbeats(database, app, leaseMs)
    this.idleFences = new IdleFences((names) => endIdleFences(database, { app, leaseMs }, names))
  }

  async claim({ name, holder, ttlMs, ageMs }: ClaimRequest, signal: AbortSignal): Promise<boolean> {
    const calledAt = systemClock.now() - ageMs
    const key = [this.app, name, holder]
    const statement: Statement = (schema) => ({
      name: 'hearsay_claim',
      text: claimSql(schema),
      values: [...key, ttlMs, systemClock.now() - calledAt],
    })
    return (await this.database.query(statement, signal)).length > 0
  }

  async acquire(
    requests: readonly LeaseRequest[],
    signal: AbortSignal,
  ): Promise<(Grant | undefined)[]> {
    const { app, leaseMs } = this
    const watcher = this.heartbeats.id
    const [names, holders] = columnsOf(requests)
    let schema = ''
    const rows = await this.database.query<'name' | 'token' | 'role'>((found) => {
      schema = found
      const values = [app, names, holders, leaseMs]
      return { name: 'hearsay_acquire', text: acquireSql(schema), values }
    }, signal)
    const won = new Map(rows.filter(({ token }) => token).map((row) => [row.name, row]))
    if (won.size > 0) this.database.expectRenewals()
    this.idleFences.close(rows.map(({ name }) => name).filter((name) => !won.has(name)))
    return names.map((name) => {
      const row = won.get(name)
      if (row === undefined) return undefined
      const resource = resources.of({ schema, app, name, leaseMs, role: row.role, watcher })
      return { token: BigInt(row.token), resource }
    })
  }

  async renew(leases: readonly HeldLease[], signal: AbortSignal): Promise<boolean[]> {
    const keys = leases.map(keyOf)
    const values = [...this.batchOf(leases), this.leaseMs]
    const statement: Statement = (schema) => ({ text: renewSql(schema), values })
    const rows = await this.database.query<'lease'>(statement, signal, true)
    this.database.expectRenewals()
    const renewed = new Set(rows.map(({ lease }) => lease))
    return keys.map((key) => renewed.has(key))
  }

  async release(lease: ReleasedLease, signal: AbortSignal): Promise<void> {
    this.heartbeats.released(lease)
    const { name, holder, token } = lease
    const values = [this.app, name, holder, String(token)]
    const which = 'app = $1 AND name = $2 AND holder = $3 AND token = $4'
    await this.database.query(
      (schema) => ({ name: 'hearsay_release', text: releaseSql(schema, which), values }),
      signal,
    )
  }

  async releaseAll(leases: readonly ReleasedLease[], signal: AbortSignal): Promise<void> {
    for (const lease of leases) this.heartbeats.released(lease)
    const values = this.batchOf(leases)
    await this.database.query(
      (schema) => ({ text: releaseSql(schema, isHeldSql(schema)), values }),
      signal,
    )
  }

  /** Returns the parameters $1 to $3 of `isHeldSql`. */
  private batchOf(leases: readonly HeldLease[]): unknown[] {
    const keys = Object.fromEntries(leases.map((lease) => [keyOf(lease), true]))
    return [this.app, leases.map(({ name }) => name), JSON.stringify(keys)]
  }
}

/**
 * Identifies one grant of a lease. A line break is a safe separator, because stored names never
 * contain one.
 */
function keyOf({ name, holder, token }: HeldLease): string {
  return `${name}\n${holder}\n${token}`
}

function columnsOf(requests: readonly LeaseRequest[]): [names: string[], holders: string[]] {
  return [requests.map(({ name }) => name), requests.map(({ holder }) => holder)]
}

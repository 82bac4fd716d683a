// Claims and leases on MySQL. Each lease has two rows with the same token: the lease row and the
// guard row. InnoDB has no lock that blocks a new holder but allows a renewal. So `fence` locks the
// guard row, which only a new holder changes.
import { randomUUID } from 'node:crypto'
import { systemClock } from '@hearsay/memberlist/internal'
import type {
  ClaimRequest,
  Grant,
  HeldLease,
  LeaseRequest,
  LeaseStore,
} from '../../leases/store/lease-store.ts'
import { IdleFences } from '../database/idle-fences.ts'
import { after, bytes, type Database, idOf, microsecondsOf, NOW } from './database.ts'
import { resources } from './fence.ts'
import { endIdleFences } from './idle-fences.ts'
import { TOKEN_FLOOR } from './sweep.ts'

/**
 * Builds a derived table of one call's requests. They are sorted by id, so that rows are always
 * locked in the same order.
 */
function wantedSql(rows: readonly RequestedLease[]): string {
  const json = JSON.stringify(rows.toSorted((one, other) => (one.id < other.id ? -1 : 1)))
  // Wrap the JSON_TABLE in a subquery, because MySQL rejects a locking clause such as FOR UPDATE
  // directly on it.
  return `(SELECT * FROM JSON_TABLE(CONVERT(${bytes(json)} USING utf8mb4), '$[*]' COLUMNS (
    id VARBINARY(64) PATH '$.id', name VARBINARY(2000) PATH '$.name',
    holder VARBINARY(2000) PATH '$.holder', token BIGINT PATH '$.token')) AS json) AS wanted`
}

interface RequestedLease extends Partial<LeaseRequest> {
  readonly id: string
  readonly token?: string
}

/**
 * Joins a lease's row by primary key. Without the optimizer hints, MySQL could scan a small table,
 * and so lock the rows of other leases.
 */
const join = (part: 'lease' | 'guard', id = 'UNHEX(wanted.id)'): string => `
  STRAIGHT_JOIN hearsay_leases AS ${part} FORCE INDEX (PRIMARY)
    ON ${part}.part = '${part}' AND ${part}.id = ${id}`

const IS_FREE = `(lease.holder IS NULL OR lease.expires_at <= ${NOW})`
// Fencing tokens are derived from the clock, so that they keep growing after a failover that lost
// the last writes.
const NEW_TOKEN = `GREATEST(${microsecondsOf(NOW)},
  COALESCE((SELECT value + 1 FROM hearsay_stores WHERE id = ${TOKEN_FLOOR}), 0))`

// The LIMIT is not meant as a limit: it makes the server finish the subquery, which locks the free
// rows, before it updates them. SKIP LOCKED leaves out the leases that an open transaction has
// locked with `fence`.
function acquireSql(wanted: string, app: string, leaseMs: number): string {
  return `
    SELECT ${microsecondsOf(after(leaseMs))} AS expiry;
    UPDATE (
      SELECT lease.id, wanted.holder, IF(lease.holder = wanted.holder, lease.token,
        GREATEST(lease.token + 1, ${NEW_TOKEN})) AS token
      FROM ${wanted} ${join('lease')} ${join('guard')}
      WHERE ${IS_FREE} OR lease.holder = wanted.holder
      LIMIT 1000000 FOR UPDATE SKIP LOCKED) AS won ${join('lease', 'won.id')} ${join('guard', 'won.id')}
    SET lease.holder = won.holder, lease.token = won.token, guard.token = won.token,
      lease.expires_at = ${after(leaseMs)};
    INSERT IGNORE INTO hearsay_leases (part, id, app, name, holder, token, expires_at)
    SELECT parts.part, UNHEX(wanted.id), ${bytes(app)}, wanted.name,
      IF(parts.part = 'lease', wanted.holder, NULL), ${NEW_TOKEN}, ${after(leaseMs)}
    FROM ${wanted}, (SELECT 'lease' AS part UNION ALL SELECT 'guard') AS parts
    WHERE NOT EXISTS (SELECT 1 FROM hearsay_leases WHERE part = 'lease' AND id = UNHEX(wanted.id))
    ORDER BY wanted.id, parts.part DESC;
    SELECT wanted.id, lease.token, lease.holder = wanted.holder AS is_own, ${IS_FREE} AS is_free,
      ${microsecondsOf('lease.expires_at')} AS expiry
    FROM ${wanted} ${join('lease')}`
}

const IS_HELD = 'lease.holder = wanted.holder AND lease.token = wanted.token'

// GREATEST keeps the expiry from moving backwards. A statement uses the time at which it began, and
// a later renewal may have finished first.
function renewSql(wanted: string, leaseMs: number): string {
  return `
    UPDATE ${wanted} ${join('lease')}
    SET lease.expires_at = GREATEST(lease.expires_at, ${after(leaseMs)}) WHERE ${IS_HELD};
    SELECT wanted.id, wanted.token FROM ${wanted} ${join('lease')} WHERE ${IS_HELD}`
}

/**
 * The lease store on MySQL. Every call is one round trip, so that a busy process gets its answer in
 * time. Only the database's clock decides what has expired. Results are read back with a SELECT,
 * because the count of affected rows depends on a connection flag.
 */
export class MysqlLeases implements LeaseStore {
  /** The key under which this store's database is registered in `watchers`, for `fence`. */
  readonly watcher = randomUUID()
  readonly leaseMs: number
  private readonly database: Database
  private readonly app: string
  private readonly idleFences: IdleFences

  constructor(database: Database, app: string, leaseMs: number) {
    this.database = database
    this.app = app
    this.leaseMs = leaseMs
    this.idleFences = new IdleFences((ids) => endIdleFences(database, { app, leaseMs }, ids))
  }

  async claim({ name, holder, ttlMs, ageMs }: ClaimRequest, signal: AbortSignal): Promise<boolean> {
    const calledAt = systemClock.now() - ageMs
    const [id, own] = [`x'${idOf(this.app, name)}'`, bytes(holder)]
    // MySQL evaluates assignments in order, so the one for `expires_at` sees the new `holder`.
    const statement = (): string => `
      INSERT INTO hearsay_claims (id, app, name, holder, expires_at)
      VALUES (${id}, ${bytes(this.app)}, ${bytes(name)}, ${own}, ${after(ttlMs)})
      ON DUPLICATE KEY UPDATE
        holder = IF(expires_at <= ${after(calledAt - systemClock.now())}, ${own}, holder),
        expires_at = IF(holder = ${own}, GREATEST(expires_at, ${after(ttlMs)}), expires_at);
      SELECT 1 FROM hearsay_claims WHERE id = ${id} AND holder = ${own}`
    return (await this.database.query(statement, signal)).length > 0
  }

  async acquire(
    requests: readonly LeaseRequest[],
    signal: AbortSignal,
  ): Promise<(Grant | undefined)[]> {
    const { app, leaseMs } = this
    const wanted = requests.map(({ name, holder }) => ({ id: idOf(app, name), name, holder }))
    let schema = ''
    const [min, ...rows] = await this.database.query<
      'id' | 'token' | 'is_own' | 'is_free' | 'expiry'
    >((found) => {
      schema = found
      return acquireSql(wantedSql(wanted), app, leaseMs)
    }, signal)
    // Count a lease as won only if this attempt has extended it. The holder may still own a lease
    // from an earlier attempt. If that lease's row was locked, our UPDATE skipped it, and the lease
    // may expire soon.
    const won = rows.filter((row) => row.is_own === '1' && +row.expiry >= +min.expiry)
    if (won.length > 0) this.database.expectRenewals()
    this.idleFences.close(rows.filter((row) => row.is_free === '1').map(({ id }) => id))
    const tokens = new Map(won.map(({ id, token }) => [id, BigInt(token)]))
    return wanted.map(({ id, name }) => {
      const token = tokens.get(id)
      if (token === undefined) return undefined
      return { token, resource: resources.of({ schema, id, name, leaseMs, watcher: this.watcher }) }
    })
  }

  async renew(leases: readonly HeldLease[], signal: AbortSignal): Promise<boolean[]> {
    const wanted = this.batchOf(leases)
    const statement = (): string => renewSql(wantedSql(wanted), this.leaseMs)
    const rows = await this.database.query<'id' | 'token'>(statement, signal, true)
    this.database.expectRenewals()
    const renewed = new Set(rows.map(({ id, token }) => id + token))
    return wanted.map(({ id, token }) => renewed.has(id + token))
  }

  async release({ name, holder, token }: HeldLease, signal: AbortSignal): Promise<void> {
    const statement = `
      UPDATE hearsay_leases SET holder = NULL, expires_at = ${NOW}
      WHERE part = 'lease' AND id = x'${idOf(this.app, name)}'
        AND holder = ${bytes(holder)} AND token = ${token}`
    await this.database.query(() => statement, signal)
  }

  async releaseAll(leases: readonly HeldLease[], signal: AbortSignal): Promise<void> {
    const statement = `
      UPDATE ${wantedSql(this.batchOf(leases))} ${join('lease')}
      SET lease.holder = NULL, lease.expires_at = ${NOW} WHERE ${IS_HELD}`
    await this.database.query(() => statement, signal)
  }

  private batchOf(leases: readonly HeldLease[]): Required<Omit<RequestedLease, 'name'>>[] {
    return leases.map(({ name, holder, token }) => {
      return { id: idOf(this.app, name), holder, token: String(token) }
    })
  }
}

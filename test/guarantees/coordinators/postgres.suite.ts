import { Socket } from 'node:net'
import { inspect } from 'node:util'
import type { Coordinator } from 'hearsay'
import { fence, postgres, schemaSql } from 'hearsay/postgres'
import pg from 'pg'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { LocalPostgres } from '../../../scripts/testing/local-postgres.ts'
import { defer, startPostgres } from '../../support/index.ts'
import { PASSWORD, startPgbouncer, urlAt, ways } from './pgbouncer.ts'
import { conforms, connect, firstClaim, job, never, openClient, sql, unique } from './support.ts'

let server: LocalPostgres
let ports: Awaited<ReturnType<typeof startPgbouncer>>

beforeAll(async () => {
  server = await startPostgres('max_connections=300', 'shared_preload_libraries=pg_stat_statements')
  ports = await startPgbouncer(server, 5)
})

async function recordAt(coordinator: Coordinator, warn = vi.fn()) {
  return await (await connect(coordinator, 'shop', warn)).registry?.read(never())
}

async function newDatabase(setting?: string) {
  const name = unique()
  await sql(server.url, `CREATE DATABASE ${name}`)
  if (setting !== undefined) await sql(server.url, `ALTER DATABASE ${name} SET ${setting}`)
  return name
}

async function holding(url: string) {
  const app = unique()
  const { leases } = await connect(postgres(url, { leaseMs: 600_000 }), app)
  const acquire = async (holder: string) =>
    (await leases.acquire([{ name: 'lock', holder }], never()))[0]
  const lease = { name: 'lock', holder: 'one', token: 0n, ...(await acquire('one')) }
  const client = await openClient(url)
  onTestFinished(() => client.end())
  const expire = () => sql(url, 'UPDATE hearsay_leases SET expires_at = now() WHERE app = $1', app)
  return { leases, lease, acquire, client, expire }
}

async function age(app: string, durationMs: number) {
  for (const table of ['hearsay_claims', 'hearsay_leases']) {
    const text = `UPDATE ${table} SET expires_at = expires_at - $2 * interval '1 ms' WHERE app = $1`
    await sql(server.url, text, app, durationMs)
  }
}

describe.each(ways)('the PostgreSQL coordinator, connected %s,', (way) => {
  const url = (database?: string, login?: string) => urlAt(ports[way], database, login)

  // No stall outlasts these leases. postgres-servers.suite.ts lets short ones really expire.
  conforms(() => postgres(url(), { leaseMs: 300_000 }), 0, age)

  it.each([
    ['read committed', undefined],
    ['serializable', undefined],
    ['serializable', 'jobs'],
  ])(
    'lets 16 processes start at once on an empty database (isolation level: %s, schema: %s)',
    async (level, schema) => {
      const database = await newDatabase(`default_transaction_isolation = '${level}'`)
      const ids = new Set()
      const results = await Promise.all(
        Array.from({ length: 16 }, async (_, index) => {
          const { leases, registry } = await connect(postgres(url(database), { schema }), 'shop')
          ids.add((await registry?.read(never()))?.id)
          return leases.claim({ ...job, holder: String(index) }, never())
        }),
      )
      expect([results.filter(Boolean).length, ids.size]).toEqual([1, 1])
    },
  )

  it.each([undefined, 'Our "jobs"'])(
    'prints the SQL that an administrator must run when its role may not create the tables (schema: %s)',
    async (schema) => {
      const database = await newDatabase()
      await sql(url(database), 'REVOKE CREATE ON SCHEMA public FROM PUBLIC')
      const limited = postgres(url(database, `limited:${PASSWORD}`), { schema })
      const [sentence, statements] = String(await firstClaim(limited).catch(String)).split('may: ')
      expect(sentence).toContain("role limited may not create hearsay's tables")
      await sql(url(database), statements)
      expect(await firstClaim(limited)).toBe(true)
      const { registry, leases } = await connect(limited, 'shop')
      expect(await registry?.read(never())).toMatchObject({ isEstablished: false })
      await registry?.setEstablished(true, never())
      expect(await recordAt(limited)).toMatchObject({ isEstablished: true })
      const [grant] = await leases.acquire([{ name: 'lock', holder: 'one' }], never())
      const client = await openClient(url(database))
      defer(() => client.end())
      await client.query('BEGIN')
      await fence(client, { token: 0n, ...grant })
      await client.query('COMMIT')
      const quoted = client.escapeIdentifier(schema ?? 'public')
      await sql(url(database), `REVOKE DELETE ON ALL TABLES IN SCHEMA ${quoted} FROM limited`)
      await expect(firstClaim(limited)).rejects.toThrow(/may not use .* GRANT .* TO limited;$/)
    },
  )

  it('reports a wrong password in one sentence, without showing it', async () => {
    const coordinator = postgres(url('postgres', 'limited:mistyped'))
    const error = await firstClaim(coordinator).catch((thrown: unknown) => thrown)
    expect(String(error)).toMatch(/with these settings: password authentication failed[^.\n]*\.$/)
    expect(inspect([error, coordinator], { depth: 9, showHidden: true })).not.toContain('mistyped')
  })

  it('does not grant a lease to a new holder while a fenced transaction is open, but still lets the current holder renew it', async () => {
    const { leases, lease, acquire, client, expire } = await holding(url())
    await client.query('BEGIN')
    await fence(client, lease)
    expect(await leases.renew([lease], never())).toEqual([true])
    await expire()
    expect(await acquire('two')).toBeUndefined()
    await client.query('COMMIT')
    expect(await acquire('two')).toBeDefined()
  })

  it.each(['READ COMMITTED', 'REPEATABLE READ'])(
    'rejects the fenced transaction of a former lease holder: %s',
    async (level) => {
      const { lease, acquire, client, expire } = await holding(url())
      await client.query(`BEGIN ISOLATION LEVEL ${level}; SELECT 1`)
      await expire()
      await acquire('two')
      await expect(fence(client, lease)).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
    },
  )

  it('ends the fenced transaction of a frozen holder', async () => {
    const { lease, acquire, client, expire } = await holding(url())
    await client.query('BEGIN')
    await fence(client, lease, { idleTimeoutMs: 200 })
    await expire()
    await expect.poll(() => acquire('two')).toBeDefined()
    await expect(client.query('COMMIT')).rejects.toThrow()
  })

  it('refuses to fence outside a transaction', async () => {
    const { lease, client } = await holding(url())
    await expect(fence(client, lease)).rejects.toThrow('needs an open transaction')
  })

  it('sets a fillfactor on the lease table, unless the table already has one or is locked', async () => {
    const database = await newDatabase()
    const [owner, warn] = [await openClient(urlAt(server.port, database)), vi.fn()]
    defer(() => owner.end())
    const startAfter = async (statements: string, login?: string) => {
      await owner.query(statements)
      const connection = await connect(postgres(url(database, login)), unique(), warn)
      expect(await connection.leases.claim(job, never())).toBe(true)
      await connection.close()
      const options = "SELECT reloptions FROM pg_class WHERE relname = 'hearsay_leases'"
      return (await owner.query(options)).rows[0].reloptions
    }
    const limited = `limited:${PASSWORD}`
    const migration = `${schemaSql} GRANT ALL ON ALL TABLES IN SCHEMA public TO limited`
    expect(await startAfter(migration, limited)).toEqual(['fillfactor=10'])
    expect(await startAfter('ALTER TABLE hearsay_leases SET (fillfactor = 70)')).toEqual([
      'fillfactor=70',
    ])
    expect(await startAfter('ALTER TABLE hearsay_leases RESET (fillfactor)', limited)).toBeNull()
    // A vacuum takes this lock.
    expect(await startAfter('BEGIN; LOCK hearsay_leases IN SHARE UPDATE EXCLUSIVE MODE')).toBeNull()
    // A backup, a fence and a renewal take this one or weaker ones.
    expect(await startAfter('COMMIT; BEGIN; LOCK hearsay_leases IN ROW EXCLUSIVE MODE')).toEqual([
      'fillfactor=10',
    ])
    expect(warn).not.toHaveBeenCalled()
  })

  it("leaves the settings of the application's sessions alone", async () => {
    const database = await newDatabase()
    await firstClaim(postgres(url(database)))
    expect(await sql(url(database), 'SHOW statement_timeout')).toEqual([{ statement_timeout: '0' }])
  })
})

it('the PostgreSQL coordinator names the database in its error if that database does not exist', async () => {
  await expect(firstClaim(postgres(urlAt(server.port, 'shpo')))).rejects.toThrow(
    'PostgreSQL cannot be used with these settings: database "shpo" does not exist.',
  )
})

it('the PostgreSQL coordinator gives each schema and each copy of a database an identity of its own', async () => {
  const [database, copy] = [await newDatabase(), unique()]
  const url = urlAt(server.port, database)
  const first = await connect(postgres(url), 'shop')
  const record = await first.registry?.read(never())
  expect(record?.location).toBe(
    `the schema public of the database ${database} at 127.0.0.1:${server.port}`,
  )
  await first.close()
  await sql(server.url, `CREATE DATABASE ${copy} TEMPLATE ${database}`)
  const same = [
    postgres(urlAt(ports['behind pgbouncer'], database)),
    postgres(url, { schema: 'public' }),
  ]
  const others = [postgres(urlAt(server.port, copy)), postgres(`${url}?hearsay_schema=staging`)]
  for (const each of same) expect((await recordAt(each))?.id).toBe(record?.id)
  for (const each of others) expect((await recordAt(each))?.id).not.toBe(record?.id)
})

it("the PostgreSQL coordinator warns, and keeps its own schema, when Prisma's `schema` parameter names another schema or another schema has hearsay tables", async () => {
  const url = urlAt(server.port, await newDatabase())
  const warningsWith = async (query: string) => {
    const warn = vi.fn()
    const record = await recordAt(postgres(url + query), warn)
    return [/schema (\w+)/.exec(record?.location ?? '')?.[1], ...warn.mock.calls.flat()]
  }
  await sql(url, 'CREATE SCHEMA staging')
  expect(await warningsWith('?schema=public')).toEqual(['public'])
  expect(await warningsWith('?schema=staging')).toEqual([
    'public',
    expect.stringContaining('ignores schema=staging'),
  ])
  expect(await warningsWith('?schema=staging&hearsay_schema=staging')).toEqual(['staging'])
  expect(await warningsWith('')).toEqual([
    'public',
    expect.stringContaining('there are more in staging'),
  ])
})

it('the PostgreSQL coordinator reads fencing tokens although the application has set pg.defaults.binary', async () => {
  defer(() => Object.assign(pg.defaults, { binary: false }))
  Object.assign(pg.defaults, { binary: true })
  const { leases, lease } = await holding(server.url)
  expect(await leases.renew([lease], never())).toEqual([true])
})

it('the PostgreSQL coordinator refuses a setting that the server does not know', async () => {
  await expect(
    firstClaim(postgres(`${server.url}?options=-c%20serch_path%3Dshop`)),
  ).rejects.toThrow(/cannot be used with these settings: .*serch_path/)
})

it('the PostgreSQL coordinator warns if commits are not durable', async () => {
  const warn = vi.fn()
  const url = urlAt(server.port, await newDatabase('synchronous_commit = off'))
  await (await connect(postgres(url), 'shop', warn)).leases.claim(job, never())
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('synchronous_commit off'))
})

it('the PostgreSQL coordinator lists the processes of one application until they withdraw or expire', async () => {
  const open = async (app: string) => (await connect(postgres(server.url), app)).discovery
  const [one, two, stranger] = await Promise.all(['shop', 'shop', 'blog'].map(open))
  const at = (host: string, port: number) => ({ name: 'web', host, port, signal: never() })
  const list = async () => (await one.lookup(at('127.0.0.1', 1))).toSorted()
  await stranger.lookup(at('127.0.0.1', 9))
  await two.lookup(at('127.0.0.1', 2))
  await two.lookup(at('::1', 3))
  expect(await list()).toEqual(['127.0.0.1:1', '[::1]:3'])
  await two.withdraw?.()
  expect(await list()).toEqual(['127.0.0.1:1'])
  await two.lookup(at('::1', 3))
  await sql(server.url, 'UPDATE hearsay_members SET expires_at = now()')
  expect(await list()).toEqual(['127.0.0.1:1'])
})

it.each([
  ['127.0.0.1', 'HEARSAY_KEY'],
  ['172.17.0.2', 'HEARSAY_ADVERTISE'],
])(
  'the PostgreSQL coordinator warns once when another running process registers the same address (%s)',
  async (host, setting) => {
    const [app, warn] = [unique(), vi.fn()]
    const { discovery: ours } = await connect(postgres(server.url), app, warn)
    const { discovery: theirs } = await connect(postgres(server.url), app, vi.fn())
    const self = { name: 'web', host, port: 7946, signal: never() }
    // So far the other may be a predecessor that has crashed.
    for (const each of [theirs, ours, ours])
      expect(await each.lookup(self)).toEqual([`${host}:7946`])
    expect(warn).not.toHaveBeenCalled()
    for (const each of [theirs, ours, theirs, ours]) await each.lookup(self)
    expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(setting))
  },
)

it('the PostgreSQL coordinator closes its socket when the login fails because no password was given', async () => {
  const user = unique()
  await sql(server.url, `CREATE ROLE ${user} LOGIN PASSWORD '${PASSWORD}'`)
  const socket = new Socket()
  const options = { host: '127.0.0.1', port: server.port, user, stream: () => socket }
  await expect(firstClaim(postgres(options))).rejects.toThrow('password')
  expect(socket.destroyed).toBe(true)
})

it('the PostgreSQL coordinator deletes old rows, and fencing tokens still grow if the clock was set back', async () => {
  const url = urlAt(server.port, await newDatabase())
  await firstClaim(postgres(url))
  const future = 2n ** 60n
  await sql(
    url,
    `INSERT INTO hearsay_claims SELECT 'shop', n, 'x', '2000-01-01' FROM generate_series(1, 12000) n;
    INSERT INTO hearsay_claims VALUES ('shop', 'recent', 'x', now());
    INSERT INTO hearsay_members VALUES ('shop', 'x', 'x', '2000-01-01');
    INSERT INTO hearsay_leases VALUES ('shop', 'lock', 'x', ${future}, '2000-01-01')`,
  )
  const { leases } = await connect(postgres(url), 'shop')
  const left = `SELECT name FROM hearsay_claims UNION SELECT instance FROM hearsay_members
    UNION SELECT name FROM hearsay_leases WHERE app = 'shop' ORDER BY 1 LIMIT 3`
  await expect.poll(() => sql(url, left)).toEqual([{ name: 'job' }, { name: 'recent' }])
  const [grant] = await leases.acquire([{ name: 'lock', holder: 'one' }], never())
  expect(grant?.token).toBeGreaterThan(future)
})

it('the PostgreSQL coordinator looks a lease up by index, although the table was tiny when the query was planned', async () => {
  const url = urlAt(server.port, await newDatabase())
  const connection = await connect(postgres(url), 'shop')
  const acquire = (n: number) => connection.leases.acquire([{ name: `${n}`, holder: 'x' }], never())
  await acquire(0)
  await sql(url, 'ANALYZE hearsay_leases')
  for (let n = 1; n < 500; n++) await acquire(n)
  // A session reports its statistics at the latest when it ends.
  await connection.close()
  const statistics = `SELECT n_tup_ins::int AS written, seq_tup_read + idx_tup_fetch < 5000 AS cheap
    FROM pg_stat_user_tables WHERE relname = 'hearsay_leases'`
  await expect.poll(() => sql(url, statistics)).toEqual([{ written: 500, cheap: true }])
})

it.each([
  [false, 'SELECT'],
  [true, 'REVOKE SELECT ON pg_locks FROM PUBLIC'],
  [true, 'REVOKE EXECUTE ON FUNCTION pg_lock_status FROM PUBLIC'],
])(
  'when no transaction is fenced, a member lookup skips scanning the lease table unless the database role may not read pg_locks (scans: %s, setup: %s)',
  async (scans, setup) => {
    const database = await newDatabase()
    const url = urlAt(server.port, database)
    await sql(
      url,
      `CREATE EXTENSION pg_stat_statements; GRANT CREATE ON SCHEMA public TO limited; ${setup}`,
    )
    const limited = postgres(urlAt(server.port, database, `limited:${PASSWORD}`), {
      leaseMs: 600_000,
    })
    const { leases, discovery } = await connect(limited, unique(), vi.fn())
    await leases.acquire([{ name: 'lock', holder: 'one' }], never())
    await discovery.lookup({ name: 'web', host: '127.0.0.1', port: 1, signal: never() })
    const statistics = `SELECT shared_blks_hit + shared_blks_read > 0 AS scans
    FROM pg_stat_statements JOIN pg_database ON oid = dbid WHERE datname = $1 AND query LIKE $2`
    await expect.poll(() => sql(url, statistics, database, '%AND token > %')).toEqual([{ scans }])
  },
)

it('the PostgreSQL coordinator warns when lease renewals stay slow, and names the likely cause', async () => {
  const [url, warn] = [urlAt(server.port, await newDatabase()), vi.fn()]
  const { leases } = await connect(postgres(url, { leaseMs: 1_000 }), unique(), warn)
  const lease = { name: 'lock', holder: 'one' }
  const [grant] = await leases.acquire([lease], never())
  await sql(
    url,
    `CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.3); RETURN NEW; END';
    CREATE TRIGGER slow BEFORE UPDATE ON hearsay_leases FOR EACH ROW EXECUTE FUNCTION slow()`,
  )
  while (warn.mock.calls.length === 0) await leases.renew([{ ...lease, ...grant }], never())
  expect(warn.mock.calls.join()).toMatch(/^PostgreSQL keeps taking over 167 ms .* pg_dump/)
})

it('the PostgreSQL coordinator lists the processes while the table of leases is locked', async () => {
  const url = urlAt(ports.directly, await newDatabase())
  const { leases, discovery } = await connect(postgres(url))
  await leases.claim(job, never())
  const client = await openClient(url)
  onTestFinished(() => client.end())
  await client.query('BEGIN; LOCK TABLE hearsay_leases')
  const self = { name: 'web', host: '127.0.0.1', port: 1, signal: never() }
  for (let left = 5; left > 0; left--) expect(await discovery.lookup(self)).toEqual(['127.0.0.1:1'])
})

it('the PostgreSQL coordinator cancels a blocked statement when its caller aborts, and keeps renewing leases meanwhile', async () => {
  const { leases, lease, client } = await holding(server.url)
  await client.query('BEGIN; LOCK TABLE hearsay_claims')
  const callers = Array.from({ length: 8 }, () => new AbortController())
  const claims = callers.map(({ signal }) => leases.claim(job, signal).catch(String))
  expect(await leases.renew([lease], never())).toEqual([true])
  for (const caller of callers) caller.abort()
  for (const claim of claims) expect(await claim).toContain('no answer in time')
  await client.query('ROLLBACK')
  expect(await leases.claim({ ...job, ttlMs: Number.POSITIVE_INFINITY }, never())).toBe(true)
})

// What hearsay's connections do while PostgreSQL or the process itself is in trouble.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { postgres } from 'hearsay/postgres'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { findPostgres, type LocalPostgres } from '../../../scripts/testing/local-postgres.ts'
import { defer, Process, root, startPostgres } from '../../support/index.ts'
import { variants } from '../../support/variants.ts'
import { PASSWORD, startPgbouncer, urlAt, ways } from './pgbouncer.ts'
import { connect, job, never, openClient, sql, unique } from './support.ts'

let server: LocalPostgres
let ports: Awaited<ReturnType<typeof startPgbouncer>>

beforeAll(async () => {
  server = await startPostgres()
  ports = await startPgbouncer(server, 50)
})

async function holding(url: string, warn = vi.fn()) {
  const app = unique()
  const { leases } = await connect(postgres(url, { leaseMs: 600_000 }), app, warn)
  const [grant] = await leases.acquire([{ name: 'lock', holder: 'one' }], never())
  return { app, leases, lease: { name: 'lock', holder: 'one', token: 0n, ...grant } }
}

async function sessions(where: string) {
  const [{ count }] = await sql(
    server.url,
    `SELECT count(*)::int FROM pg_stat_activity WHERE ${where}`,
  )
  return count
}

async function setStandby(name: string) {
  await sql(server.url, `ALTER SYSTEM SET synchronous_standby_names = '${name}'`)
  await sql(server.url, 'SELECT pg_reload_conf()')
}

describe.each(ways)('the PostgreSQL coordinator, connected %s,', (way) => {
  it('cancels the commits of aborted calls while a synchronous standby is down, and names the standby as the cause', async () => {
    const warn = vi.fn()
    const name = unique()
    const { leases, lease } = await holding(`${urlAt(ports[way])}?application_name=${name}`, warn)
    const waiting = () => sessions("wait_event = 'SyncRep'")
    defer(() => setStandby(''))
    await setStandby('away')
    // The setting takes effect a moment later.
    const commits = () => leases.renew([lease], AbortSignal.timeout(500)).then(Boolean, () => false)
    await expect.poll(async () => !(await commits()) && warn.mock.calls.length > 0).toBe(true)
    for (let round = 0; round < 4; round++) {
      await expect.poll(waiting).toBe(0)
      const caller = new AbortController()
      const claims = [1, 2, 3, 4, 5].map(() =>
        leases.claim({ ...job, name: unique() }, caller.signal),
      )
      const calls = [...claims, leases.renew([lease], caller.signal)].map((call) =>
        call.catch(String),
      )
      await expect.poll(waiting).toBe(4)
      caller.abort()
      for (const call of calls) expect(await call).toContain('wait for a synchronous standby')
    }
    await expect.poll(waiting).toBe(0)
    // The pooler keeps idle sessions of its own.
    if (way === 'directly')
      await expect.poll(() => sessions(`application_name = '${name}'`)).toBeLessThanOrEqual(4)
    await setStandby('')
    expect(await leases.renew([lease], never())).toEqual([true])
  })

  it('cancels a statement that waits for a locked table, also when the coordinator is closed', async () => {
    const connection = await connect(postgres(urlAt(ports[way])))
    await connection.leases.claim(job, never())
    const client = await openClient(server.url)
    defer(() => client.end())
    await client.query('BEGIN; LOCK TABLE hearsay_claims')
    const waiting = () => sessions("wait_event_type = 'Lock' AND query LIKE '%AS claim%'")
    const claim = connection.leases.claim(job, never()).catch(String)
    await expect.poll(waiting).toBe(1)
    await connection.close()
    expect(await claim).toContain('was closed')
    await expect.poll(waiting).toBe(0)
  })

  it('sends a lease renewal at once, and accepts the reply even if the event loop was blocked in the meantime', async () => {
    const { app, leases, lease } = await holding(`${urlAt(ports[way])}?query_timeout=1`)
    await expect.poll(() => sessions("application_name = 'hearsay' AND state = 'active'")).toBe(0)
    await sql(server.url, 'UPDATE hearsay_leases SET expires_at = now() WHERE app = $1', app)
    const renewal = leases.renew([lease], never())
    const untilRenewed = `DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM hearsay_leases
      WHERE app = '${app}' AND expires_at > clock_timestamp()) LOOP PERFORM pg_sleep(0.01); END LOOP; END $$`
    const psql = join(findPostgres() ?? '', 'psql')
    execFileSync(psql, ['-c', untilRenewed, server.url], { timeout: 60_000 })
    expect(await renewal).toEqual([true])
  })

  it.each(
    variants(
      ['calls process.exit', 'process.exit()'],
      ['runs out of work', ''],
      ['gets SIGTERM', 'process.kill(process.pid); setInterval(() => {}, 1000)'],
      ['throws', 'throw new Error()'],
    ),
  )('removes a script from the members table when the script %s', async (_, ending) => {
    const app = unique()
    const program = `import { joinCluster } from 'hearsay'
      const cluster = await joinCluster({ logger: false })
      await cluster.ready({ members: 1 })
      console.log(await cluster.lock('import', () => 'ran'))
      await new Promise((go) => process.stdin.once('end', go).resume()); ${ending}`
    const env = { HEARSAY_LABEL: app, HEARSAY_COORDINATOR: urlAt(ports[way]) }
    const command = [process.execPath, '--input-type=module', '-e', program]
    const script = new Process(command, { env, cwd: root })
    const rows = () => sql(server.url, 'SELECT FROM hearsay_members WHERE app = $1', app)
    await script.printed('ran')
    expect(await rows()).toHaveLength(1)
    script.child.stdin?.end()
    await script.ended
    // Only the process deletes its row so soon: the sweep comes after two minutes.
    await expect.poll(rows, { timeout: 30_000 }).toHaveLength(0)
  })
})

// pgbouncer 1.18 dies if the sender of a request to cancel hangs up before the server has taken it.
it('the PostgreSQL coordinator does not crash pgbouncer when the server is slow to accept a cancel request', async () => {
  const name = unique()
  const url = urlAt(ports['behind pgbouncer'])
  const connection = await connect(postgres(`${url}?application_name=${name}`))
  await connection.leases.claim(job, never())
  const client = await openClient(server.url)
  defer(() => client.end())
  const count = async (where: string) => {
    await client.query('SELECT pg_stat_clear_snapshot()')
    return (await client.query(`SELECT FROM pg_stat_activity WHERE ${where}`)).rowCount
  }
  // The sweep that follows the first claim may wait for the table too.
  const isClaim = `application_name = '${name}' AND query LIKE '%AS claim%'`
  const waiting = () => count(`wait_event_type = 'Lock' AND ${isClaim}`)
  await client.query('BEGIN; LOCK TABLE hearsay_claims')
  const caller = new AbortController()
  const claim = connection.leases.claim(job, caller.signal).catch(String)
  await expect.poll(waiting).toBe(1)
  defer(() => server.signal('SIGCONT'))
  server.signal('SIGSTOP')
  const forwarded = () => ports.pooler.stderr.split('started sending cancel request').length
  const before = forwarded()
  caller.abort()
  await claim
  await expect.poll(forwarded).toBeGreaterThan(before)
  await connection.close()
  server.signal('SIGCONT')
  await expect.poll(waiting).toBe(0)
  expect(await sql(url, 'SELECT 1 AS one')).toEqual([{ one: 1 }])
})

it('the PostgreSQL coordinator keeps renewing leases when it is allowed only one connection, and reports the connection limit when it is allowed none', async () => {
  await sql(server.url, 'CREATE DATABASE shop OWNER limited')
  await sql(server.url, 'ALTER ROLE limited CONNECTION LIMIT 1')
  const { leases, lease } = await holding(urlAt(server.port, 'shop', `limited:${PASSWORD}`))
  for (let round = 0; round < 3; round++) {
    const claims = [1, 2, 3, 4].map(() => leases.claim({ ...job, name: unique() }, never()))
    expect(await leases.renew([lease], never())).toEqual([true])
    expect(await Promise.all(claims)).toEqual([true, true, true, true])
  }
  await sql(server.url, 'ALTER ROLE limited CONNECTION LIMIT 0')
  await sql(
    server.url,
    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'limited'",
  )
  await expect
    .poll(() => leases.renew([lease], never()).catch(String))
    .toContain('too many connections')
})

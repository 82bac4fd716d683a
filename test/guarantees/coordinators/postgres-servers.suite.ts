// PostgreSQL in the tests of every database, with a standby, and with a snapshot beside the last release.
import { chownSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { findPostgres, type LocalPostgres } from '../../../scripts/testing/local-postgres.ts'
import { buildLastRelease } from '../../compatibility/upgrade/release.ts'
import {
  defer,
  freePort,
  type Member,
  run,
  startMember,
  startPostgres,
  startServer,
  temporaryFolder,
} from '../../support/index.ts'
import { IS_ALL, slowIt } from '../../support/variants.ts'
import { checkBackoff } from './backoff.ts'
import { appAt, checkFailover, testDatabase } from './every-database.ts'
import type { LocalServer } from './local-server.ts'
import { addressOf, hostOf, urlOf } from './replicas.ts'
import { checkDrizzlePush } from './schema-tools.ts'
import { atPort, nameOf } from './server-name.ts'
import { sql, unique } from './support.ts'

let postgres: LocalPostgres
let server: LocalServer

/** @param flags With `-R` the new server is a standby. */
async function startBackup(...flags: string[]) {
  const [name, port] = [unique(), await freePort()]
  const program = (file: string) => join(findPostgres() ?? '', file)
  const options = { ...postgres.user, cwd: temporaryFolder() }
  if (postgres.user.uid !== undefined) chownSync(options.cwd, postgres.user.uid, 0)
  const backup = ['-D', name, '-d', postgres.url, '-c', 'fast', '-N', '-X', 'fetch', ...flags]
  await run([program('pg_basebackup'), ...backup], options)
  const settings = ['-p', String(port), '-h', '0.0.0.0', '-k', '', '-F']
  await startServer([program('postgres'), '-D', name, ...settings], port, options)
  const url = atPort(postgres.url, port)
  await expect.poll(() => sql(url, 'SELECT')).toHaveLength(1)
  return { port, url }
}

beforeAll(async () => {
  postgres = await startPostgres()
  const url = urlOf(postgres)
  const newDatabase = async () => {
    const name = unique()
    await sql(url, `CREATE DATABASE ${name}`)
    return url.replace(/postgres$/, name)
  }
  const [start, crash] = [() => postgres.start(), () => postgres.crash()]
  server = { port: postgres.port, url, start, crash, newDatabase, copy: () => startBackup() }
})

// The faults all strike within the first 500.
testDatabase('PostgreSQL', () => server, { increments: IS_ALL ? 10_000 : 500 })

it('the PostgreSQL coordinator follows a failover to a standby', async () => {
  const [name, standby] = [await nameOf(server), await startBackup('-R')]
  await checkFailover(name.url, async () => {
    const [{ lsn }] = await sql(server.url, 'SELECT pg_current_wal_lsn() AS lsn')
    const replayed = () => sql(standby.url, 'SELECT WHERE pg_last_wal_replay_lsn() >= $1', lsn)
    await expect.poll(replayed).toHaveLength(1)
    await postgres.crash()
    defer(() => postgres.start())
    await sql(standby.url, 'SELECT pg_promote()')
    name.port = standby.port
  })
})

it('the PostgreSQL coordinator backs off from a server that is down or refuses the login, and logs both', async () => {
  const role = unique()
  await sql(server.url, `CREATE ROLE ${role} LOGIN SUPERUSER`)
  const url = server.url.replace(/\/\/\w+/, `//${role}`)
  await checkBackoff({ port: server.port, url }, async () => {
    await sql(server.url, `ALTER ROLE ${role} NOLOGIN`)
    return () => sql(server.url, `ALTER ROLE ${role} LOGIN`)
  })
})

slowIt(
  'the PostgreSQL coordinator keeps its tables through a drizzle-kit push, or warns that they were dropped',
  async () => checkDrizzlePush('postgresql', await server.newDatabase()),
)

const codesOf = (member: Member) =>
  member.run((cluster) => cluster.health().reasons.map(({ code }) => code))
const claim = (member: Member, key: string) =>
  member.run((cluster, name) => cluster.claim(name, { ttlMs: 600_000 }), key)

slowIt(
  'tells a snapshot from another name of the same server, beside the last release',
  async () => {
    const checkout = await buildLastRelease()
    const app = { ...appAt(server.url), HEARSAY_JOIN: addressOf(1) }
    const start = (number: number, HEARSAY_COORDINATOR: string, more = {}) =>
      startMember({ host: hostOf(number), env: { ...app, HEARSAY_COORDINATOR }, ...more })
    const old = await start(1, server.url, { checkout })
    expect(await claim(old, 'before')).toBe(true)

    const sameServer = await start(2, (await nameOf(server)).url)
    await expect.poll(() => sameServer.run((cluster) => cluster.members.length)).toBe(2)
    expect([await claim(sameServer, 'before'), await claim(sameServer, 'a')]).toEqual([false, true])
    expect([await claim(old, 'a'), await codesOf(old), await codesOf(sameServer)]).toEqual([
      false,
      [],
      [],
    ])
    expect(old.stderr + sameServer.stderr).not.toContain('same database')

    const restored = await start(3, atPort(server.url, (await server.copy()).port))
    await expect.poll(() => restored.run((cluster) => cluster.health().ready)).toBe(true)
    expect([await claim(restored, 'b'), await claim(old, 'b')]).toEqual([false, true])
    for (const each of [old, sameServer, restored]) {
      await expect.poll(() => codesOf(each)).toEqual(['coordinator-differs'])
    }
    expect(await claim(sameServer, 'c')).toBe(true)
  },
)

// Stores what a built checkout of a release leaves behind: an agent's data directory, an export file,
// PostgreSQL's and SQLite's tables, and Kubernetes' Lease objects.
// It needs the ports 2379, 2380 and 6443.
//   node --import ./scripts/typescript.mjs test/compatibility/upgrade/write-fixtures.ts CHECKOUT test/compatibility/upgrade/fixtures/VERSION
import assert from 'node:assert'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { findPostgres } from '../../../scripts/testing/local-postgres.ts'
import { startKubernetes } from '../../guarantees/coordinators/local-kubernetes.ts'
import { withCleanup } from '../../support/cleanup.ts'
import {
  hearsayOf,
  run,
  startAgent,
  startPostgres,
  temporaryFolder,
  until,
} from '../../support/index.ts'
import { type Access, CLAIMS, KEYS, LEASES_PATH, readRecord, startHolder } from './stored.ts'

const [checkout, target] = process.argv.slice(2).map((path) => resolve(path))
const NINETY_YEARS_MS = 90 * 365 * 86_400_000

async function writeAgent() {
  const hearsay = hearsayOf(checkout)
  const options = { hearsay, env: { HEARSAY_KEY: Buffer.alloc(32, 'fixture').toString('base64') } }
  const folder = join(target, 'agent')
  const peer = await startAgent(['--name', 'peer', '--bind', '127.0.0.1:7950'], options)
  const flags = ['--name', 'kept', '--data-dir', folder, '--join', peer.gossip]
  const agent = await startAgent(flags, options)
  await agent.event({ event: 'joined' })
  const kv = (...words: string[]) => run([...hearsay, 'kv', ...words, '--http', agent.http])
  for (const [key, body] of Object.entries({ ...KEYS, deleted: 'gone' })) {
    const query = key === 'expires' ? `?ttl=${NINETY_YEARS_MS}ms` : ''
    const answer = await agent.fetch(`/v1/kv/${key}${query}`, { method: 'PUT', body })
    assert(answer.ok, await answer.text())
  }
  assert((await agent.fetch('/v1/kv/deleted', { method: 'DELETE' })).ok)
  await kv('export', join(target, 'keys.ndjson'))
  await agent.stop()
  for (const file of ['entries/LOG', 'entries/LOCK', 'lock']) {
    rmSync(join(folder, 'kv', file), { force: true })
  }
}

/** The process is killed, so its leases stay in the coordinator. */
async function fill(
  coordinator: Access,
  isEstablished = async () => (await readRecord(coordinator, checkout)).isEstablished,
) {
  const holder = await startHolder(coordinator, checkout)
  for (const key of CLAIMS) assert(await holder.call('claim', key, NINETY_YEARS_MS))
  await holder.call('tryLock', 'released')
  await holder.call('holdLock', 'held')
  await holder.call('singleton', 'outbox')
  await holder.event({ type: 'running' })
  await until('the store is established', isEstablished)
  await holder.kill()
}

async function writePostgres() {
  const { url } = await startPostgres()
  await fill({ postgres: url })
  const dump = await run([join(findPostgres(), 'pg_dump'), '--inserts', '--no-owner', url])
  // Comments, settings and commands of psql depend on the version of the server.
  const statements = dump.split('\n').filter((line) => !/^(--|\\|SET |SELECT |$)/.test(line))
  writeFileSync(join(target, 'postgres.sql'), `${statements.join('\n')}\n`)
}

async function writeSqlite() {
  const path = join(temporaryFolder(), 'leases')
  using db = new DatabaseSync(path, { timeout: 60_000 })
  const column = (sql: string) => db.prepare(sql).all().flatMap(Object.values)
  await fill({ sqlite: `sqlite:${path}` }, async () => column('SELECT established FROM stores')[0])
  const pragmas = ['application_id', 'user_version'].map(
    (name) => `PRAGMA ${name} = ${column(`PRAGMA ${name}`)[0]}`,
  )
  const inserts = column("SELECT name FROM sqlite_schema WHERE type = 'table'").flatMap((table) => {
    const values = column(`SELECT 'quote(' || name || ')' FROM pragma_table_info('${table}')`)
    const rows = column(`SELECT concat_ws(', ', ${values.join()}) FROM ${table}`)
    return rows.map((row) => `INSERT INTO ${table} VALUES (${row})`)
  })
  const schema = column('SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL')
  writeFileSync(join(target, 'sqlite.sql'), `${[...pragmas, ...schema, ...inserts].join(';\n')};\n`)
}

async function writeLeases() {
  const { access, admin } = await startKubernetes('127.0.0.1')
  await fill({ kubernetes: access })
  const { items } = JSON.parse(await admin('GET', LEASES_PATH))
  const leases = items.map(({ metadata: { name, labels, annotations }, spec }) => ({
    metadata: { name, labels, annotations },
    spec,
  }))
  writeFileSync(join(target, 'leases.json'), `${JSON.stringify(leases, null, 2)}\n`)
}

mkdirSync(target, { recursive: true })
for (const write of [writeAgent, writePostgres, writeSqlite, writeLeases]) await withCleanup(write)

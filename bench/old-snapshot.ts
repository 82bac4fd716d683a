// Idle leases on PostgreSQL while a transaction keeps one snapshot, as pg_dump does. It fails if one is lost.
//   npm run bench -- old-snapshot
import { setTimeout as delay } from 'node:timers/promises'
import pg from 'pg'
import { LocalPostgres } from '../scripts/testing/local-postgres.ts'
import type { Sample } from './old-snapshot/process.ts'
import { startChild } from './support/child.mjs'
import { median, progress, Report, readFlags, whole } from './support/report.mjs'

const TITLE = 'Leases beside an old snapshot'
const PROCESSES = 3
const PERIODS = 3
const flags = readFlags(TITLE, {
  objects: [5_100, 'idle objects of all processes together'],
  minutes: [30, 'how long the snapshot is kept'],
  rest: [2, 'minutes that are measured before and after it'],
})
const server = await LocalPostgres.create()
const [operator, backup] = [new pg.Client(server.url), new pg.Client(server.url)]
await Promise.all([operator.connect(), backup.connect()])
const program = new URL('old-snapshot/process.ts', import.meta.url)
const holders = await Promise.all(
  Array.from({ length: PROCESSES }, () => startChild(program, [server.url])),
)

async function select(expression: string): Promise<string> {
  return (await operator.query<{ value: string }>(`SELECT (${expression}) AS value`)).rows[0].value
}

const takeSamples = (): Promise<Sample[]> =>
  Promise.all(holders.map((each) => each.call<Sample>('sample')))
const walBytes = async (): Promise<number> => Number(await select("pg_current_wal_lsn() - '0/0'"))

async function measure(name: string, minutes: number): Promise<string[]> {
  progress(name)
  const walBefore = await walBytes()
  await delay(minutes * 60_000)
  const samples = await takeSamples()
  const total = (key: 'lost' | 'warnings'): number =>
    samples.reduce((sum, each) => sum + each[key], 0)
  const renewalsMs = samples.flatMap((each) => each.renewalsMs)
  if (total('lost') > 0) process.exitCode = 1
  const figures = [
    Number(
      await select(
        'SELECT count(holder) FROM hearsay_leases WHERE expires_at > now() AND token > 1',
      ),
    ),
    total('lost'),
    total('warnings'),
    median(renewalsMs),
    Math.max(0, ...renewalsMs),
    Number(await select("pg_total_relation_size('hearsay_leases')")) / 1e6,
    ((await walBytes()) - walBefore) / 1e6 / minutes,
  ]
  console.error(`${name}: ${figures.map(whole).join(' | ')}`)
  return [name, ...figures.map(whole)]
}

const version = await select("split_part(current_setting('server_version'), ' ', 1)")
const report = new Report(TITLE, flags, {
  setup: `${PROCESSES} processes with ${whole(flags.objects)} idle objects, a lock each and one singleton; the default lease; no \`fence\``,
  server: `PostgreSQL ${version} with its default settings, on the same machine`,
})
await holders[0].call('open', { objects: flags.objects, members: PROCESSES })
await takeSamples()
const rows = [await measure('Before', flags.rest)]
await backup.query(
  'BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY; SELECT count(*) FROM hearsay_leases',
)
const minutes = flags.minutes / PERIODS
for (let period = 1; period <= PERIODS; period++) {
  rows.push(await measure(`Up to ${whole(period * minutes)} minutes old`, minutes))
}
await backup.query('COMMIT')
rows.push(await measure('After', flags.rest))
report.table(
  [
    'Snapshot',
    'Leases held',
    'Lost',
    'Warnings',
    'Median renewal, ms',
    'Slowest, ms',
    'Table, MB',
    'WAL, MB a minute',
  ],
  rows,
)
report.finish()
await Promise.all([...holders, operator, backup].map((each) => each.end()))
await server.remove()

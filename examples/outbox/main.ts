import { setTimeout as pause } from 'node:timers/promises'
import pg from 'pg'
import { findPostgres, LocalPostgres } from '../../scripts/testing/local-postgres.ts'
import { start } from '../children.ts'
import { readArguments } from '../command-line.ts'

const usage = `usage: npm run example outbox
Starts PostgreSQL and three workers, fills the outbox, and shows who wrote which invoices.`
readArguments(usage, {})

if (findPostgres() === undefined) {
  console.error("This example needs PostgreSQL's initdb (Debian: apt-get install postgresql).")
  process.exit(1)
}
const server = await LocalPostgres.create()
const database = new pg.Client(server.url)
await database.connect()
await database.query(`
  CREATE TABLE outbox AS SELECT id, 0 AS attempts FROM generate_series(1, 100) id;
  CREATE TABLE invoices (order_id int, worker text);
  CREATE TABLE failures (order_id int, worker text, code text)`)

const program = new URL('worker.ts', import.meta.url)
const env = { DATABASE_URL: server.url }
const workers = ['a', 'b', 'c'].map((name) => start(program, name, { env }))
console.log('100 orders are in the outbox, and three workers run')

async function waitForRow(query: string): Promise<Record<string, string>> {
  for (;;) {
    const { rows } = await database.query<Record<string, string>>(query)
    if (rows.length > 0) return rows[0]
    await pause(50)
  }
}

const writerOf = async (order: number): Promise<string> =>
  (await waitForRow(`SELECT worker FROM invoices WHERE order_id = ${order}`)).worker

console.log(`${await writerOf(30)} wrote the invoices up to 30, and crashed`)
console.log(`${await writerOf(60)} went on up to 60, and froze in the middle of 61`)
console.log(`${await writerOf(61)} got a new lease, and wrote 61`)
const { worker, code } = await waitForRow('SELECT * FROM failures WHERE order_id = 61')
console.log(`${worker} woke up with its old lease, and the fence refused its 61: ${code}`)
await writerOf(100)
const { orders, invoices } = await waitForRow(
  'SELECT count(DISTINCT order_id) AS orders, count(*) AS invoices FROM invoices',
)
console.log(`${orders} orders have ${invoices} invoices`)

for (const each of workers) each.process.kill('SIGKILL')
await Promise.all([...workers.map(({ ended }) => ended), database.end()])
await server.remove()

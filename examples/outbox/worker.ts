// One of several identical workers. One worker at a time turns the outbox's orders into invoices.
import { setTimeout as pause } from 'node:timers/promises'
import { joinCluster, type Lease } from 'hearsay'
import { fence, postgres } from 'hearsay/postgres'
import pg from 'pg'

const { DATABASE_URL } = process.env
// The short lease keeps the example short. The default is 8 s.
const coordinator = postgres(DATABASE_URL, { leaseMs: 2_000 })
const cluster = await joinCluster({ coordinator, logger: false })
const worker = cluster.self.name
// The database closes a fenced transaction that stays idle, and pg reports that as an event.
const pool = new pg.Pool({ connectionString: DATABASE_URL })
pool.on('error', console.error).on('connect', (client) => client.on('error', console.error))

cluster.singleton('outbox', async (lease) => {
  while (!lease.signal.aborted) {
    const { rows } = await pool.query<{ id: number; attempts: number }>(
      'UPDATE outbox SET attempts = attempts + 1 WHERE id = (SELECT min(id) FROM outbox) RETURNING *',
    )
    await pause(20)
    for (const { id, attempts } of rows) {
      if (attempts === 1) misbehave(id)
      await writeInvoice(id, lease)
    }
  }
})

async function writeInvoice(order: number, lease: Lease): Promise<void> {
  const client = await pool.connect()
  try {
    await client.query('BEGIN')
    await fence(client, lease)
    await client.query('INSERT INTO invoices (order_id, worker) VALUES ($1, $2)', [order, worker])
    await client.query('DELETE FROM outbox WHERE id = $1', [order])
    await client.query('COMMIT')
  } catch (error) {
    await client.query('ROLLBACK')
    const { code } = error as { code?: string }
    await client.query('INSERT INTO failures VALUES ($1, $2, $3)', [order, worker, code])
    throw error
  } finally {
    client.release()
  }
}

/** Simulates two production faults: a crash, and a pause that outlasts the lease. */
function misbehave(order: number): void {
  if (order === 31) process.kill(process.pid, 'SIGKILL')
  if (order === 61) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6_000)
}

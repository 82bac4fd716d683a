// One process of an application, which does what the test asks over IPC.

import { once } from 'node:events'
import { createServer } from 'node:net'
import { type Coordinator, joinCluster, type Lease } from 'hearsay'
import { type KubernetesOptions, kubernetes } from 'hearsay/kubernetes'
import { coordinator as cron } from 'hearsay/node-cron'
import { fence, postgres } from 'hearsay/postgres'
import pg from 'pg'
import { nearPath } from '../../packages/memberlist/src/links/sockets/link-port.ts'

export interface ReplicaOptions {
  readonly postgres?: Parameters<typeof postgres>
  readonly kubernetes?: KubernetesOptions
  readonly clockOffsetMs?: number
}

export type Step = 'before the fence' | 'before the write'

const options = JSON.parse(process.argv[2]) as ReplicaOptions
const realNow = Date.now
let clockOffsetMs = options.clockOffsetMs ?? 0
Date.now = () => realNow() + clockOffsetMs

// With the name of its Unix socket taken, the process is reached by TCP, which a split can cut.
const [host] = String(process.env['HEARSAY_BIND']).split(':')
createServer((socket) => socket.destroy())
  .listen(nearPath(host, 8946))
  .unref()

const coordinator: Coordinator | undefined = options.postgres
  ? postgres(...options.postgres)
  : options.kubernetes && kubernetes(options.kubernetes)
const cluster = await joinCluster({ logger: false, ...(coordinator && { coordinator }) })
const running = new Set<string>()
const heard: unknown[] = []
let atStep: ((step: Step) => Promise<void>) | undefined
cluster.topic('news').subscribe((data) => void heard.push(data))
cluster.handle('name', () => cluster.self.name)

/** Reads and writes in two statements, so only the lock keeps increments from being lost. */
async function increment(pool: pg.Pool, lease: Lease | undefined) {
  const client = await pool.connect()
  try {
    await atStep?.('before the fence')
    await client.query('BEGIN')
    if (lease !== undefined) await fence(client, lease)
    const { rows } = await client.query<{ value: number }>('SELECT value FROM counter')
    await atStep?.('before the write')
    await client.query('UPDATE counter SET value = $1, writes = writes + 1', [rows[0].value + 1])
    await client.query('COMMIT')
    client.release()
  } catch (error) {
    client.release(true)
    throw error
  }
}

async function keepIncrementing(connectionString: string, isFenced: boolean) {
  const pool = new pg.Pool({
    connectionString,
    query_timeout: 3_000,
    connectionTimeoutMillis: 3_000,
  })
  pool.on('error', () => undefined).on('connect', (client) => client.on('error', () => undefined))
  for (;;) {
    // Failures are expected under faults. The row itself counts what was committed.
    const work = (lease: Lease) => increment(pool, isFenced ? lease : undefined)
    await cluster.lock('counter', work).catch(() => undefined)
  }
}

const operations = {
  members: () => cluster.members.map(({ name }) => name).sort(),
  health: () => cluster.health(),
  claim: (name: string, timeoutMs = 60_000) => cluster.claim(name, { ttlMs: 600_000, timeoutMs }),
  cron: (key: string) => cron.shouldRun(key, 600_000),
  lock: (timeoutMs: number) => cluster.lock('lock', () => 'ran', { timeoutMs }).catch(String),
  singleton: (name: string) => {
    cluster.singleton(name, async ({ signal }) => {
      running.add(name)
      process.send?.({ change: 1, at: Number(process.hrtime.bigint()) })
      await once(signal, 'abort')
      process.send?.({ change: -1, at: Number(process.hrtime.bigint()) })
      running.delete(name)
    })
  },
  running: () => [...running],
  share: async (text: string) => {
    await cluster.topic('news').publish(text)
    await cluster.map('map').set('key', text)
    cluster.presence('room').track(text, {})
  },
  shared: async (asked: string) => ({
    heard,
    value: cluster.map('map').get('key'),
    online: cluster.presence('room').list().length,
    answer: await cluster.ask(asked, 'name', null),
    taken: await cluster.limiter('limit', { limit: 10_000, windowMs: 60_000 }).take('key'),
  }),
  increment: (url: string, isFenced: boolean) => void keepIncrementing(url, isFenced),
  setClock: (offsetMs: number) => {
    clockOffsetMs = offsetMs
  },
  /** Resolves when this process holds the lock and is at that step. It stays until `proceed`. */
  stayAt: (wanted: Step) =>
    new Promise<void>((arrive) => {
      atStep = async (step) => {
        if (step !== wanted) return
        atStep = undefined
        arrive()
        await new Promise<void>((resolve) => Object.assign(operations, { proceed: resolve }))
      }
    }),
  proceed: () => undefined,
}
export type Operations = typeof operations

process.on('message', ([id, name, args]: [number, keyof Operations, never[]]) => {
  const operation: (...given: never[]) => unknown = operations[name]
  void Promise.resolve(operation(...args)).then((result) => process.send?.({ id, result }))
})
process.send?.({ id: 0 })

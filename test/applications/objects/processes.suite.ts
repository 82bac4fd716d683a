import { expect, it } from 'vitest'
import { createNetwork, startMember, startPostgres } from '../../support/index.ts'
import { variants } from '../../support/variants.ts'

const COUNT = 5_000

/** Defines counter objects that save their count to a map when they close. */
function defineCounters(cluster) {
  const saved = cluster.map('saved')
  cluster.objects('counter', {
    open: (id) => ({
      id,
      count: saved.get(id) ?? 0,
      add() {
        return ++this.count
      },
    }),
    close: ({ id, count }) => saved.set(id, count),
    idleMs: 600_000,
  })
}

async function addToAll(cluster, count) {
  const counters = cluster.objects('counter', { timeoutMs: 90_000 })
  const calls = Array.from({ length: count }, (_, id) => counters.get(String(id)).add())
  return [...new Set(await Promise.all(calls))]
}

it.each(variants('PostgreSQL', 'SQLite'))(
  'with leases granted by %s, 5,000 objects stay open while in use, and move to another process when theirs stops',
  async (store) => {
    const network = await createNetwork()
    const url = store === 'PostgreSQL' ? (await startPostgres()).url : undefined
    const env = url
      ? { HEARSAY_COORDINATOR: url.replace('127.0.0.1', network.gateway) }
      : network.sharedFile
    const hosts = network.publish(network.hosts(3))
    const [caller, old, fresh] = await Promise.all(hosts.map((host) => startMember({ host, env })))
    await caller.run((cluster) => cluster.ready({ members: 3 }))
    await old.run(defineCounters)
    expect(await caller.run(addToAll, COUNT)).toEqual([1])
    // Calls go on for longer than a lease lasts, so every object has to be renewed.
    let count = 1
    for (const end = performance.now() + 10_000; performance.now() < end;) {
      expect(await caller.run(addToAll, COUNT)).toEqual([++count])
    }
    await fresh.run(defineCounters)
    const stats = (member) => member.run((cluster) => cluster.stats().objects)
    expect(await stats(old)).toMatchObject({ open: COUNT, opened: COUNT, lost: 0 })
    const stopping = old.stop()
    while (old.isRunning) expect(await caller.run(addToAll, COUNT)).toEqual([++count])
    await stopping
    expect(await caller.run(addToAll, COUNT)).toEqual([++count])
    expect(await stats(fresh)).toMatchObject({ open: COUNT, lost: 0 })
  },
)

it('when an object saves large state to a map as it closes, the next process to open it always finds that state', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(4))
  const env = network.sharedFile
  const [caller, ...homes] = await Promise.all(hosts.map((host) => startMember({ host, env })))
  const define = async (cluster) => {
    const saved = cluster.map('saved')
    const open = (id) => {
      let count = saved.get(id)?.count ?? 0
      const board = 'x'.repeat(id % 2 === 0 ? 50_000 : 300_000)
      return { add: () => ++count, save: () => saved.set(id, { count, board }) }
    }
    cluster.objects('counter', { open, close: (counter) => counter.save() })
    await cluster.ready({ members: 4 })
  }
  await Promise.all(homes.map((home) => home.run(define)))
  let count = 0
  for (const home of homes.slice(1)) {
    expect(await caller.run(addToAll, 120)).toEqual([++count])
    const stopping = home.stop()
    while (home.isRunning) expect(await caller.run(addToAll, 120)).toEqual([++count])
    await stopping
  }
  expect(await caller.run(addToAll, 120)).toEqual([++count])
})

it('fence() rejects the writes of a frozen process after its object has opened elsewhere', async () => {
  const [network, server] = await Promise.all([createNetwork(), startPostgres()])
  const url = server.url.replace('127.0.0.1', network.gateway)
  const hosts = network.publish(network.hosts(2))
  const env = { HEARSAY_COORDINATOR: url }
  const [frozen, other] = await Promise.all(hosts.map((host) => startMember({ host, env })))
  const define = async (cluster, database) => {
    // Vitest would rewrite an `import()` before this function is sent to the process.
    const load = process.getBuiltinModule('node:module').createRequire(process.argv[1])
    const { fence } = load('hearsay/postgres')
    const client = new (load('pg').Client)(database)
    await client.connect()
    const write = async (lease) => {
      await client.query('BEGIN')
      await fence(client, lease).finally(() => client.query('ROLLBACK'))
      return cluster.self.name
    }
    const open = (_, lease) => {
      // Use a signal that never aborts, so that only the database can reject the write.
      globalThis.writeLate = () => write({ ...lease, signal: new AbortController().signal })
      return { write: () => write(lease) }
    }
    cluster.objects('room', { open })
    await cluster.ready({ members: 2 })
  }
  const write = (cluster) => cluster.objects('room', { timeoutMs: 90_000 }).get('r').write()
  await frozen.run(define, url)
  const first = await other.run(write)
  await other.run(define, url)
  frozen.signal('SIGSTOP')
  await other.event({ type: 'fail' })
  expect(await other.run(write)).not.toBe(first)
  frozen.signal('SIGCONT')
  await expect(frozen.run(() => globalThis.writeLate())).rejects.toMatchObject({
    code: 'ERR_LEASE_LOST',
  })
})

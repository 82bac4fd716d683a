// What holds on every database. Each engine's suite runs it against a real server.
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import { describe, expect, it, vi } from 'vitest'
import { defer, Process, root, startAgent } from '../../support/index.ts'
import { slowIt } from '../../support/variants.ts'
import { keepsPromises } from '../promises/on-engine.ts'
import { coordinatorAt, openApplicationClient } from './clients.ts'
import { engineAt } from './engines.ts'
import { countUnderFaults, countWithoutFence } from './increments.ts'
import { testLeaseLengths } from './lease-lengths.ts'
import type { LocalServer } from './local-server.ts'
import {
  checkOutage,
  hostOf,
  mostAtOnce,
  type Replica,
  runningAt,
  startReplica,
  untilTogether,
  winnersOf,
} from './replicas.ts'
import { atPort, nameOf } from './server-name.ts'
import { conforms, connect, job, never, unique } from './support.ts'

const SHORT_MS = 2_000

export const appAt = (url: string) => ({ HEARSAY_COORDINATOR: url, HEARSAY_LABEL: unique() })

/** Holds the lease "lock", and has a connection of the application's own. */
export async function holding(url: string, leaseMs = 600_000) {
  const app = unique()
  const { leases } = await connect(coordinatorAt(url, { leaseMs }), app)
  const { leases: others } = await connect(coordinatorAt(url, { leaseMs }), app)
  const client = await openApplicationClient(url)
  defer(() => client.close())
  const request = { name: 'lock', holder: 'one' }
  const lease = { ...request, token: 0n, ...(await leases.acquire([request], never()))[0] }
  const take = async () => (await others.acquire([{ name: 'lock', holder: 'two' }], never()))[0]
  return { leases, others, lease, take, client }
}

/** Claims and a singleton carry over to the new primary, and nobody takes it for another store. */
export async function checkFailover(url: string, failOver: () => Promise<unknown>) {
  const app = appAt(url)
  const replicas = await Promise.all([1, 2].map((number) => startReplica(number, app)))
  await untilTogether(replicas)
  for (const { call } of replicas) await call('singleton', 'clock')
  await expect.poll(() => runningAt(replicas)).toEqual(['clock'])
  expect(await winnersOf(replicas, 'before')).toBe(1)
  await failOver()
  expect(await winnersOf(replicas, 'during')).toBe(1)
  replicas.push(await startReplica(3, app))
  await untilTogether(replicas)
  expect([await winnersOf(replicas, 'before'), await winnersOf(replicas, 'during')]).toEqual([0, 0])
  for (const each of replicas) expect(await winnersOf([each], unique())).toBe(1)
  await expect.poll(() => runningAt(replicas)).toEqual(['clock'])
  expect(mostAtOnce(replicas)).toBe(1)
  expect(replicas.map(({ stderr }) => stderr).join()).not.toContain('same database')
}

type Store = Pick<LocalServer, 'url' | 'newDatabase'>

/**
 * The tests that need neither a server nor `fence`, so the SQLite file passes them too.
 * @param engine as messages name it
 */
export function testCoordinator(engine: string, store: () => Store, batch = 5_000) {
  describe(`the ${engine} coordinator, as a lease store,`, () => {
    conforms(() => engineAt(store().url, { leaseMs: 5_000 }))
  })
  describe(`with the ${engine} coordinator, the guarantees in the guides hold:`, () =>
    keepsPromises(() => engineAt(store().url)))
  describe(`a lease from the ${engine} coordinator`, () =>
    testLeaseLengths(() => store().url, engine !== 'SQLite'))
  describe(`the ${engine} coordinator`, () => testConnection(store, batch))
}

/** @param engine as messages name it */
export function testDatabase(engine: string, server: () => LocalServer, sizes = {}) {
  const { increments, batch } = { increments: 1_000, batch: 5_000, ...sizes }
  testCoordinator(engine, server, batch)
  describe('fence()', () => testFence(server))
  describe(`the ${engine} coordinator`, () => testServer(engine, server))
  describe(`a cluster that uses the ${engine} coordinator`, () =>
    testCluster(engine, server, increments))
}

function testFence(server: () => LocalServer) {
  it.concurrent('keeps a new holder from taking the lease while the fenced transaction is open, but lets the current holder renew or release it', async () => {
    const { leases, others, lease, take, client } = await holding(server().url)
    await client.begin()
    await client.fence(lease)
    expect(await leases.renew([lease], never())).toEqual([true])
    await leases.release(lease, never())
    const batch = ['a', 'lock', 'z'].map((name) => ({ name, holder: 'two' }))
    expect((await others.acquire(batch, never())).map(Boolean)).toEqual([true, false, true])
    await client.commit()
    expect((await take())?.token).toBeGreaterThan(lease.token)
  })

  it.concurrent('rejects a previous holder, even in a transaction that began before the takeover', async () => {
    const { leases, lease, take, client } = await holding(await server().newDatabase())
    await client.createCounter()
    await client.begin()
    await client.read()
    await leases.release(lease, never())
    expect(await take()).toBeDefined()
    await expect(client.fence(lease)).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
  })

  it.concurrent('rejects an expired lease even if no other process has taken it', async () => {
    const { lease, client } = await holding(server().url, SHORT_MS)
    await sleep(SHORT_MS + 100)
    await client.begin()
    await expect(client.fence(lease)).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
  })

  it('lets the coordinator end the transaction of a frozen lease holder', async () => {
    await server().limitTransactions?.()
    const { leases, lease, take, client } = await holding(server().url)
    await client.begin()
    await client.fence(lease, { idleTimeoutMs: 1_000 })
    await leases.release(lease, never())
    await expect.poll(take).toBeDefined()
    await expect(client.commit()).rejects.toThrow()
  })

  it('rejects a client without an open transaction', async () => {
    const { lease, client } = await holding(server().url)
    await expect(client.fence(lease)).rejects.toThrow(/needs .*an open transaction/)
  })
}

function testConnection(store: () => Store, batch: number) {
  it('lets 8 processes start at once on an empty database, without a warning', async () => {
    const [url, warn, ids] = [await store().newDatabase(), vi.fn(), new Set()]
    const results = await Promise.all(
      Array.from({ length: 8 }, async (_, index) => {
        const { leases, registry } = await connect(engineAt(url), 'shop', warn)
        const request = { ...job, holder: String(index), ttlMs: Number.MAX_VALUE }
        ids.add((await registry?.read(never()))?.id)
        return leases.claim(request, never())
      }),
    )
    expect([results.filter(Boolean).length, ids.size, warn.mock.calls]).toEqual([1, 1, []])
  })

  it(`acquires and renews ${batch} leases in one call each`, async () => {
    const { leases } = await connect(engineAt(await store().newDatabase()))
    const requests = Array.from({ length: batch }, (_, n) => ({ name: `${n}`, holder: `$${n}` }))
    const take = async () => {
      const grants = await leases.acquire(requests, never())
      return grants.flatMap((grant, index) => (grant ? { ...requests[index], ...grant } : []))
    }
    // A call has a time limit, which a starved server can miss for as long as other checks run.
    // The pause lets it finish the attempt before.
    const untilCalm = { timeout: 600_000, interval: 3_000 }
    await expect.poll(async () => (await take()).length, untilCalm).toBe(batch)
    const held = await vi.waitFor(take, untilCalm)
    const renew = () => leases.renew([{ ...held[0], token: 1n }, ...held.slice(1)], never())
    await expect.poll(renew, untilCalm).toEqual(held.map((_, index) => index > 0))
  })

  it('keeps a separate identity record for each application and database', async () => {
    const open = async (url: string, app: string) => (await connect(engineAt(url), app)).registry
    const [url, other] = [await store().newDatabase(), await store().newDatabase()]
    const all = [await open(url, 'shop'), await open(url, 'shop'), await open(url, 'Shop')]
    all.push(await open(other, 'shop'))
    const read = () => Promise.all(all.map(async (each) => await each?.read(never())))
    const ids = (await read()).map((each) => each?.id)
    expect([ids[0] === ids[1], new Set(ids).size]).toEqual([true, 3])
    await all[0]?.setEstablished(true, never())
    expect((await read()).map((each) => each?.isEstablished)).toEqual([true, true, false, false])
  })

  it("lists an application's processes until they withdraw, and warns if two have the same address", async () => {
    const [app, warn] = [unique(), vi.fn()]
    const open = async (name: string) =>
      (await connect(engineAt(store().url), name, warn)).discovery
    const [one, two, stranger] = await Promise.all([app, app, unique()].map(open))
    const at = (host: string, port: number) => ({ name: 'web', host, port, signal: never() })
    const list = async () => (await one.lookup(at('127.0.0.1', 1))).toSorted()
    await stranger.lookup(at('127.0.0.1', 9))
    await two.lookup(at('::1', 3))
    expect(await list()).toEqual(['127.0.0.1:1', '[::1]:3'])
    await two.withdraw?.()
    expect([await list(), warn.mock.calls]).toEqual([['127.0.0.1:1'], []])
    const warnings = () =>
      two
        .lookup(at('127.0.0.1', 1))
        .then(list)
        .then(() => warn.mock.calls.join())
    await expect.poll(warnings).toContain('also advertises 127.0.0.1:1')
  })

  it('does not keep a finished script from exiting', async () => {
    const program = `const cluster = await (await import('hearsay')).joinCluster({ logger: false })
      console.log(await Promise.all([1, 2, 3, 4].map((n) => cluster.lock('lock ' + n, () => n))))`
    const command = [process.execPath, '--input-type=module', '-e', program]
    const script = new Process(command, { env: appAt(store().url), cwd: root })
    await expect.poll(() => script.isRunning).toBe(false)
    expect([await script.ended, script.output.trim()]).toEqual([0, '[ 1, 2, 3, 4 ]'])
  })

  it('lets an agent find the processes', async () => {
    const app = appAt(store().url)
    const replica = await startReplica(1, app)
    const flags = ['--name', 'agent', '--http', '127.0.0.1:0', '--require-join']
    const env = { ...app, HEARSAY_JOIN: undefined }
    const agent = await startAgent(flags, { host: hostOf(2), env })
    await expect.poll(() => replica.call('members')).toEqual(['agent', replica.name])
    expect(await agent.stop()).toBe(0)
  })
}

function testServer(engine: string, server: () => LocalServer) {
  it('does not reveal the password when its objects are printed with inspect()', async () => {
    const url = server().url.replace(/(:\/\/\w+)@/, '$1:made-up-password@')
    const coordinator = coordinatorAt(url)
    const connection = await connect(coordinator).catch((error: unknown) => error)
    expect(inspect([coordinator, connection], { depth: null })).not.toContain('made-up-password')
  })

  it('can be opened while the database is down, and grants claims once it is back', async () => {
    await server().crash()
    const { leases } = await connect(coordinatorAt(server().url))
    const refusal = await leases.claim(job, never()).catch(String)
    await server().start()
    expect(refusal).toContain(`${engine} is unavailable: connect ECONNREFUSED`)
    await expect.poll(() => leases.claim(job, never())).toBe(true)
  })
}

function testCluster(engine: string, server: () => LocalServer, increments: number) {
  it('grants no claims or locks while the database is down, keeps its other features working, and recovers afterwards', async () => {
    const app = appAt(server().url)
    const replicas = await Promise.all([1, 2].map((number) => startReplica(number, app)))
    await checkOutage(replicas, engine, async () => {
      await server().crash()
      return () => server().start()
    })
  })

  it('treats an old snapshot of the database as a different store, even if the snapshot lists no live process', async () => {
    const app = appAt(server().url)
    const old = await startReplica(1, app)
    expect(await winnersOf([old], 'before')).toBe(1)
    const HEARSAY_COORDINATOR = atPort(server().url, (await server().copy()).port)
    const client = await openApplicationClient(HEARSAY_COORDINATOR)
    await client.expireMembers().finally(() => client.close())
    const both: Replica[] = [old, await startReplica(2, { ...app, HEARSAY_COORDINATOR })]
    await expect.poll(() => both[1].call('members')).toHaveLength(2)
    await untilTogether(both, () => ['coordinator-differs'])
    for (const name of ['a', 'b', 'c']) expect(await winnersOf(both, name)).toBe(1)
    await old.stop()
    await untilTogether([both[1]])
    expect([await winnersOf(both.slice(1), 'before'), await winnersOf(both.slice(1), 'd')]).toEqual(
      [0, 1],
    )
  })

  it("runs no job twice when the oldest process's database host name is redirected to a copy of the database", async () => {
    const [app, name] = [appAt(server().url), await nameOf(server())]
    const env = { ...app, HEARSAY_COORDINATOR: name.url }
    const oldest = await startReplica(1, env)
    const both = [oldest, await startReplica(2, app)]
    await untilTogether(both)
    expect(await winnersOf(both, 'before')).toBe(1)
    // A burst makes the pool open further connections.
    const burst = (replicas: Replica[]) =>
      Promise.all(Array.from({ length: 20 }, () => winnersOf(replicas, unique())))
    name.port = (await server().copy()).port
    name.closeConnections(2)
    const winners = await burst(both)
    // On MongoDB the process moves with its first new connection, and gives up the claims under way.
    if (engine === 'MongoDB') expect(Math.max(...winners)).toBeLessThanOrEqual(1)
    else {
      expect(winners).toEqual(Array(20).fill(1))
      await expect.poll(() => oldest.stderr).toContain('stays with the first one')
      expect(await burst([oldest])).toEqual(Array(20).fill(1))
    }
    name.closeConnections()
    expect(await burst(both)).toEqual(Array(20).fill(1))
    await untilTogether(both, () => ['coordinator-differs'])
    expect([await winnersOf([oldest], 'a'), await winnersOf([both[1]], 'a')]).toEqual([0, 1])
  })

  it(`loses none of ${increments} counter increments under faults when they are protected by fence()`, () =>
    countUnderFaults(server(), increments))

  slowIt('loses counter increments under faults when they are not protected by fence()', () =>
    countWithoutFence(server()),
  )
}

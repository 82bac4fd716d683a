import { getEventListeners } from 'node:events'
import { describe, expect, it, onTestFinished } from 'vitest'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import { codesOf, deploy } from '../leases/support.ts'
import { nodeParts } from '../support/node-parts.ts'

const MIB = 2 ** 20
const range = (count) => Array.from({ length: count }, (_, index) => index)

/** Starts one process for each heap limit, given in MiB. */
async function withHeaps(...mebibytes) {
  const world = new Deployment()
  onTestFinished(() => world[Symbol.asyncDispose]())
  const all = []
  for (const each of mebibytes) all.push(await world.join({}, { heapBytes: each * MIB }))
  await world.advance(2_000)
  return { world, all }
}

describe('the memory budget', () => {
  it('limits all features together to half of the heap, and guarantees each feature 1/64 of the heap', () => {
    const { memory } = nodeParts({ now: () => 0 }, 64 * MIB)
    for (const share of Object.values(memory.shares)) while (share.reserve(1_024));
    const { bytes, shares } = memory.stats()
    expect([bytes, shares.calls.bytes, shares.adapters.bytes]).toEqual([32 * MIB, 8 * MIB, MIB])
  })

  it("says that a single handler or topic can use only half of a feature's share, but only for the features to which that applies", () => {
    const { memory } = nodeParts({ now: () => 0 }, 64 * MIB)
    memory.shares.calls.admit(0, 8 * MIB)
    memory.shares.maps.reserve(16 * MIB)
    expect(memory.reasons()[0].message).toContain(
      'calls (0 of 8 MiB in use; one handler, topic or the like can use half), maps (16 of 16 MiB in use).',
    )
  })

  it('reports pressure before it refuses a lock, and recovers', { tags: 'slow' }, async () => {
    const { world, all } = await withHeaps(16)
    const [{ cluster }] = all
    const [codes, stop] = [[], new AbortController()]
    const calls: Promise<unknown>[] = []
    let release: ((value?: unknown) => void) | undefined
    void cluster.lock('slow', () => new Promise((resolve) => (release = resolve)))
    await world.advance(100)
    while (!codesOf(all[0]).includes('memory-pressure')) {
      const call = cluster.lock('slow', () => undefined, { signal: stop.signal })
      calls.push(call.catch(({ code }) => codes.push(code)))
    }
    await world.advance(60_000)
    expect(codesOf(all[0])).toEqual(['memory-pressure'])
    expect([codes, getEventListeners(stop.signal, 'abort').length]).toEqual([[], 1])
    const more = range(calls.length).map(() =>
      cluster.lock('slow', () => undefined, { timeoutMs: 1 }),
    )
    await expect(more.at(-1)).rejects.toMatchObject({ code: 'ERR_OVERLOAD' })
    stop.abort()
    await world.during(Promise.allSettled([...calls, ...more]))
    release()
    await world.advance(6_000)
    expect([codesOf(all[0]), cluster.stats().memory.shares.calls.bytes]).toEqual([[], 0])
  })
})

describe('a replicated map in a process with a small heap', () => {
  it('accepts expiring keys indefinitely, and stays healthy', { tags: 'slow' }, async () => {
    const { world, all } = await withHeaps(8, 8)
    for (const round of range(40)) {
      const set = (key) =>
        all[0].cluster.map('seen').set(`${round} ${key}`, true, { ttlMs: 1_000, acks: 0 })
      await world.during(Promise.all(range(250).map(set)))
      await world.advance(2_000)
    }
    expect(all.map(codesOf)).toEqual([[], []])
    for (const { cluster } of all) expect(cluster.stats().maps.tombstones).toBeLessThan(1_500)
  })

  it("has a memory budget that is separate from that of hearsay's internal maps", async () => {
    const { world, all } = await withHeaps(8, 8)
    const [{ cluster }, { cluster: other }] = all
    const [flags, jobs] = [cluster.map('flags'), internalsOf(cluster).map('jobs')]
    const add = (map) => map.set(`key ${map.size}`, 'x'.repeat(10_000), { acks: 0 })
    while (jobs.size < 10) await add(jobs)
    expect(cluster.stats().memory.shares.maps.bytes).toBe(0)
    const fill = async () => {
      for (;;) await add(flags)
    }
    await expect(world.during(fill())).rejects.toMatchObject({ code: 'ERR_TOO_LARGE' })
    await world.advance(1_000)
    await add(jobs)
    await world.advance(1_000)
    expect(internalsOf(other).map('jobs').size).toBe(11)
  })

  it('delivers the latest value of each key to a listener that has fallen far behind', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await withHeaps(8)
    const [{ cluster, runtime }] = all
    const [map, copy] = [cluster.map('prices'), new Map()]
    let calls = 0
    map.on('change', ({ key, value }) => {
      calls++
      runtime.clock.spend(1)
      if (value === undefined) copy.delete(key)
      else copy.set(key, value)
    })
    for (const step of range(10_000)) {
      const key = `key ${step % 97}`
      void (step % 7 === 0 ? map.delete(key) : map.set(key, step))
    }
    await world.advance(20_000)
    expect(copy).toEqual(new Map(map))
    expect(calls).toBeLessThan(5_000)
  })
})

it("a process drops peers' presence keys that do not fit in memory, and fetches them once they do", {
  tags: 'slow',
}, async () => {
  const { world, all } = await withHeaps(8, 4_096)
  const [small, large] = all.map(({ cluster }) => cluster.presence('users', { graceMs: 0 }))
  const stops = range(3_000).map((user) => large.track(`user ${user}`, null))
  await world.advance(1_000)
  expect(small.list().length).toBeLessThan(2_000)
  expect(codesOf(all[0])).toEqual(['memory-pressure'])
  for (const stop of stops.slice(0, 2_900)) stop()
  await world.advance(20_000)
  expect([small.list().length, codesOf(all[0])]).toEqual([100, []])
})

it("a limiter that is flooded with new keys does not evict another limiter's counts", {
  tags: 'slow',
}, async () => {
  const { world, all } = await withHeaps(8)
  const limiter = (name) => all[0].cluster.limiter(name, { limit: 1, windowMs: 60_000 })
  const logIn = () => Promise.all(range(100).map((user) => limiter('logins').take(`user ${user}`)))
  await logIn()
  await world.advance(10)
  for (const address of range(20_000)) await limiter('api').take(`address ${address}`)
  expect(all[0].cluster.stats().limiters.evicted).toBeGreaterThan(10_000)
  expect((await logIn()).filter(({ allowed }) => allowed)).toEqual([])
})

it('a request to the process that owns a key waits while that process is killed and restarted under the same name', {
  tags: 'slow',
}, async () => {
  const { world, all } = await deploy(3)
  for (const { cluster } of all) cluster.handle('echo', (value) => value)
  await world.advance(1_000)
  all[2].crash()
  const asking = range(30).map((key) =>
    world
      .advance(50 * key + 50)
      .then(() => all[0].cluster.ask({ owner: `key ${key}` }, 'echo', key, { timeoutMs: 30_000 })),
  )
  world.start({ name: all[2].name }, { host: all[2].machine.host })
  expect(await world.during(Promise.all(asking))).toEqual(range(30))
})

it('a lock call that times out does not pass its queue position to a much later call', {
  tags: 'slow',
}, async () => {
  const { world, all } = await deploy(3)
  const order = []
  const lock = (process, name, options) =>
    process.cluster.lock('stock', () => void order.push(name), options).catch(() => undefined)
  void all[0].cluster.lock('stock', () => world.advance(3_000))
  await world.advance(100)
  void lock(all[1], 'impatient', { timeoutMs: 1_000 })
  await world.advance(100)
  void lock(all[2], 'second')
  await world.advance(700)
  await world.during(lock(all[1], 'third'))
  expect(order).toEqual(['second', 'third'])
})

it('topic, map, presence and cluster listeners are removed when their signal aborts', async () => {
  const { world, all } = await deploy(1)
  const [{ cluster }] = all
  const [heard, ended] = [[], new AbortController()]
  const options = { signal: ended.signal }
  const sources = [cluster.topic('t'), cluster.map('m'), cluster.presence('p')]
  const [topic, map, presence] = sources
  topic.on('gap', () => heard.push('gap'), options)
  map.on('change', () => heard.push('map'), options)
  presence.on('change', () => heard.push('presence'), options)
  cluster.on('join', () => heard.push('join'), options)
  expect(sources.map(({ isInUse }) => isInUse)).toEqual([true, true, true])
  ended.abort()
  expect(sources.map(({ isInUse }) => isInUse)).toEqual([false, false, false])
  await world.join()
  expect(heard).toEqual([])
  expect(() => topic.on('gap', () => undefined, { signal: 1 })).toThrow('AbortSignal')
})

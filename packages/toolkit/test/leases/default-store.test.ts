import { networkInterfaces } from 'node:os'
import { describe, expect, it } from 'vitest'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { clusterSettings } from '../../src/config/settings.ts'
import { FOLDER } from '../../src/leases/identity/store-agreement.ts'
import { anHour, codesOf, deploy, Runs, winners } from './support.ts'

const key = Buffer.alloc(32, 7).toString('base64')
const storeOf = (options: object, variables = {}) =>
  clusterSettings({ app: 'shop', key, logger: false, ...options }, variables).defaultStore
const aFile = { folder: expect.stringMatching(/^[\da-f]{16}$/) }
const refused = (text: string) => ({ code: 'ERR_CONFIG', message: expect.stringContaining(text) })

describe('without a coordinator, the settings choose', () => {
  const own = Object.values(networkInterfaces())
    .flat()
    .flatMap(({ address, family }) => (family === 'IPv4' ? address : []))

  it.each([
    ['automatic discovery', {}],
    ['an empty join list', { join: [] }],
    ['loopback addresses', { join: ['127.0.0.2:7000', 'localhost', '[::1]:7001'] }],
    ["this machine's own addresses", { join: own }],
    ['`sqlite` and any address', { join: ['web.internal'], coordinator: ' SQLite ' }],
  ])('the default file for %s', (_name, options) => {
    expect(storeOf(options)).toEqual(aFile)
  })

  it.each([
    ['another host among local ones', { join: ['127.0.0.1', '203.0.113.9'] }, {}],
    ['a DNS name', {}, { HEARSAY_JOIN: 'web.internal' }],
    ['a function', { join: () => ['127.0.0.1'] }, {}],
    ["a platform's DNS name", {}, { FLY_APP_NAME: 'shop' }],
    ['another host in a test', { join: ['203.0.113.9'] }, { NODE_ENV: 'test' }],
  ])('no store for %s', (_name, options, variables) => {
    expect(storeOf(options, variables)).toBeUndefined()
  })

  it.each([{ NODE_ENV: 'test' }, { NEXT_PHASE: 'phase-production-build' }])(
    'memory with %o',
    (variables) => expect(storeOf({}, variables)).toBe('memory'),
  )

  it('a new file for each run of a test whose processes join each other', () => {
    const run = () => storeOf({ join: ['127.0.0.1'] }, { NODE_ENV: 'test' })
    expect(run()).toEqual(aFile)
    expect(run()).not.toEqual(run())
  })

  it('the same file after a restart, and another for another app, join list or port', () => {
    const base = { join: ['127.0.0.1:7000'] }
    expect(storeOf(base)).toEqual(storeOf(base))
    for (const change of [
      { app: 'blog' },
      { join: ['127.0.0.1:7001'] },
      { bind: { port: 7000 } },
    ]) {
      expect(storeOf({ ...base, ...change })).not.toEqual(storeOf(base))
    }
  })
})

describe('processes without a store', () => {
  async function withoutStore() {
    const { world } = await deploy(0)
    world.defaultStore = undefined
    return [await world.join(), await world.join()]
  }

  it('exchange messages and stay healthy', async () => {
    const [one, two] = await withoutStore()
    two.cluster.handle('name', () => 'two')
    expect(await one.cluster.ask(two.name, 'name', null)).toBe('two')
    expect(codesOf(one)).toEqual([])
  })

  it.each(
    Object.entries({
      claim: (cluster) => cluster.claim('job', anHour),
      lock: (cluster) => cluster.lock('lock', () => 1),
      singleton: async (cluster) => cluster.singleton('clock', () => 1),
      objects: async (cluster) => cluster.objects('room', { open: () => ({}) }),
      adapter: async (cluster) => internalsOf(cluster).requireStore(),
    }),
  )('fail %s at once with the remedies, and report it from then on', async (_name, call) => {
    const [one, two] = await withoutStore()
    const changes = []
    one.cluster.on('health', ({ status }) => changes.push(status))
    await expect(call(one.cluster)).rejects.toMatchObject(refused('HEARSAY_COORDINATOR'))
    expect(codesOf(one)).toEqual(['coordinator-missing'])
    expect(changes).toEqual(['degraded'])
    expect(codesOf(two)).toEqual([])
  })
})

describe('the default store', () => {
  it('is left alone by a program without claims or leases', async () => {
    const { world, all } = await deploy(3)
    await all[0].cluster.map('settings').set('a', 1)
    await world.advance(120_000)
    await Promise.all(all.map(({ cluster }) => cluster.leave()))
    expect(world.defaultStore.queries).toBe(0)
  })

  it('decides the first claim without waiting for other announcements', async () => {
    const { world, all } = await deploy(2)
    const startedAt = world.now
    expect(await winners([all[0]], 'job')).toBe(1)
    expect(world.now - startedAt).toBeLessThan(100)
  })

  it("waits for the announcement of a peer that has not adopted this process's folder", async () => {
    const { world, all } = await deploy(2)
    all[1].node.state.set(FOLDER, 'b'.repeat(16))
    await world.settle()
    const startedAt = world.now
    expect(await winners([all[0]], 'job')).toBe(1)
    expect(world.now - startedAt).toBeGreaterThanOrEqual(250)
  })

  it('does not count its first check against the first lease', async () => {
    const { world, all } = await deploy(1)
    world.defaultStore.disturb(({ kind }) => (kind === 'registry' ? { delayMs: 2_500 } : undefined))
    const kinds = []
    world.defaultStore.disturb(({ kind }) => void kinds.push(kind))
    await all[0].cluster.lock('lock', () => undefined)
    expect(kinds).toEqual(['acquire', 'release'])
  })

  it("refuses a first claim if another process's claim expires while the store is checked", async () => {
    const { world, all } = await deploy(2)
    const ttl = { ttlMs: 1_000, timeoutMs: 10_000 }
    expect(await winners([all[0]], 'job', ttl)).toBe(1)
    world.defaultStore.disturb(({ kind }) => (kind === 'registry' ? { delayMs: 2_000 } : undefined))
    expect(await winners([all[1]], 'job', ttl)).toBe(0)
  })
})

describe('a process that cannot share the default store that is in use', () => {
  async function apart() {
    const { world, all } = await deploy(1)
    await all[0].cluster.lock('earlier', () => undefined)
    world.defaultStore = world.coordinator()
    return { world, first: all[0], second: await world.join() }
  }

  it.each(
    Object.entries({
      claim: (cluster) => cluster.claim('job', anHour),
      lock: (cluster) => cluster.lock('lock', () => 1),
    }),
  )('fails its first %s and each later one, and advises a named file', async (_name, call) => {
    const { first, second } = await apart()
    await expect(call(second.cluster)).rejects.toMatchObject(refused('sqlite:PATH'))
    await expect(call(second.cluster)).rejects.toMatchObject(refused('sqlite:PATH'))
    expect(codesOf(second)).toEqual(['coordinator-differs'])
    expect(await call(first.cluster)).toBeTruthy()
  })

  it('leaves a singleton to the other process, and takes it over when that one has left', async () => {
    const { world, first, second } = await apart()
    const runs = new Runs()
    runs.add(second)
    runs.add(first)
    await world.advance(15_000)
    expect(runs.running).toEqual([first.name])
    await first.cluster.leave()
    await world.advance(10_000)
    expect(runs.running).toEqual([second.name])
    expect(runs.overlaps).toBe(0)
  })
})

it.each([
  ['from the default store to a coordinator', false],
  ['from a coordinator to the default store', true],
])('in a move %s, claims are false and locks wait for the old process', async (_name, isBack) => {
  const { world } = await deploy(0)
  const named = { coordinator: world.coordinator() }
  const old = await world.join(isBack ? named : {})
  await old.cluster.lock('earlier', () => undefined)
  const next = await world.join(isBack ? {} : named)
  expect(await winners([next], 'job')).toBe(0)
  const locked = next.cluster.lock('lock', () => world.now)
  await world.advance(5_000)
  const leftAt = world.now
  await old.cluster.leave()
  expect(await locked).toBeGreaterThanOrEqual(leftAt + 8_000)
})

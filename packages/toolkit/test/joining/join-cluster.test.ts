import { MemberLinks, Memberlist } from '@hearsay/memberlist'
import { afterEach, describe, expect, it } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { joinCluster } from '../../src/index.ts'
import { connectCluster } from '../../src/internal.ts'

ignoreStalls()

// Options for a member in the test's own process. It runs on this thread, and joins only the
// addresses that it is given.
const here = {
  app: 'test',
  thread: false,
  logger: false,
  settings: { gossipIntervalMs: 20 },
} as const
const HOST = '127.0.0.1'
const open: (() => Promise<void>)[] = []

afterEach(async () => {
  await Promise.all(open.splice(0).map((leave) => leave()))
})

async function join(...given: Parameters<typeof joinCluster>) {
  const cluster = await joinCluster(...given)
  open.push(() => cluster.leave())
  return cluster
}

describe('joinCluster', () => {
  it('returns the same cluster to every caller, unless the caller passes another name', {
    tags: 'slow',
  }, async () => {
    const one = await join({ ...here, name: 'one' })
    expect(await joinCluster()).toBe(one)
    expect(await joinCluster({ name: 'one' })).toBe(one)
    const two = await join({ ...here, name: 'two', join: [one.self] })
    expect(two).not.toBe(one)
    expect(two.members.map(({ name }) => name)).toEqual(['one', 'two'])
    await one.leave()
    expect(await joinCluster()).toBe(two)
  })

  it('does not count standalone agents towards the `minimum` number of members', {
    tags: 'slow',
  }, async () => {
    const list = await Memberlist.create({
      name: 'agent',
      label: 'test',
      bind: { host: HOST, port: 0 },
    })
    const { cluster: agent } = await connectCluster(list)
    open.push(() => agent.leave().then(() => list.shutdown()))
    const one = await join({ ...here, name: 'one', minimum: 2, join: [agent.self] })
    const acts = async () => [one.owner('key') !== undefined, await one.claim('key', { ttlMs: 1 })]
    expect([one.members.length, await acts()]).toEqual([2, [false, false]])
    await join({ ...here, name: 'two', minimum: 2, join: [one.self] })
    await one.ready({ members: 2 })
    expect(await acts()).toEqual([true, true])
  })

  it('sends no goodbye packet to an agent, which would treat it as a user message', async () => {
    const list = await Memberlist.create({ label: 'test', bind: { host: HOST, port: 0 } })
    const { cluster: agent } = await connectCluster(list)
    open.push(() => agent.leave().then(() => list.shutdown()))
    const messages: string[] = []
    list.on('message', ({ bytes }) => messages.push(Buffer.from(bytes).toString()))
    const left = new Promise((resolve) => list.on('leave', resolve))
    const one = await join({ ...here, name: 'one', join: [agent.self] })
    await one.leave()
    await left
    expect(messages).toEqual([])
  })

  it('warns when a process of another app makes contact, unless the `join` list is empty', async () => {
    const warnings: string[] = []
    const loggerOf = (name: string) => ({
      info: () => undefined,
      warn: (text: string) => warnings.push(`${name}: ${text}`),
    })
    const alone = await join({ ...here, name: 'alone', join: [], logger: loggerOf('alone') })
    const named = { ...here, name: 'named', join: [alone.self], logger: loggerOf('named') }
    const addresses = [alone.self, (await join(named)).self]
    await join({ ...here, app: 'other', name: 'other', join: addresses })
    await expect.poll(() => warnings).toEqual([expect.stringMatching(/^named: 127.0.0.1 belongs/)])
  })

  it("accepts a logger with a circular reference, such as winston's", async () => {
    const logger = { info: () => undefined, warn: () => undefined, itself: {} }
    logger.itself = logger
    const one = await join({ ...here, logger })
    expect(await joinCluster({ logger })).toBe(one)
  })

  it('does not wait for state from a member that accepts links but does not run the toolkit', async () => {
    const one = await join({ ...here, name: 'one' })
    const other = await Memberlist.create({ name: 'other', label: 'test', bind: { host: HOST } })
    open.push(() => other.shutdown())
    const links = await MemberLinks.open(other)
    open.push(() => links[Symbol.asyncDispose]())
    await other.join([`${HOST}:${one.self.port}`])
    const startedAt = performance.now()
    const two = await join({ ...here, name: 'two', join: [one.self] })
    expect(performance.now() - startedAt).toBeLessThan(4_000)
    expect(two.members).toHaveLength(3)
  })

  it('rejects if the port is in use, and can be called again', async () => {
    const one = await join({ ...here, name: 'one' })
    const bind = { host: '127.0.0.1', port: one.self.port }
    await expect(joinCluster({ ...here, name: 'two', bind })).rejects.toMatchObject({
      code: 'ERR_START',
    })
    await join({ ...here, name: 'two' })
  })

  it.each<[object | null, string]>([
    [{ label: 'shop' }, 'no option "label"'],
    [{ join: '10.0.0.5' }, 'Did you mean ["10.0.0.5"]?'],
    [{ meta: { open: () => 1 } }, '`open` is of type Function'],
    [{ bind: '127.0.0.1' }, 'such as { host'],
    [{ logger: {} }, 'the functions info and warn'],
    [{ settings: { probeMs: 1 } }, 'no option "settings.probeMs"'],
    [null, 'an object, not: null'],
  ])('rejects the invalid options %j with a clear message', async (options, text) => {
    await expect(joinCluster(options as typeof here)).rejects.toThrow(text)
  })

  it('creates a new cluster while the previous one is still leaving', async () => {
    const one = await join({ ...here, name: 'one' })
    const leaving = one.leave()
    const next = await join({ ...here, name: 'one' })
    expect(next).not.toBe(one)
    await leaving
  })
})

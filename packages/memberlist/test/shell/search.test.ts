import { describe, expect, it } from 'vitest'
import type { Memberlist } from '../../src/index.ts'
import { addressOf, VirtualCluster } from './virtual-cluster.ts'

const names = (list: Memberlist): string[] => list.members.map(({ name }) => name)
const placeOf = ({ local: { host, port } }: Memberlist) => ({ host, port })

/** Nothing but the search joins anybody. */
const passive = { reconnectIntervalMs: 0, pushPullIntervalMs: 0, gossipToTheDeadMs: 200 }

/** `b` and `c` leave `a`. The heirs start at their addresses, any third elsewhere, and join each other. */
async function replaced(cluster: VirtualCluster, heirs: string[], options = {}) {
  const [a, ...others] = await cluster.startAll(['a', 'b', 'c'], { ...passive, ...options })
  const places = others.map(placeOf)
  await cluster.finish(Promise.all(others.map((each) => each[Symbol.asyncDispose]())))
  await cluster.until(() => a.allMembers.length === 1)
  const lists: Memberlist[] = []
  for (const [index, name] of heirs.entries()) {
    lists.push(await cluster.start(name, { ...passive, ...options, at: places[index] }))
    if (index > 0) await cluster.join(lists[index], lists[0])
  }
  await cluster.until(() => lists.every(({ members }) => members.length === heirs.length))
  return { a, heir: lists[0] }
}

describe.each([{}, { label: 'shop' }])('a search for members, with the options %j,', (options) => {
  it.each([[['b']], [['b', 'c']]])(
    'joins the members %j that restarted at their old addresses',
    async (heirs) => {
      await using cluster = new VirtualCluster()
      const { a } = await replaced(cluster, heirs, options)
      await cluster.finish(a.internal.search())
      expect(names(a)).toEqual(['a', ...heirs])
    },
  )

  it.each([[['x']], [['x', 'y']], [['b', 'x']], [['c', 'b']], [['b', 'c', 'x']]])(
    'does not join an unrelated cluster, %j, that has taken over the addresses of two former peers',
    { tags: 'slow' },
    async (heirs) => {
      await using cluster = new VirtualCluster()
      const { a, heir } = await replaced(cluster, heirs, options)
      await cluster.finish(a.internal.search())
      await cluster.elapse(200)
      expect([names(a), names(heir)]).toEqual([['a'], heirs.toSorted()])
    },
  )

  it('joins whichever member is running at a join address', async () => {
    await using cluster = new VirtualCluster()
    const { a, heir } = await replaced(cluster, ['x', 'y'], options)
    a.internal.addSeeds(await a.internal.resolve([addressOf(heir)]), 1_000)
    await cluster.finish(a.internal.search())
    expect(names(a)).toEqual(['a', 'x', 'y'])
  })
})

describe('a search for members', () => {
  it('does not join an unrelated member at an address that discovery no longer lists', async () => {
    await using cluster = new VirtualCluster()
    const { a, heir } = await replaced(cluster, ['x'])
    a.internal.addSeeds(await a.internal.resolve([addressOf(heir)]), 100)
    await cluster.elapse(200)
    await cluster.finish(a.internal.search())
    expect(names(a)).toEqual(['a'])
  })

  it('retries the DNS lookup of a join address that has never resolved', async () => {
    await using cluster = new VirtualCluster()
    let hosts: string[] = []
    const resolver = { addresses: async () => hosts, services: async () => [] }
    const a = await cluster.start('a', { ...passive, resolver })
    a.internal.addSeeds(await a.internal.resolve(['seed.internal']), 1_000)
    hosts = [(await cluster.start('seed', passive)).local.host]
    await cluster.finish(a.internal.search())
    expect(names(a)).toEqual(['a', 'seed'])
  })

  it('does not merge our cluster with another cluster that has taken over a join address', async () => {
    await using cluster = new VirtualCluster()
    const [seed, a] = await cluster.startAll(['seed', 'a', 'b'], passive)
    a.internal.addSeeds(await a.internal.resolve([addressOf(seed)]), 60_000)
    const at = placeOf(seed)
    await cluster.finish(seed[Symbol.asyncDispose]())
    const heir = await cluster.start('x', { ...passive, at })
    await cluster.join(await cluster.start('y', passive), heir)
    await cluster.finish(a.internal.search())
    expect(names(a)).toEqual(['a', 'b'])
  })

  it.each([
    ['b', ['a', 'b']],
    ['x', ['x']],
  ])(
    'joins a new process at the address of the crashed member "b" only if that process is also named "b" (actual name: %s)',
    async (name, expected) => {
      await using cluster = new VirtualCluster()
      const options = { ...passive, crashWatch: false, probeIntervalMs: 60_000 }
      const [a, b] = await cluster.startAll(['a', 'b'], options)
      await cluster.elapse(1_000)
      const at = placeOf(b)
      await b.shutdown()
      const heir = await cluster.start(name, { ...options, at })
      await cluster.finish(a.internal.search([a.member('b')]))
      await cluster.elapse(100)
      expect(names(heir)).toEqual(expected)
    },
  )

  it('joins a member that has replaced the seed under a new name, even if the original join had retries turned off', async () => {
    await using cluster = new VirtualCluster()
    const [seed, a] = await cluster.startAll(['seed', 'a'], passive)
    const at = placeOf(seed)
    await cluster.finish(seed[Symbol.asyncDispose]())
    await cluster.start('x', { ...passive, at })
    await cluster.finish(a.internal.search())
    expect(names(a)).toEqual(['a', 'x'])
  })

  it('ends after one second if an address does not respond', async () => {
    await using cluster = new VirtualCluster()
    const { a, heir } = await replaced(cluster, ['b'])
    cluster.network.partition([a.local], [heir.local])
    const startedAt = performance.now()
    await cluster.finish(a.internal.search())
    expect(performance.now() - startedAt).toBeCloseTo(1_000, -2)
  })
})

describe('reconnecting to the address of the former member "b"', () => {
  it.each([
    [['b'], true],
    [['x'], false],
    [['x', 'y'], false],
  ])(
    'succeeds only if "b" is still there (members at that address: %j, result: %s)',
    async (heirs, isJoined) => {
      await using cluster = new VirtualCluster()
      const { a, heir } = await replaced(cluster, heirs)
      expect(
        await cluster.finish(a.internal.reconnect({ name: 'b', ...placeOf(heir) }, 60_000)),
      ).toBe(isJoined)
      expect(names(a)).toEqual(isJoined ? ['a', 'b'] : ['a'])
    },
  )
})

it('a member does not join another cluster that has taken over an address, even if discovery still lists that address', async () => {
  await using cluster = new VirtualCluster()
  const [seed, a] = await cluster.startAll(['seed', 'a', 'b'], passive)
  a.internal.addSeeds(await a.internal.resolve([addressOf(seed)]), 60_000)
  const at = placeOf(seed)
  await cluster.finish(seed[Symbol.asyncDispose]())
  const heir = await cluster.start('x', { ...passive, at })
  await cluster.join(await cluster.start('y', passive), heir)
  await expect(cluster.finish(a.internal.joinListed([addressOf(heir)]))).rejects.toThrow(
    'shares no member',
  )
  expect(names(a)).toEqual(['a', 'b'])
})

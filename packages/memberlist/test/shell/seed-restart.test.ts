// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { slowIt, variants } from '../../../../test/support/variants.ts'
import { lan, type Memberlist } from '../../src/index.ts'
import { bytes, text } from './bytes.ts'
import { addressOf, asGo, VirtualCluster } from './virtual-cluster.ts'

const names = (list: Memberlist): string[] => list.members.map(({ name }) => name)
const leave = (list: Memberlist) => list[Symbol.asyncDispose]()
const kill = (list: Memberlist) => list.shutdown()
const placeOf = ({ local: { host, port } }: Memberlist) => ({ host, port })

/** Long intervals, so that no periodic exchange finds a member by chance. */
const rare = { ...lan(), pushPullIntervalMs: 3_600_000, reconnectIntervalMs: 3_600_000 }

describe.each(variants(['joins only its own address', true], ['never joins', false]))(
  'a restarted seed that %s',
  (_, joinsItself) => {
    it.each([
      { how: 'left', end: leave, downMs: 2_000, name: 'seed', others: ['a', 'b'], withinMs: 1_000 },
      { how: 'left', end: leave, downMs: 45_000, name: 'seed', others: ['a'], withinMs: 1_000 },
      { how: 'left', end: leave, downMs: 70_000, name: 'seed', others: ['a'], withinMs: 2_500 },
      {
        how: 'left',
        end: leave,
        downMs: 100,
        name: 'renamed',
        others: ['a', 'b'],
        withinMs: 1_000,
      },
      { how: 'crashed', end: kill, downMs: 100, name: 'seed', others: ['a', 'b'], withinMs: 2_500 },
      { how: 'crashed', end: kill, downMs: 12_000, name: 'seed', others: ['a'], withinMs: 1_000 },
    ])(
      'is back in the cluster within $withinMs ms (named $name, restarted $downMs ms after it $how)',
      async (given) => {
        await using cluster = new VirtualCluster()
        const [seed] = await cluster.startAll(['seed', ...given.others], rare)
        await cluster.elapse(2_000)
        const at = placeOf(seed)
        await cluster.finish(given.end(seed))
        await cluster.elapse(given.downMs)
        const again = await cluster.start(given.name, { ...rare, at })
        if (joinsItself) await cluster.join(again, again)
        await cluster.until(() => again.members.length > given.others.length, given.withinMs)
        expect(names(again)).toEqual([...given.others, given.name])
      },
    )
  },
)

describe('a seed that restarts before its failure is detected', () => {
  const unwatched = { ...rare, crashWatch: false }

  async function crashed(cluster: VirtualCluster) {
    const [seed, ...others] = await cluster.startAll(['seed', 'a', 'b'], unwatched)
    for (let count = 0; count < 50; count++) void seed.updateMeta(bytes(`old ${count}`))
    await cluster.elapse(5_000)
    const at = placeOf(seed)
    await kill(seed)
    return { at, others }
  }

  it('finds the other members, and replaces its old metadata even though the old entry has a higher incarnation', async () => {
    await using cluster = new VirtualCluster()
    const { at, others } = await crashed(cluster)
    const again = await cluster.start('seed', { ...unwatched, at, meta: bytes('new') })
    const isKnown = (list: Memberlist) => text(list.member('seed').meta) === 'new'
    await cluster.until(() => others.every(isKnown), 5_000)
    expect(names(again)).toEqual(['a', 'b', 'seed'])
  })

  it('finds the existing members even if a new member joins the seed first', async () => {
    await using cluster = new VirtualCluster()
    const { at } = await crashed(cluster)
    const again = await cluster.start('seed', { ...unwatched, at })
    await cluster.join(await cluster.start('c', unwatched), again)
    await cluster.until(() => again.members.length === 4, 5_000)
  })
})

it('members find a restarted seed whose DNS name now resolves to another address', async () => {
  await using cluster = new VirtualCluster()
  const seed = await cluster.start('seed', rare)
  let hosts = [seed.local.host]
  const resolver = { addresses: async () => hosts, services: async () => [] }
  const a = await cluster.start('a', { ...rare, resolver })
  await cluster.finish(a.join(['seed.internal']))
  await cluster.finish(leave(seed))
  hosts = []
  await cluster.elapse(3_000)
  const again = await cluster.start('seed', rare)
  hosts = [again.local.host]
  await cluster.until(() => again.members.length === 2, 1_000)
  await cluster.elapse(1_000)
  const { opened } = a.stats().streams
  await cluster.elapse(5_000)
  expect(a.stats().streams.opened).toBe(opened)
})

it('members do not rejoin a seed that has left but is still running', async () => {
  await using cluster = new VirtualCluster()
  let merges = 0
  const delegate = { merge: () => ++merges > 0 }
  const [seed] = await cluster.startAll(['seed', 'a'], { ...rare, delegate })
  await cluster.finish(seed.leave())
  merges = 0
  await cluster.elapse(5_000)
  expect(merges).toBe(0)
})

it('the members of a cluster together dial a departed seed about six times a second, although fifteen look for it', async () => {
  await using cluster = new VirtualCluster()
  const workers = Array.from({ length: 15 }, (_, index) => `worker-${index}`)
  const options = { ...rare, crashWatch: false, retransmitMultiplier: 8 }
  const [seed, ...others] = await cluster.startAll(['seed', ...workers], options)
  await cluster.finish(leave(seed))
  const opened = () => others.reduce((sum, list) => sum + list.stats().streams.opened, 0)
  const before = opened()
  await cluster.elapse(10_000)
  expect(opened() - before).toBeGreaterThan(30)
  expect(opened() - before).toBeLessThan(90)
})

describe('a departed seed that only one member has joined', () => {
  /** How often that member dials the seed in each of fifteen periods of 4 s. */
  async function dialsAmong(members: number) {
    await using cluster = new VirtualCluster()
    const options = { ...rare, crashWatch: false, probeIntervalMs: 0 }
    const seed = await cluster.start('seed', options)
    const workers = Array.from({ length: members }, (_, index) => `worker-${index}`)
    const [only] = await cluster.startAll(workers, options)
    await cluster.join(only, seed)
    await cluster.elapse(30_000)
    await cluster.finish(leave(seed))
    await cluster.elapse(2_000)
    const dials: number[] = []
    while (dials.length < 15) {
      const before = only.stats().streams.opened
      await cluster.elapse(4_000)
      dials.push(only.stats().streams.opened - before)
    }
    return dials
  }

  it('is dialled at least every 4 s', async () => {
    expect(await dialsAmong(30)).not.toContain(0)
  })

  slowIt('is dialled less often in a cluster of more than 100', async () => {
    expect(await dialsAmong(101)).toContain(0)
  })
})

it('a member stops dialling a seed that has left once discovery no longer lists it', async () => {
  await using cluster = new VirtualCluster()
  const [seed, a] = [await cluster.start('seed', rare), await cluster.start('a', rare)]
  const { outcomes } = await cluster.finish(a.join([addressOf(seed)], { retry: false }))
  a.internal.addSeeds(outcomes, 5_000)
  await cluster.finish(leave(seed))
  const { opened } = a.stats().streams
  await cluster.elapse(20_000)
  expect(a.stats().streams.opened - opened).toBeGreaterThan(4)
  expect(a.stats().streams.opened - opened).toBeLessThan(11)
})

describe('a seed that has left but keeps running', () => {
  async function leftSeed(cluster: VirtualCluster, isGo: boolean) {
    const start = () => cluster.start('seed', { ...rare, at: { host: '10.1.0.1', port: 7946 } })
    const seed = await (isGo ? asGo(start) : start())
    const a = await cluster.start('a', rare)
    await cluster.join(a, seed)
    await cluster.finish(seed.leave())
    const before = seed.stats().streams.accepted
    await cluster.elapse(20_000)
    const calls = seed.stats().streams.accepted - before
    await seed.shutdown()
    return { calls, again: await start() }
  }

  it('is dialled less and less often if it is a Go program, but is still found after it restarts', async () => {
    await using cluster = new VirtualCluster()
    const { calls, again } = await leftSeed(cluster, true)
    expect(calls).toBeLessThan(8)
    await cluster.until(() => again.members.length === 2, 20_000)
  })

  it('is found within a second of restarting if it runs hearsay', async () => {
    await using cluster = new VirtualCluster()
    const { again } = await leftSeed(cluster, false)
    await cluster.until(() => again.members.length === 2, 1_000)
  })
})

it('the seed tracker listens for join events only while no member is present at a seed address', async () => {
  await using cluster = new VirtualCluster()
  const [seed, a] = await cluster.startAll(['seed', 'a'], rare)
  const isListening = () => a['node'].events.wants('join')
  expect(isListening()).toBe(false)
  const at = placeOf(seed)
  await cluster.finish(leave(seed))
  expect(isListening()).toBe(true)
  await cluster.start('seed', { ...rare, at })
  await cluster.until(() => a.members.length === 2 && !isListening(), 3_000)
})

describe('when ten of the twelve seeds of a member have ended for good,', () => {
  async function outage(cluster: VirtualCluster) {
    const seeds = await cluster.startAll([...'abcdefghijkl'], rare)
    const caller = await cluster.start('caller', rare)
    await cluster.finish(caller.join(seeds.map(addressOf)))
    await cluster.elapse(2_000)
    for (const seed of seeds.slice(0, 10)) await cluster.finish(leave(seed))
    await cluster.elapse(2_000)
    return { caller, seeds }
  }

  it('it calls three of them in each half second', async () => {
    await using cluster = new VirtualCluster()
    const { caller } = await outage(cluster)
    const opened = () => caller.stats().streams.opened
    const before = opened()
    await cluster.elapse(5_000)
    expect(opened() - before).toBe(30)
  })

  it.each([
    ['last', 9, 600],
    ['first', 0, 15_000],
  ])('it still finds the one that ended %s, once that restarts', async (_, index, withinMs) => {
    await using cluster = new VirtualCluster()
    const { seeds } = await outage(cluster)
    const again = await cluster.start('again', { ...rare, at: placeOf(seeds[index]) })
    await cluster.until(() => again.members.length > 1, withinMs)
    expect(names(again)).toContain('caller')
  })
})

// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { Recorder } from '../../src/checks/recorder.ts'
import { type Delegate, lan, type Memberlist, type MemberlistOptions } from '../../src/index.ts'
import { bytes, text } from './bytes.ts'
import { addressOf, VirtualCluster } from './virtual-cluster.ts'

const names = (list: Memberlist): string[] => list.members.map(({ name }) => name)

/** Retries come often, and the failed are forgotten soon. */
const hasty = { reconnectIntervalMs: 300, gossipToTheDeadMs: 500 }

function onlyOf(prefix: string): Delegate {
  return { merge: (members) => members.every(({ name }) => name.startsWith(prefix)) }
}

/** Sends `own` at every push/pull, and notes the states that it gets. */
function noting(own: string, taken: string[]): Delegate {
  return {
    localState: () => bytes(own),
    mergeRemoteState: (state, join) => void taken.push(`${text(state)} ${join}`),
  }
}

async function crash(cluster: VirtualCluster, gone: Memberlist, others: Memberlist[]) {
  const { name, host, port } = gone.local
  await gone.shutdown()
  await cluster.until(() => others.every((list) => list.member(name) === undefined))
  await cluster.elapse(500)
  return { host, port }
}

describe('a retried join', () => {
  it('keeps being refused by the merge delegates that refused the first attempt', async () => {
    await using cluster = new VirtualCluster()
    const shop = await cluster.startAll(['shop-1', 'shop-2'], {
      ...hasty,
      delegate: onlyOf('shop'),
    })
    const billing = await cluster.start('billing', { ...hasty, delegate: onlyOf('billing') })
    const result = await cluster.finish(shop[1].join([addressOf(shop[0]), addressOf(billing)]))
    expect(result.errors).toMatchObject([{ error: { code: 'ERR_DELEGATE' } }])
    await cluster.until(() => billing.stats().rejected.vetoed >= 5)
    expect([names(shop[0]), names(billing)]).toEqual([['shop-1', 'shop-2'], ['billing']])
  })

  it('exchanges user state with the join flag set, even if the member is no longer alone', async () => {
    await using cluster = new VirtualCluster()
    const [here, there] = [[], []]
    const a = await cluster.start('a')
    const b = await cluster.start('b', { ...hasty, delegate: noting('b', here) })
    await cluster.finish(b.join([addressOf(a), '10.0.0.3']))
    await cluster.start('late', { delegate: noting('late', there) })
    await cluster.until(() => here.length > 0 && there.length > 0)
    expect([here[0], there[0]]).toEqual(['late true', 'b true'])
  })
})

describe('reconnecting to the address of a failed member', () => {
  it.each([
    ['an ordinary member', 2, ['billing-1']],
    ['an ordinary member', 2, ['billing-1', 'billing-2']],
    ['the seed', 0, ['billing-1', 'billing-2']],
  ])(
    'does not merge the clusters if the failed member was %s (index %i) and an unrelated cluster, %j, now uses its address',
    async (_, index, strangers) => {
      await using cluster = new VirtualCluster()
      const [here, there] = [[], []]
      const shop = await cluster.startAll(['shop-1', 'shop-2', 'shop-3'], {
        ...hasty,
        delegate: noting('shop', here),
      })
      const [gone] = shop.splice(index, 1)
      const at = await crash(cluster, gone, shop)
      const options = { ...hasty, pushPullIntervalMs: 0, delegate: noting('billing', there) }
      const [first] = await cluster.startAll(strangers.slice(1), options)
      const heir = await cluster.start(strangers[0], { ...options, at })
      if (first !== undefined) await cluster.join(heir, first)
      await cluster.until(() => heir.stats().streams.accepted >= 5)
      expect(names(heir)).toEqual(strangers)
      expect(shop.map((list) => list.members.length)).toEqual([2, 2])
      expect([here.join(), there.join()]).toEqual([
        expect.not.stringContaining('billing'),
        expect.not.stringContaining('shop'),
      ])
    },
  )

  it('causes a warning if the member was a seed and another cluster now uses the address, but an explicit join still works', async () => {
    await using cluster = new VirtualCluster()
    const [seed, ...rest] = await cluster.startAll(['seed', 'a', 'b'], hasty)
    const warnings: string[] = []
    rest[0].on('warning', (warning) => warnings.push(warning.text))
    const at = await crash(cluster, seed, rest)
    const other = await cluster.start('other')
    const heir = await cluster.start('heir', { at })
    await cluster.join(heir, other)
    await cluster.until(() => warnings.length > 0)
    expect(warnings[0]).toContain("10.0.0.1:7946 was seed's, and now belongs to a cluster")
    await cluster.join(rest[0], heir)
    expect(names(rest[0])).toEqual(['a', 'b', 'heir', 'other'])
  })

  it('does not bring the member back if it now belongs to another cluster and the merge delegate refuses that cluster', async () => {
    await using cluster = new VirtualCluster()
    const of = (owner: string) => ({
      ...hasty,
      meta: bytes(owner),
      delegate: { merge: (members) => members.every(({ meta }) => text(meta) === owner) },
    })
    const [a, b] = await cluster.startAll(['a', 'b'], of('shop'))
    const at = await crash(cluster, b, [a])
    const again = await cluster.start('b', { ...of('billing'), at })
    await cluster.until(() => again.stats().rejected.vetoed >= 2)
    expect([names(a), names(again)]).toEqual([['a'], ['b']])
  })

  it('stops after reconnectTimeoutMs, but a partition still heals through the seed', async () => {
    await using cluster = new VirtualCluster()
    const options = { ...hasty, reconnectTimeoutMs: 0 }
    const lists = await cluster.startAll(['seed', 'a', 'b', 'c'], options)
    const places = lists.map(({ local }) => local)
    cluster.network.partition(places.slice(0, 2), places.slice(2))
    await cluster.until(() => lists.every((list) => list.allMembers.length === 2))
    cluster.network.heal()
    await cluster.until(() => lists.every((list) => list.members.length === 4), 15_000)
  })
})

describe('a member whose seeds are re-created under new names', () => {
  async function recreate(cluster: VirtualCluster, given: MemberlistOptions, extra: string[]) {
    // A retry that begins during the partition below hangs for this long.
    const options = { ...given, tcpTimeoutMs: 1_000 }
    const seeds = await cluster.startAll(['old-1', 'old-2', 'old-3'], options)
    const addresses = seeds.map(addressOf)
    const workers = [await cluster.start('a', options), await cluster.start('b', options)]
    for (const worker of workers) await cluster.finish(worker.join(addresses))
    await cluster.until(() => workers.every(({ members }) => members.length === 5))
    const places = seeds.map(({ local: { host, port } }) => ({ host, port }))
    await cluster.finish(Promise.all(seeds.map((seed) => seed[Symbol.asyncDispose]())))
    await cluster.until(() => workers.every(({ allMembers }) => allMembers.length === 2))
    // The new ones meet each other before a worker finds them.
    cluster.network.partition(
      places,
      workers.map(({ local }) => local),
    )
    const heirs = await Promise.all([
      ...places.map((at, index) => cluster.start(`new-${index}`, { ...options, at })),
      ...extra.map((name) => cluster.start(name, options)),
    ])
    const apart = heirs.map(({ local }) => local)
    cluster.network.partition(
      apart,
      workers.map(({ local }) => local),
    )
    for (const heir of heirs.slice(1)) await cluster.join(heir, heirs[0])
    await cluster.until(() => heirs.every(({ members }) => members.length === heirs.length))
    cluster.network.heal()
    return workers[0]
  }

  it('joins the new seeds if each of them is at one of its join addresses', async () => {
    await using cluster = new VirtualCluster()
    const worker = await recreate(cluster, hasty, [])
    await cluster.until(() => worker.members.length === 5, 5_000)
  })

  it('treats the new seeds as another cluster if they know an additional member whose address is not in the join list', async () => {
    await using cluster = new VirtualCluster()
    const worker = await recreate(cluster, hasty, ['c'])
    const warning = await cluster.finish(new Promise((resolve) => worker.on('warning', resolve)))
    expect(warning).toMatchObject({ text: expect.stringContaining('the same label') })
    expect(names(worker)).toEqual(['a', 'b'])
  })

  it('joins the new seeds if they have its label, no matter which other members they know', async () => {
    await using cluster = new VirtualCluster()
    const worker = await recreate(cluster, { ...hasty, label: 'shop' }, ['c'])
    await cluster.until(() => worker.members.length === 6, 5_000)
  })
})

describe('a join address that never answers', () => {
  const seedAt = { host: '10.0.9.1', port: 7946 }
  const silent = { host: '10.0.9.2', port: 7946 }
  const rare = { ...lan(), pushPullIntervalMs: 3_600_000 }
  const hanging = {
    addresses: () => new Promise<string[]>(() => undefined),
    services: async () => [],
  }

  it.each([
    ['that drops connections', silent.host],
    ['whose lookup hangs', 'slow.internal'],
  ])(
    'does not delay joining a seed that starts late (tested with an address %s)',
    async (_, address) => {
      await using cluster = new VirtualCluster()
      const worker = await cluster.start('worker', { ...rare, resolver: hanging })
      cluster.network.partition([silent], [worker.local])
      const joining = worker.join([seedAt.host, address])
      await cluster.elapse(500)
      await cluster.start('seed', { ...rare, at: seedAt })
      await cluster.until(() => worker.members.length === 2, 2_000)
      expect((await cluster.finish(joining)).joined).toBe(1)
    },
  )

  it('has only one connection attempt open at a time, while retries of another address continue', async () => {
    await using cluster = new VirtualCluster()
    const worker = await cluster.start('worker', rare)
    const transport = await cluster.network.transport(silent)
    transport.start(new Recorder())
    worker.join([seedAt.host, silent.host]).catch(() => undefined)
    await cluster.elapse(9_900)
    expect(transport.counters.streamsIn).toBe(1)
    expect(worker.stats().streams.failed).toBeGreaterThanOrEqual(3)
    await transport.close()
  })

  it('does not delay the return of a restarted seed', async () => {
    await using cluster = new VirtualCluster()
    const seed = await cluster.start('seed', { ...rare, at: seedAt })
    const neighbour = await cluster.start('neighbour', { ...rare, at: silent })
    const worker = await cluster.start('worker', rare)
    await cluster.finish(worker.join([seedAt.host, silent.host]))
    await cluster.finish(Promise.all([seed, neighbour].map((each) => each[Symbol.asyncDispose]())))
    cluster.network.partition([silent], [worker.local])
    await cluster.elapse(3_000)
    await cluster.start('again', { ...rare, at: seedAt })
    await cluster.until(() => worker.members.length === 2, 2_500)
  })
})

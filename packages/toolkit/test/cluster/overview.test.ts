// @module-tag simulation
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { slowIt } from '../../../../test/support/variants.ts'
import { createCoordinator } from '../../src/adapters/node-cron.ts'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { anything } from '../../src/common/shapes.ts'
import { Inspector } from '../../src/diagnostics/inspector.ts'
import { jobLimits } from '../../src/diagnostics/job-runs.ts'
import { Maps } from '../../src/map/maps.ts'
import { virtualCluster } from '../adapters/virtual.ts'
import { deploy, untilAborted } from '../leases/support.ts'

const forever = () => new Promise(() => undefined)
const hold = (cluster, name) => void cluster.lock(name, forever).catch(() => undefined)
const inspectorOf = (cluster) => internalsOf(cluster).node.use(Inspector)

describe.each(['the default store', 'a coordinator'])(
  'with leases stored on %s, overview()',
  (store) => {
    it('reports who holds each lock and singleton, for how long, and how many callers wait', async () => {
      const { network } = await virtualCluster(0)
      const options = store === 'the default store' ? {} : { coordinator: network.coordinator() }
      const [a, b, c] = [
        await network.join(options),
        await network.join(options),
        await network.join(options),
      ]
      await network.advance(10_000)
      const tokens = []
      void a.lock('invoice:7', (lease) => forever(tokens.push(lease.token))).catch(() => undefined)
      c.singleton('outbox', untilAborted)
      await network.advance(60_000)
      b.singleton('outbox', untilAborted)
      for (const cluster of [a, b, c, c]) hold(cluster, 'invoice:7')
      hold(b, 'invoice:1')
      await network.advance(5_000)
      const about = (ms) => expect.closeTo(ms, -3)
      expect(await b.overview()).toEqual({
        locks: [
          {
            name: 'invoice:7',
            holder: a.self.name,
            heldMs: about(65_000),
            token: tokens[0],
            waiting: 4,
          },
          {
            name: 'invoice:1',
            holder: b.self.name,
            heldMs: about(5_000),
            token: expect.any(BigInt),
            waiting: 0,
          },
        ],
        singletons: [
          { name: 'outbox', holder: c.self.name, heldMs: about(65_000), failedStarts: 0 },
        ],
        objects: [],
        jobs: [],
        silent: [],
        truncated: [],
      })
      expect(await c.overview({ limit: 1 })).toMatchObject({
        locks: [{ name: 'invoice:7', waiting: 4 }],
        truncated: ['locks'],
      })
      expect(await c.overview({ prefix: 'invoice:1' })).toMatchObject({
        locks: [{ name: 'invoice:1' }],
        singletons: [],
      })
    })
  },
)

describe('overview() of a singleton whose function throws', () => {
  async function running(work) {
    const { network, members } = await virtualCluster(2)
    const sleep = (ms) =>
      new Promise((resolve) => internalsOf(members[0]).node.clock.after(ms, resolve))
    for (const each of members) each.singleton('indexer', (lease) => work(sleep, lease))
    const after = async (ms) => {
      await network.advance(ms)
      const [one, other] = await Promise.all(members.map((each) => each.overview()))
      const { singletons } = await inspectorOf(members[0]).overviews.read({}, { troubled: true })
      const { failedStarts } = one.singletons[0]
      expect(other.singletons[0].failedStarts).toBe(failedStarts)
      expect(singletons.length).toBe(Math.min(1, failedStarts))
      return failedStarts
    }
    return after
  }

  it('reports the same number of failed starts in every process, and resets that number once the function runs without throwing', async () => {
    let starts = 0
    const after = await running((_sleep, lease) => {
      if (++starts <= 4) throw new Error('The index is missing.')
      return untilAborted(lease)
    })
    expect(await after(30_000)).toBe(4)
    expect(await after(30_000)).toBe(0)
  })

  it('counts each start as failed even if the function throws only after a minute', async () => {
    const after = await running(async (sleep) => {
      await sleep(60_000)
      throw new Error('The database does not answer.')
    })
    expect(await after(240_000)).toBe(3)
  })

  slowIt('does not accumulate failed starts when the errors are ten minutes apart', async () => {
    const after = await running(async (sleep) => {
      await sleep(600_000)
      throw new Error('The connection was closed.')
    })
    expect(await after(1_230_000)).toBe(1)
  })

  it('shows no failed starts once the function has returned', async () => {
    let starts = 0
    const after = await running(() => {
      if (++starts <= 3) throw new Error('Not yet.')
    })
    expect([await after(25_000), starts]).toEqual([0, 4])
  })
})

it('overview() and health() ignore a CLI command that joined the cluster temporarily and then disappeared', async () => {
  const { network, members } = await virtualCluster(2)
  const [a] = members
  network.partition(members, [await network.join({ name: 'visitor-0badcafe', logger: false })])
  const asking = a.overview({ timeoutMs: 500 })
  await network.advance(500)
  expect((await asking).silent).toEqual([])
  const codes = new Set()
  for (let step = 0; step < 60; step++) {
    await network.advance(500)
    for (const { code } of a.health().reasons) codes.add(code)
  }
  expect(codes).not.toContain('link-unreachable')
  expect(a.members).toHaveLength(2)
  expect(await a.ask(a.self.name, 'hearsay:sees', null)).toMatchObject({ sees: [] })
})

it("an operator who misspells a map's name gets a list of the existing maps", async () => {
  const { members } = await virtualCluster(1)
  const [a] = members
  await Promise.all(['shop:flags', 'carts'].map((name) => a.map(name).set('on', true)))
  await internalsOf(a).jobs.begin({ job: 'report', scheduledAt: 0 })
  const ask = (request) => inspectorOf(a).maps.ask({ key: 'off', ...request }, 1_000)
  for (const action of ['list', 'get', 'delete', 'set']) {
    const { otherMaps } = await ask({ action, map: 'shop:flgas', value: 1 })
    expect(otherMaps).toEqual(['carts', 'shop:flags'])
  }
  expect(await ask({ action: 'get', map: 'shop:flags' })).not.toHaveProperty('otherMaps')
})

it('overview() names a lock holder that does not answer in time, and still counts the callers waiting for the lock', async () => {
  const {
    network,
    members: [a, b],
  } = await virtualCluster(3)
  hold(a, 'import')
  await network.advance(100)
  hold(b, 'import')
  await network.advance(100)
  network.pause(a, 1_500)
  const startedAt = network.now
  expect(await b.overview({ timeoutMs: 500 })).toMatchObject({
    locks: [{ name: 'import', holder: undefined, waiting: 1 }],
    silent: [a.self.name],
  })
  expect(network.now - startedAt).toBeLessThan(600)
})

it('overview() shows which process hosts each live object and whether the object is stuck, and lists only problems when `troubled` is set', async () => {
  const {
    network,
    members: [a, b],
  } = await virtualCluster(2)
  a.objects('chat', { open: () => ({ hang: forever, greet() {} }), timeoutMs: 5_000 })
  await network.advance(100)
  const chats = b.objects('chat', { timeoutMs: 600_000 })
  await chats.get('quiet').greet()
  for (const method of ['hang', 'greet'])
    chats
      .get('busy')
      [method]('secret')
      .catch(() => undefined)
  hold(a, 'old')
  await network.advance(50_000)
  hold(a, 'young')
  await network.advance(11_000)
  const stuck = {
    type: 'chat',
    id: 'busy',
    member: a.self.name,
    queued: 1,
    runningMs: expect.closeTo(61_000, -3),
    stuck: true,
  }
  await chats.get('quiet').greet()
  expect((await b.overview({ prefix: 'chat/' })).objects).toEqual([
    stuck,
    { ...stuck, id: 'quiet', queued: 0, runningMs: 0, stuck: false },
  ])
  expect(await inspectorOf(b).overviews.read({}, { troubled: true })).toMatchObject({
    locks: [{ name: 'old' }],
    objects: [stuck],
  })
})

it('overview() lists a member as silent if that member has no handler for overview requests, or sends an invalid reply', async () => {
  const { world, all } = await deploy(3)
  all[1].node.requests.handle('hearsay:overview', anything, () => undefined)()
  all[2].node.requests.handle('hearsay:overview', anything, () => ({ locks: [{ name: 7 }] }))
  const { silent } = await world.during(all[0].cluster.overview())
  expect(silent).toEqual([all[1].name, all[2].name])
  expect(all[0].cluster.stats().malformed).toBe(1)
})

it('overview() rejects invalid options, malformed requests and a flood of requests', async () => {
  const {
    world,
    all: [a, b],
  } = await deploy(2)
  for (const options of [{ limit: 0 }, { limit: 5_001 }, { prefix: 1 }, { name: 'x' }, 'orders']) {
    await expect(a.cluster.overview(options)).rejects.toMatchObject({ code: 'ERR_CONFIG' })
  }
  for (const handler of ['hearsay:overview', 'hearsay:limit', 'hearsay:map-access']) {
    const asking = a.node.requests.request(b.name, handler, { limit: 'all' })
    await expect(world.during(asking)).rejects.toThrow('malformed')
  }
  const flood = await world.during(
    Promise.all(Array.from({ length: 200 }, () => a.cluster.overview())),
  )
  expect(flood.filter(({ silent }) => silent.length > 0).length).toBeGreaterThan(100)
  await world.advance(1_000)
  expect((await world.during(a.cluster.overview())).silent).toEqual([])
  await a.stop()
  await expect(a.cluster.overview()).rejects.toMatchObject({ code: 'ERR_CLOSED' })
})

describe('the run history of scheduled jobs', () => {
  const at = (minute) => new Date(Date.UTC(2030, 0, 1, 0, minute)).toISOString()
  const runsOf = async (cluster) => (await cluster.overview()).jobs[0].runs
  const record = (cluster, minute, work = () => undefined, job = 'report') =>
    internalsOf(cluster).jobs.record({ job, scheduledAt: Date.parse(at(minute)) }, work)

  it('keeps the last ten runs through a rolling deploy, without leaving tombstones', async () => {
    const { network, members } = await virtualCluster(3)
    for (let minute = 0; minute < 24; minute++) {
      await record(members[minute % 3], minute, () => network.advance(2_000))
    }
    const failing = record(members[0], 24, () => Promise.reject(new Error('secret payload')))
    await expect(failing).rejects.toThrow('secret payload')
    let latest = members[0]
    for (const old of members) {
      latest = await network.join()
      await old.leave()
    }
    const runs = await runsOf(latest)
    expect(runs.map(({ scheduledAt }) => scheduledAt)).toEqual(
      Array.from({ length: 10 }, (_, n) => at(24 - n)),
    )
    expect(runs.slice(0, 2)).toEqual([
      { scheduledAt: at(24), member: members[0].self.name, durationMs: 0, outcome: 'failed' },
      { scheduledAt: at(23), member: members[2].self.name, durationMs: 2_000, outcome: 'done' },
    ])
    expect(latest.stats().maps).toMatchObject({ keys: 10, tombstones: 0 })
  })

  it('keeps all runs that overlap on several processes', async () => {
    const { network, members } = await virtualCluster(3)
    const runs = []
    for (let minute = 0; minute < 9; minute++) {
      runs.push(record(members[minute % 3], minute, () => network.advance(1_000)))
      await network.advance(1_000)
    }
    await Promise.all(runs)
    await network.advance(1_000)
    expect((await runsOf(members[0])).map(({ outcome }) => outcome)).toEqual(Array(9).fill('done'))
  })

  it('shows a run as lost if its process crashes, even after a restart with the same name', async () => {
    const {
      network,
      members: [a],
    } = await virtualCluster(2)
    const b = await network.join({ name: 'worker' })
    void record(b, 0, forever)
    await network.advance(3_000)
    expect(await runsOf(a)).toMatchObject([
      { outcome: 'running', durationMs: expect.closeTo(3_000, -2) },
    ])
    void record(b, 1, () => forever(network.crash(b)))
    await network.advance(20_000)
    const lost = { member: 'worker', outcome: 'lost' }
    expect(await runsOf(a)).toMatchObject([lost, lost])
    await network.join({ name: 'worker' })
    await network.advance(1_000)
    expect(await runsOf(a)).toMatchObject([lost, lost])
  })

  it('shows a run as `undecided` only if no process executed the job', async () => {
    const { network } = await virtualCluster(0)
    const coordinator = network.coordinator()
    const members = [await network.join({ coordinator }), await network.join({ coordinator })]
    await network.advance(10_000)
    const crons = members.map((cluster) => createCoordinator({ cluster }))
    const fire = (minute) => {
      const key = `report:${at(minute)}`
      return Promise.all(
        crons.map(async (each) => (await each.shouldRun(key, 5_000)) && each.onComplete(key)),
      )
    }
    coordinator.cutOff(members[1])
    await fire(0)
    coordinator.cutOff()
    await fire(1)
    network.heal()
    await network.advance(1_000)
    expect(await runsOf(members[1])).toMatchObject([
      { scheduledAt: at(1), outcome: 'undecided' },
      { scheduledAt: at(0), outcome: 'done', member: members[0].self.name },
    ])
  })

  slowIt(
    'stays bounded when new job names keep appearing, and does not stop a process that has left the cluster from running a job',
    async () => {
      const {
        members: [a],
      } = await virtualCluster(1)
      for (let n = 0; n < jobLimits.records + 3; n++) await record(a, n, undefined, `tenant ${n}`)
      expect(a.stats().maps.keys).toBe(jobLimits.records)
      const { jobs, truncated } = await a.overview()
      expect([jobs.length, jobs[0].name, truncated]).toEqual([1_000, 'tenant 10', ['jobs']])
      // Overwrite the oldest record with a newer run, which must not be evicted as if it were still
      // the oldest.
      const history = internalsOf(a).node.use(Maps).get('hearsay:jobs')
      const [key, oldest] = [...history].find(([, { job }]) => job === 'tenant 3')
      await history.set(key, { ...oldest, scheduledAt: Date.parse(at(20_000)) })
      const scans = vi.spyOn(history, Symbol.iterator)
      for (let n = 0; n < 1_100; n++) await record(a, 30_000 + n, undefined, `later ${n}`)
      expect([scans.mock.calls.length, history.size]).toEqual([1, jobLimits.records])
      const kept = new Set([...history].map(([, { job }]) => job))
      expect([3, 1_103, 1_104].map((n) => kept.has(`tenant ${n}`))).toEqual([true, false, true])
      await a.leave()
      let hasRun = false
      await record(a, 0, () => (hasRun = true))
      expect(hasRun).toBe(true)
    },
  )
})

describe('a limiter', () => {
  const rule = { limit: 2, windowMs: 60_000 }
  async function exhausted() {
    const { network, members } = await virtualCluster(3)
    const limiters = members.map((cluster) => cluster.limiter('logins', rule))
    for (const limiter of [...limiters, ...limiters]) await limiter.take('ada')
    return { network, members, limiters }
  }
  const allowedOf = async (limiters) => {
    const results = []
    for (const limiter of limiters) results.push((await limiter.take('ada')).allowed)
    return results
  }

  it("reports a key's state with peek() without consuming points", async () => {
    const { limiters } = await exhausted()
    await limiters[0].take('bob')
    for (const limiter of limiters) {
      expect(await limiter.peek('ada')).toMatchObject({
        allowed: false,
        remaining: 0,
        retryAfterMs: expect.closeTo(60_000, -3),
      })
      expect(await limiter.peek('bob')).toMatchObject({
        allowed: true,
        remaining: 1,
        retryAfterMs: 0,
      })
      expect(await limiter.peek('new')).toEqual({
        allowed: true,
        remaining: 2,
        retryAfterMs: 0,
        resetAfterMs: 60_000,
      })
    }
    await expect(limiters[0].peek(7)).rejects.toMatchObject({ code: 'ERR_CONFIG' })
    await expect(limiters[0].reset(7)).rejects.toMatchObject({ code: 'ERR_CONFIG' })
  })

  it.each([0, 1, 2])(
    'resets a key when process %i calls reset(), and also clears the refusals that other processes have cached',
    async (index) => {
      const { limiters } = await exhausted()
      await limiters[index].reset('ada')
      expect(await allowedOf(limiters)).toEqual([true, true, false])
    },
  )

  it('can be read and reset by an operator who does not know its limit or window', async () => {
    const { network, limiters } = await exhausted()
    const { limits } = inspectorOf(await network.join())
    const ask = (limiter, reset) => limits.ask({ limiter, key: 'ada', reset }, 1_000)
    expect(await ask('login', false)).toEqual({ state: undefined, known: ['logins'], silent: [] })
    expect((await ask('logins', false)).state).toMatchObject({ allowed: false, used: 2, limit: 2 })
    await ask('logins', true)
    expect(await allowedOf(limiters)).toEqual([true, true, false])
  })
})

it('an operator can list, set and delete the keys of a map, and long lists are truncated', async () => {
  const {
    network,
    members: [a, b],
  } = await virtualCluster(2)
  const ask = (request) =>
    inspectorOf(b).maps.ask({ map: 'shop:flags/eu', key: '', ...request }, 1_000)
  const map = a.map('shop:flags/eu')
  await map.set('b', 1)
  expect((await ask({ action: 'set', key: 'b', value: false })).entries).toEqual([
    { key: 'b', value: 1 },
  ])
  await ask({ action: 'set', key: 'a', value: null })
  expect([...map]).toEqual([
    ['b', false],
    ['a', null],
  ])
  expect(await ask({ action: 'list', limit: 1 })).toEqual({
    entries: [{ key: 'a', value: null }],
    isTruncated: true,
  })
  await ask({ action: 'delete', key: 'a' })
  expect(map.has('a')).toBe(false)
  for (let n = 0; n < 5; n++) await map.set(`large ${n}`, 'x'.repeat(400_000))
  await network.advance(1_000)
  const { entries, isTruncated } = await ask({ action: 'list', key: 'large' })
  expect([entries.length, isTruncated]).toEqual([3, true])
  await expect(ask({ action: 'list', map: 'hearsay:jobs' })).rejects.toMatchObject({
    code: 'ERR_NAME',
  })
})

it("a map counts as used once the application opens it, but not after an operator's requests", async () => {
  const { members } = await virtualCluster(2)
  const { maps } = inspectorOf(members[0])
  for (const action of ['list', 'set', 'get', 'delete']) {
    await maps.ask({ action, map: 'config', key: 'a', value: 1 }, 1_000)
  }
  expect(await maps.isUsed('config', 1_000)).toBe(false)
  members[1].map('config')
  expect(await maps.isUsed('config', 1_000)).toBe(true)
})

it('the use of a map is unknown if no process answers', async () => {
  const { members } = await virtualCluster(1)
  const failing = vi
    .spyOn(Maps.prototype, 'isOpen')
    .mockImplementation(() => expect.fail('no answer'))
  onTestFinished(() => failing.mockRestore())
  expect(await inspectorOf(members[0]).maps.isUsed('config', 1_000)).toBeUndefined()
})

it('an operator can delete a map key even through a process that has not received that key yet', async () => {
  const {
    network,
    members: [a, b],
  } = await virtualCluster(2)
  const remove = (key) => inspectorOf(b).maps.ask({ action: 'delete', map: 'flags', key }, 1_000)
  network.partition([a], [b])
  await a.map('flags').set('on', true, { acks: 0 })
  await network.advance(10)
  expect((await remove('on')).entries).toEqual([])
  expect((await remove('too long'.repeat(100))).entries).toEqual([])
  network.heal()
  await network.advance(30_000)
  expect([a, b].map((each) => each.map('flags').has('on'))).toEqual([false, false])
})

it('topics.rates() ranks the currently busiest topic first, even if a thousand other topics have had more messages in total', async () => {
  const {
    network,
    members: [a, b],
  } = await virtualCluster(2)
  const publish = (name, count) =>
    Promise.all(Array.from({ length: count }, () => a.topic(name).publish(0)))
  const stats = () => b.ask(a.self.name, 'hearsay:stats', null)
  for (let n = 0; n < 1_100; n++) await publish(`room ${n}`, 12)
  await stats()
  b.topic('orders').subscribe(() => undefined)
  const rates = inspectorOf(b).topics.rates(1_000)
  await network.advance(100)
  await publish('orders', 10)
  const { topics, isTruncated } = await rates
  expect(topics[0]).toEqual({
    name: 'orders',
    perSecond: expect.closeTo(10, 0),
    published: 10,
    subscribers: 1,
  })
  expect([topics.length, isTruncated]).toEqual([1_000, true])
  expect((await stats()).topics[0].name).toBe('orders')
})

import { PassThrough } from 'node:stream'
import { describe, expect, it } from 'vitest'
import { sleep } from '../../src/common/timing.ts'
import { Shutdown } from '../../src/node/lifecycle/shutdown.ts'
import { Topics } from '../../src/topics/topics.ts'
import { anHour, deploy, deployWithCoordinator } from '../leases/support.ts'

const options = { drainTimeoutMs: 25_000 }

/** Runs the shutdown that a signal causes after `shutDownOnSignal`, up to the exit. */
function signal({ cluster, node }, plan = {}, isHurried = false) {
  cluster.shutDownOnSignal([], plan)
  node.use(Shutdown).signalled(isHurried, !isHurried)
  return node.use(Shutdown).run('planned')
}

it('a shutdown runs each phase once and hands over its state twice, even if its hooks call leave()', async () => {
  const { world, all } = await deploy(2, options)
  const [{ cluster, node }] = all
  const calls = []
  const hooks = ['vacate', 'drain', 'handOver', 'disconnect', 'completeWork', 'stop']
  node.add(Object.fromEntries(hooks.map((hook) => [hook, async () => calls.push(hook) > 0])))
  const beforeLeave = () => calls.push('beforeLeave') && cluster.leave()
  const afterLeave = () => calls.push('afterLeave') && cluster.leave()
  await world.during(signal(all[0], { beforeLeave, afterLeave }))
  expect(calls.join(' ')).toBe(
    'vacate drain handOver disconnect beforeLeave drain handOver completeWork stop afterLeave',
  )
})

it('leave() does not disconnect clients until a lock is released, even if the lock was acquired after the shutdown signal', async () => {
  const { world, all } = await deploy(2, options)
  const [{ cluster, node }] = all
  const steps = []
  node.add({ disconnect: async () => steps.push('disconnect') > 0 })
  await world.during(node.drain(1_000))
  void cluster.lock('order', () => sleep(node.clock, 5_000).then(() => steps.push('finished')))
  await world.advance(1_000)
  await world.during(cluster.leave())
  expect(steps).toEqual(['finished', 'disconnect'])
})

describe('an SSE response that may be relaying an endless stream', () => {
  async function withReader() {
    const { world, all } = await deploy(1, options)
    const [{ node, warnings }] = all
    node.leaving.isRelaying = () => true
    const shutdown = node.use(Shutdown)
    const socket = new PassThrough()
    const head = { headersSent: true, getHeader: () => 'text/event-stream', writeHead: () => head }
    const request = { socket, method: 'GET', url: '/events', headers: {} }
    shutdown.servers.connections.addRequest(request, Object.assign(new PassThrough(), head))
    return { world, shutdown, socket, warnings }
  }

  it('is cut off so that the web framework can close, and a warning names its request', async () => {
    const { world, shutdown, socket, warnings } = await withReader()
    shutdown.keepCuttingSubscriptions()
    await world.advance(19_000)
    expect(socket.writableEnded).toBe(false)
    await world.advance(2_000)
    expect(socket.writableEnded).toBe(true)
    expect(warnings).toEqual([expect.stringContaining('still running: "GET /events"')])
  })

  it('does not delay a shutdown that Ctrl-C triggers', async () => {
    const { shutdown } = await withReader()
    expect(shutdown.isServing).toBe(true)
    shutdown.signalled(true, false)
    expect(shutdown.isServing).toBe(false)
  })
})

describe('while a shutdown waits for delayMs, distributed objects', () => {
  async function withCounters(count) {
    const { world, all } = await deploy(count, options)
    const saved = new Map()
    const opened = []
    const counters = all.map(({ cluster, name }) =>
      cluster.objects('counter', {
        open: (id) => {
          opened.push(name)
          const counter = { id, count: saved.get(id) ?? 0, add: () => ++counter.count }
          return counter
        },
        close: ({ id, count }) => saved.set(id, count),
      }),
    )
    await world.settle()
    const addToAll = () =>
      world.during(Promise.all([...'abcdef'].map((id) => counters[0].get(id).add())))
    await addToAll()
    return { world, all, counters, opened, addToAll }
  }

  it('move to another process with their state, and none opens on the leaving process', async () => {
    const { world, all, counters, opened, addToAll } = await withCounters(2)
    expect(opened.splice(0)).toContain(all[0].name)
    void signal(all[0], { delayMs: 10_000 })
    await world.advance(100)
    expect(await addToAll()).toEqual(Array(6).fill(2))
    for (const id of 'uvwxyz') await world.during(counters[1].locate(id))
    expect(new Set(opened)).toEqual(new Set([all[1].name]))
    expect(all[0].node.phase).toBe('ready')
  })

  it('keep their lease while a call is running, even if the call lasts beyond delayMs and into the drain phase', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(2, { drainTimeoutMs: 5_000 })
    const [old, stays] = all
    const steps = []
    const define = ({ cluster, node }) =>
      cluster.objects('job', {
        concurrent: true,
        open: () => ({ run: () => sleep(node.clock, 13_500).then(() => steps.push('finished')) }),
        close: () => steps.push('closed'),
      })
    const call = define(old).get('a').run()
    await world.advance(100)
    define(stays)
    await world.advance(100)
    await world.during(Promise.all([call, signal(old, { delayMs: 10_000 })]))
    expect([steps, old.warnings]).toEqual([['finished', 'closed'], []])
  })

  it('stay open if there is no other process', async () => {
    const { world, all, opened, addToAll } = await withCounters(1)
    void signal(all[0], { delayMs: 10_000 })
    await world.advance(5_000)
    expect(await addToAll()).toEqual(Array(6).fill(2))
    expect(opened).toHaveLength(6)
  })

  it.each([0, 1_000])(
    'are still served if the other process stops %i ms later',
    { tags: 'slow' },
    async (gapMs) => {
      const { world, all, addToAll } = await withCounters(2)
      const first = signal(all[0], { delayMs: 10_000 })
      if (gapMs > 0) await world.advance(gapMs)
      const second = signal(all[1], { delayMs: 10_000 })
      await world.advance(1_000)
      expect(await addToAll()).toEqual(Array(6).fill(2))
      await world.during(Promise.all([first, second]))
      expect(all.flatMap(({ warnings }) => warnings)).toEqual([])
    },
  )
})

describe('the warning about losing the last copy of shared state', () => {
  async function warningsOf({ world, all }, stop) {
    await world.during(all[0].cluster.map('carts').set('ann', 1))
    await world.during(all[0].cluster.claim('report', anHour))
    await world.advance(1_000)
    await world.during(stop(all))
    return all.flatMap(({ warnings }) => warnings)
  }
  const stopAll = (all) => Promise.all(all.map((each) => signal(each)))

  it.each([1, 3])(
    'is logged when all %i processes get a signal',
    { tags: 'slow' },
    async (count) => {
      const warnings = await warningsOf(await deploy(count, options), stopAll)
      expect(warnings).toContainEqual(expect.stringMatching(/last copy of .*the maps "carts"/))
      expect(warnings).not.toContainEqual(expect.stringContaining('claims'))
    },
  )

  it('does not mention claims if a coordinator stores them', async () => {
    const warnings = await warningsOf(await deployWithCoordinator(1, options), stopAll)
    expect(warnings).toEqual([expect.stringContaining('last copy of the maps "carts". ')])
  })

  it.each([
    ['another process stays', 2, (all) => signal(all[0])],
    ['a developer presses Ctrl-C', 1, (all) => signal(all[0], {}, true)],
    ['a script leaves', 1, (all) => all[0].cluster.leave()],
  ])('is not logged if %s', { tags: 'slow' }, async (_, count, stop) => {
    expect(await warningsOf(await deploy(count, options), stop)).toEqual([])
  })
})

it("a process that has left does not warn about missed messages on an adapter's topic", async () => {
  const { world, all } = await deploy(1)
  const [{ cluster, node, warnings }] = all
  const topic = node.use(Topics).get('hearsay:adapter')
  await world.during(cluster.leave())
  topic.missed({ from: 'another', reason: 'failed' })
  expect(warnings).toEqual([])
})

// @module-tag slow
import { describe, expect, it } from 'vitest'
import { sleep } from '../../src/common/timing.ts'
import { anHour, deploy, deployWithCoordinator, forever } from '../leases/support.ts'
import { defaults, stopWith } from './support.ts'

const stores = { 'default store': deploy, coordinator: deployWithCoordinator }
const ways = Object.keys(stopWith)
const codeOf = (call: Promise<unknown>) => call.catch(({ code }) => code)

/** Starts a process that the test will stop, and one that stays. */
async function start(store = 'default store', options = defaults) {
  const { world, coordinator, all } = await stores[store](2, options)
  const [worker, other] = all
  const errors: string[] = []
  const jobs = { begun: 0, ended: 0 }
  const pause = (ms: number) => sleep(worker.node.clock, ms)
  const job = async (work: () => unknown) => {
    jobs.begun++
    await work()
    jobs.ended++
  }
  /** Repeats the call without a pause, until it rejects. */
  const loop = async (call: () => unknown) => {
    try {
      for (;;) await call()
    } catch (error) {
      errors.push(error.code)
    }
  }
  /** Resolves with the time until the process began its goodbye. */
  const stop = async (way: string, plan?: object) => {
    const since = world.now
    const goodbyes: number[] = []
    const note = () => void goodbyes.push(world.now)
    worker.node.add({ stop: note, exit: note })
    await world.during(stopWith[way](worker, plan))
    return goodbyes[0] - since
  }
  /**
   * Prepares a job that begins in a shutdown, and that is the only one left when the process takes
   * no more work. It then runs `work`.
   */
  const lastJob = async (work: () => unknown) => {
    void worker.cluster.lock('first', () => pause(130))
    void pause(110).then(() => worker.cluster.lock('second', () => pause(150)))
    void pause(150).then(() => codeOf(worker.cluster.lock('last', () => pause(300).then(work))))
    await world.advance(100)
  }
  const { cluster, warnings } = worker
  return {
    world,
    coordinator,
    cluster,
    warnings,
    other,
    errors,
    jobs,
    pause,
    job,
    loop,
    stop,
    lastJob,
  }
}

describe.each(Object.keys(stores))('with the %s, a worker', (store) => {
  it.each(ways)('finishes all overlapping jobs and their nested locks: %s', async (way) => {
    const { world, cluster, warnings, errors, jobs, pause, job, loop, stop } = await start(store)
    for (const ms of [310, 470, 590, 730, 900]) {
      const work = () => pause(ms).then(() => cluster.lock('nested', () => pause(10)))
      void loop(() => cluster.lock(`job ${ms}`, () => job(work)))
    }
    await world.advance(1_000)
    expect(await stop(way)).toBeLessThan(2_900)
    expect(jobs.ended).toBe(jobs.begun)
    expect(errors).toEqual(way === 'noCode' ? [] : Array(5).fill('ERR_CLOSED'))
    expect(warnings).toEqual([])
  })

  it.each(ways)('leaves its lock free although its next request is in flight: %s', async (way) => {
    const { world, coordinator, cluster, other, pause, loop, stop } = await start(store)
    coordinator?.disturb(() => ({ delayMs: 25, answerDelayMs: 25 }))
    for (const _ of [1, 2]) void loop(() => cluster.lock('job', () => pause(500)))
    await world.advance(300)
    await stop(way)
    expect(await codeOf(other.cluster.lock('job', () => 'free', { timeoutMs: 500 }))).toBe('free')
  })
})

it('a worker that takes turns with another leaves the lock free, whenever it stops', async () => {
  for (let offsetMs = 0; offsetMs < 48; offsetMs += 3) {
    const { world, all } = await deploy(3, defaults, 1 + offsetMs)
    const [, rival, worker] = all
    let isOver = false
    const loop = async ({ cluster, node }) => {
      while (!isOver) await cluster.lock('job', () => sleep(node.clock, 20))
    }
    void loop(worker)
    const rivalLoop = loop(rival)
    await world.advance(150 + offsetMs)
    await world.during(stopWith.noCode(worker))
    isOver = true
    const since = world.now
    await world.during(rivalLoop)
    expect(world.now - since).toBeLessThan(100)
  }
})

it('workers that beforeLeave stops see no error, and end within two jobs', async () => {
  const { world, cluster, pause, stop } = await start()
  let isStopped = false
  const workers = [310, 470, 590].map(async (ms) => {
    while (!isStopped) await cluster.lock(`job ${ms}`, () => pause(ms))
  })
  await world.advance(100)
  const beforeLeave = () => {
    isStopped = true
    return Promise.all(workers)
  }
  expect(await stop('shutDownOnSignal', { beforeLeave })).toBeLessThan(1_200)
  await expect(Promise.all(workers)).resolves.toHaveLength(3)
})

it('a job that begins during the delay ends before beforeLeave', async () => {
  const { cluster, pause, stop } = await start()
  const steps: string[] = []
  void pause(50).then(() => cluster.lock('job', () => pause(500).then(() => steps.push('job'))))
  await stop('shutDownOnSignal', { delayMs: 100, beforeLeave: () => steps.push('hook') })
  expect(steps).toEqual(['job', 'hook'])
})

it('a request to a hanging coordinator delays the exit by about 3 s', async () => {
  const { world, coordinator, cluster, stop } = await start('coordinator')
  coordinator.disturb(({ kind }) => (kind === 'acquire' ? { delayMs: Infinity } : undefined))
  for (const name of 'abc') {
    void cluster.lock(name, forever)
    await world.advance(10)
  }
  expect(await stop('noCode')).toBeLessThan(3_100)
})

describe('while the last jobs of a shutdown run', () => {
  it('a new call of lock is not rejected before they have ended', async () => {
    const { cluster, pause, stop, lastJob } = await start()
    const steps: unknown[] = []
    await lastJob(() => steps.push('ended'))
    void pause(200).then(async () => steps.push(await codeOf(cluster.lock('new', () => 'ran'))))
    await stop('leave')
    expect(steps).toEqual(['ended', 'ERR_CLOSED'])
  })

  it.each([
    ['rejects', 'leave', ['ERR_CLOSED', 'ended']],
    ['shows no error', 'noCode', ['ended']],
  ])('a new call of lock %s at its timeout: %s', async (_, way, expected) => {
    const { cluster, pause, stop, lastJob } = await start()
    const steps: unknown[] = []
    await lastJob(() => steps.push('ended'))
    const lock = () => codeOf(cluster.lock('new', () => 'ran', { timeoutMs: 20 }))
    void pause(200).then(async () => steps.push(await lock()))
    await stop(way)
    expect(steps).toEqual(expected)
  })

  it('a nested call that is already waiting keeps its place', async () => {
    const { cluster, other, pause, stop, lastJob } = await start()
    void other.cluster.lock('nested', () => pause(300))
    const nested = () => cluster.lock('nested', () => 'ran', { timeoutMs: 200 })
    const answer = pause(150).then(() => codeOf(cluster.lock('outer', nested)))
    await lastJob(() => undefined)
    await stop('leave')
    expect(await answer).toBe('ran')
  })

  it('a handler that one of them asks still gets a lock', async () => {
    const { cluster, stop, lastJob } = await start()
    cluster.handle('book', () => cluster.lock('nested', () => 'booked'))
    let answer: unknown
    await lastJob(async () => (answer = await cluster.ask(cluster.self.name, 'book')))
    await stop('noCode')
    expect(answer).toBe('booked')
  })

  it('a stream that one of them starts gets its lock, and is handed over', async () => {
    const { cluster, other, pause, stop, lastJob } = await start()
    async function* produce() {
      await pause(100)
      yield await cluster.lock('nested', () => 'chunk')
    }
    await lastJob(() => cluster.streams('s').start('id', produce))
    await stop('noCode')
    expect(await chunksOf(other, 'id')).toEqual(['chunk'])
  })

  it('a job that requests its successor without awaiting it is the last', async () => {
    const { cluster, pause, stop, lastJob } = await start()
    const next = () => void cluster.lock('chain', () => pause(50).then(next))
    await lastJob(() => {
      next()
      return pause(10).then(() => cluster.lock('long', () => pause(100)))
    })
    await stop('noCode')
    expect(cluster.stats().locks.acquired).toBe(5)
  })
})

it.each(['noCode', 'shutDownOnSignal'])(
  'jobs get a nested lock through a shared batcher: %s',
  async (way) => {
    const { world, cluster, jobs, pause, job, loop, stop } = await start()
    const batch: (() => void)[] = []
    void loop(async () => {
      const next = await pause(10).then(() => batch.shift())
      if (next !== undefined) await cluster.lock('flush', () => pause(20)).then(next)
    })
    const flushed = () => new Promise<void>((resolve) => batch.push(resolve))
    let count = 0
    for (const ms of [110, 170, 230, 290]) {
      const work = () =>
        pause(ms)
          .then(flushed)
          .then(() => pause(50))
      void loop(() => cluster.lock(`job ${count++}`, () => job(work)))
    }
    await world.advance(500)
    expect(await stop(way)).toBeLessThan(2_500)
    expect(jobs.ended).toBe(jobs.begun)
  },
)

it('a request on an unknown server gets its lock beside a job that began after the signal', async () => {
  const { cluster, pause, stop, lastJob } = await start()
  await lastJob(() => undefined)
  const answer = pause(80).then(() =>
    codeOf(cluster.lock('request', () => 'ran', { timeoutMs: 50 })),
  )
  await stop('leave')
  expect(await answer).toBe('ran')
})

it('a call that still waits for its lock is refused while it can write to a map', async () => {
  const { world, cluster, other, stop } = await start()
  await new Promise((held) => void other.cluster.lock('job', () => forever(held(0))))
  void cluster.lock('job', forever).catch(() => cluster.map('jobs').set('job', 'pending'))
  await world.advance(100)
  await stop('leave')
  expect(other.cluster.map('jobs').get('job')).toBe('pending')
})

it('a lock whose grant was lost on a broken connection does not outlive its process', async () => {
  const { world, coordinator, cluster, other, stop } = await start('coordinator')
  const heal = coordinator.disturb(({ kind }) =>
    kind === 'acquire' ? { breaksConnection: true } : undefined,
  )
  await codeOf(cluster.lock('job', forever, { timeoutMs: 3 }))
  await world.advance(50)
  heal()
  const take = () => other.cluster.lock('job', () => 'free', { ifAvailable: true })
  expect(await take()).toBeUndefined()
  await stop('noCode')
  expect(await take()).toBe('free')
})

it('a default shutdown does not warn of work whose lock only waits for its release', async () => {
  const { world, coordinator, cluster, warnings, stop } = await start('coordinator', {
    drainTimeoutMs: 1_000,
  })
  coordinator.disturb(({ kind }) => (kind === 'release' ? { delayMs: Infinity } : undefined))
  void cluster.lock('job', () => undefined)
  await world.advance(100)
  await stop('noCode')
  expect(warnings).toEqual([])
})

it.each([
  ['its own', 'noCode', []],
  ['its own', 'leave', ['ERR_CLOSED', 'ERR_CLOSED']],
  ["a peer's", 'noCode', [expect.any(String), expect.any(String)]],
])('a process finishes the handlers of %s endless requests: %s', async (whose, way, expected) => {
  const { world, cluster, other, errors, jobs, pause, job, loop, stop } = await start()
  cluster.handle('work', (ms) => job(() => pause(ms).then(() => cluster.lock('nested', () => 1))))
  const asker = whose === 'its own' ? cluster : other.cluster
  for (const ms of [170, 290]) void loop(() => asker.ask(cluster.self.name, 'work', ms))
  await world.advance(100)
  expect(await stop(way)).toBeLessThan(1_500)
  expect(jobs.ended).toBe(jobs.begun)
  expect(errors).toEqual(expected)
})

it('requests whose handlers take locks cannot prolong a shutdown', async () => {
  const { world, cluster, other, jobs, pause, job, loop, stop } = await start()
  cluster.handle('work', (ms) => cluster.lock(`job ${ms}`, () => job(() => pause(ms))))
  for (const ms of [110, 170, 290])
    void loop(() => other.cluster.ask(cluster.self.name, 'work', ms))
  await world.advance(100)
  expect(await stop('noCode')).toBeLessThan(2_000)
  expect(jobs.ended).toBe(jobs.begun)
})

it('a default shutdown names the lock whose work outlasts drainTimeoutMs', async () => {
  const { world, cluster, warnings, stop } = await start('default store', { drainTimeoutMs: 1_000 })
  void cluster.lock('endless', forever)
  await world.advance(100)
  await stop('noCode')
  expect(warnings).toEqual([expect.stringContaining('cuts off the work of these locks: "endless"')])
})

it('overlapping claims do not hold up a shutdown', async () => {
  const { cluster, pause, loop, stop } = await start()
  let count = 0
  const beforeLeave = () =>
    void loop(() => {
      void cluster.claim(`job ${count++}`, anHour)
      return pause(300)
    })
  expect(await stop('shutDownOnSignal', { beforeLeave })).toBeLessThan(1_000)
})

async function chunksOf({ cluster }, id: string) {
  const chunks: unknown[] = []
  for await (const { data } of (await cluster.streams('s').read(id)) ?? []) chunks.push(data)
  return chunks
}

describe.each(ways)('a process that stops (%s)', (way) => {
  it('finishes and hands over a stream that is just starting', async () => {
    const { cluster, other, pause, stop } = await start()
    other.block(50)
    void cluster.streams('s').start('id', async function* () {
      yield await pause(300).then(() => 'chunk')
    })
    await stop(way)
    expect(await chunksOf(other, 'id')).toEqual(['chunk'])
  })

  it('hands over all streams although they keep overlapping', async () => {
    const { world, cluster, warnings, other, errors, jobs, pause, job, loop, stop } = await start()
    async function* produce() {
      yield await job(() => pause(500)).then(() => 'chunk')
    }
    void loop(() =>
      cluster
        .streams('s')
        .start(`${jobs.begun}`, produce)
        .then(() => pause(90)),
    )
    await world.advance(300)
    expect(await stop(way)).toBeLessThan(1_600)
    for (let id = 0; id < jobs.begun; id++)
      expect(await chunksOf(other, `${id}`)).toEqual(['chunk'])
    expect(errors).toEqual(way === 'noCode' ? [] : ['ERR_CLOSED'])
    expect(warnings).toEqual([])
  })
})

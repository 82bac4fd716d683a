// The stresses of the load matrix that run in virtual time. Each rejects if its rule does not hold.
import { expect, onTestFinished } from 'vitest'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import { MemoryStore } from '../../../packages/toolkit/src/testing/memory-store.ts'
import { VirtualPool } from '../../../packages/toolkit/src/testing/virtual-pool.ts'
import { keepBusy, watchStalls } from '../../../packages/toolkit/test/support/steps.ts'
import { closeHosts } from './adapters.mjs'
import { fillShares, liveBytesNow } from './heap.mjs'

const range = (count) => Array.from({ length: count }, (_, index) => index)
const never = () => new Promise(() => undefined)

/** A spy would keep the arguments of its calls, which the tests of the heap would count. */
function replace(prototype, name, method) {
  const original = prototype[name]
  prototype[name] = method
  onTestFinished(() => {
    prototype[name] = original
  })
}

/** Three processes: the oldest stands by, one serves and one calls. */
async function start(feature, { latencyMs = 0, heapBytes = 2 ** 32 } = {}) {
  await feature.load?.()
  // The simulated coordinator has a database's few connections, but the default file needs none.
  if (feature.isUnpooled) replace(VirtualPool.prototype, 'run', (send) => send())
  const world = new Deployment(1, latencyMs)
  const all = []
  onTestFinished(async () => {
    for (const { cluster } of all) await closeHosts(cluster)
    await world[Symbol.asyncDispose]()
  })
  while (all.length < 3) all.push(await world.join({}, { heapBytes }))
  await world.advance(2_000)
  const [, server, caller] = all
  const works = new Map()
  const errors = []
  return {
    world,
    all,
    errors,
    worker: feature.runsAt === 'server' ? server : caller,
    async serve(names, work) {
      for (const name of names) {
        works.set(name, work)
        feature.serve(server.cluster, name, work)
      }
      await world.advance(1_000 + 10 * latencyMs)
    },
    /** Resolves with whether the use was served. */
    use: (name, options, by = caller) =>
      feature
        .use(by.cluster, name, {
          data: 1,
          work: works.get(name),
          timeoutMs: 60_000,
          ...options,
        })
        .then(
          () => true,
          (error) => void errors.push(error),
        ),
    reports: () =>
      [
        ...errors.map(({ message }) => message),
        ...all.flatMap(({ warnings }) => warnings),
        ...all.flatMap(({ cluster }) => cluster.health().reasons.map(({ code }) => code)),
      ].join('\n'),
  }
}

function expectDocumented(feature, errors) {
  const others = errors.filter(({ code }) => !feature.refusals.includes(code))
  expect(others.slice(0, 3)).toEqual([])
}

/** 3,000 calls at once that each block for 1 ms, at the start of the callback or after an `await`. */
export async function burst(feature, { names: nameCount, isAsync }) {
  const { world, worker, serve, use, errors } = await start(feature)
  const names = range(nameCount).map((index) => `name ${index}`)
  let runs = 0
  const step = () => {
    runs++
    worker.runtime.clock.spend(1)
  }
  await serve(names, isAsync ? () => Promise.resolve().then(step) : step)
  const lease = await world.during(
    new Promise((resolve) => void worker.cluster.lock('held', (given) => never(resolve(given)))),
  )
  const longestStallMs = watchStalls(worker)
  const calls = range(3_000).map((index) => use(names[index % nameCount]))
  await world.during(Promise.all(calls))
  await world.advance(5_000)
  expect(errors.slice(0, 3)).toEqual([])
  expect(runs).toBeGreaterThanOrEqual(feature.isBatched ? nameCount : calls.length)
  expect(longestStallMs()).toBeLessThanOrEqual(51)
  expect(lease.signal.aborted).toBe(false)
}

/** One name gets far more than it can do or keep. Another is served within a second, or in its turn. */
export async function hot(feature) {
  const { world, worker, serve, use, errors } = await start(feature, { heapBytes: 2 ** 27 })
  let servedAt = Number.POSITIVE_INFINITY
  await serve(['hot'], () => {
    worker.runtime.clock.spend(feature.runsAt === 'server' ? 1 : 0)
    return world.advance(100)
  })
  await serve(['quiet'], () => {
    servedAt = Math.min(servedAt, world.now)
  })
  for (const _ of range(20)) {
    for (const _ of range(1_000)) void use('hot', { isHot: true })
    await world.advance(1)
  }
  const calledAt = world.now
  const quiet = use('quiet')
  const waitMs = feature.isOrdered ? 21_000 : 1_000
  await world.advance(waitMs)
  expect(servedAt - calledAt).toBeLessThan(waitMs)
  expect(await world.during(quiet)).toBe(true)
  expectDocumented(feature, errors)
}

/** Ten times the capacity, with timeouts, still yields 80 % of the best rate. */
export async function overload(feature) {
  const { latencyMs = 0, perSecond = 100, workMs = 10 } = feature.capacity ?? {}
  const { world, worker, serve, use, errors } = await start(feature, { latencyMs })
  const counts = { runs: 0, served: 0 }
  await serve(['busy'], () => {
    counts.runs++
    worker.runtime.clock.spend(workMs)
  })
  /** Work counts only if its caller got the result. */
  const rateAt = async (factor) => {
    let before = counts
    for (const step of range(500)) {
      if (step === 300) before = { ...counts }
      for (const _ of range((factor * perSecond) / 100)) {
        void use('busy', { timeoutMs: 1_000 }).then((isServed) => isServed && counts.served++)
      }
      await world.advance(10)
    }
    return Math.min(counts.runs - before.runs, counts.served - before.served) / 2
  }
  const best = await rateAt(1)
  expect(best).toBeGreaterThan(perSecond / 2)
  expect(await rateAt(10)).toBeGreaterThanOrEqual(0.8 * best)
  expectDocumented(feature, errors)
  if (feature.excused?.recovery !== undefined) return
  await world.advance(3_000)
  const { runs } = counts
  expect(await world.during(use('busy', { timeoutMs: 1_000 }))).toBe(true)
  expect(counts.runs).toBe(runs + 1)
}

/** While the callbacks hang, the count is within a factor of two of what the heap shows. */
export async function size(feature, optionsOf) {
  const { world, all, serve, use, errors } = await start(feature)
  // A real store keeps its claims outside the heap. Every claim here has a new key.
  replace(MemoryStore.prototype, 'claim', () => true)
  const { readers = 1, ...first } = optionsOf(0)
  const count = JSON.stringify(first).length > 1_000 ? 200 : 1_500
  const measure = async (uses) => {
    for (let left = uses; left > 0; left--) {
      void use('large', { ...optionsOf(left + uses), ttlMs: 600_000 })
      if (left % 10 === 0) await world.advance(1)
    }
    // The virtual clock keeps a cancelled timer in its queue until it is due.
    await world.advance(feature.timerMs ?? 500)
    const counted = all.reduce((sum, { cluster }) => sum + cluster.stats().memory.bytes, 0)
    return { counted, real: liveBytesNow() }
  }
  await serve(Array(readers).fill('large'), feature.isAwaited === false ? () => undefined : never)
  const before = await measure(20)
  const after = await measure(count)
  const [counted, real] = [after.counted - before.counted, after.real - before.real]
  const figures = `${counted >> 10} KiB counted, ${real >> 10} KiB in use`
  expect(errors.slice(0, 3)).toEqual([])
  // The test's own promises, and what the engine keeps.
  const slackBytes = 2 ** 20
  expect(real, figures).toBeLessThanOrEqual(2 * counted + slackBytes)
  if (!feature.isReserving) expect(counted, figures).toBeLessThanOrEqual(2 * real + slackBytes)
}

/** With every share full, an adapter starts and is used without an error. It works once there is room. */
export async function full(feature) {
  const { world, all, serve, use, errors } = await start(feature, { heapBytes: 2 ** 27 })
  const releases = all.map(({ node }) => fillShares(node))
  let runs = 0
  await serve(['name'], () => void runs++)
  await world.during(Promise.all(range(300).map(() => use('name', { timeoutMs: 1_000 }))))
  await world.advance(2_000)
  expectDocumented(feature, errors)
  for (const release of releases) release()
  await world.advance(15_000)
  runs = 0
  expect(await world.during(use('name'))).toBe(true)
  await world.advance(15_000)
  expect(runs).toBe(1)
}

/** The application works in steps of 200 ms, and the callbacks need 40 % of the time. They keep up. */
export async function busy(feature) {
  const { world, all, worker, serve, use, errors } = await start(feature)
  const names = range(40).map((index) => `name ${index}`)
  const counts = { runs: 0, served: 0 }
  await serve(names, () => {
    counts.runs++
    worker.runtime.clock.spend(10)
  })
  const application = keepBusy(worker, () => 200)
  for (const index of range(160)) {
    // A busy caller makes its calls between two steps.
    const call = () => void use(names[index % names.length]).then(() => counts.served++)
    all[2].runtime.clock.post(call)
    await world.advance(25)
  }
  await world.advance(3_000)
  application.rest()
  expect([errors.slice(0, 3), counts.served]).toEqual([[], 160])
  expect(counts.runs).toBeGreaterThanOrEqual(feature.isBatched ? names.length : 160)
}

/** A process that is still joining, because all others are blocked, is served once when they wake. */
export async function joining(feature) {
  const { world, all, serve, use, errors } = await start(feature)
  let runs = 0
  await serve(['name'], () => void runs++)
  for (const each of all) each.block(7_000)
  const newcomer = await world.join()
  all.push(newcomer)
  expect(newcomer.cluster.health().status).toBe('joining')
  await world.during(use('name', {}, newcomer))
  await world.advance(15_000)
  expect([errors, runs]).toEqual([[], 1])
}

/** A process stops with uses under way. Each of them ends, and none is reported as done that was not. */
export async function stopping(feature) {
  const { world, all, serve, use, errors } = await start(feature)
  const names = range(20).map((index) => `name ${index}`)
  const counts = { runs: 0, served: 0, ended: 0 }
  await serve(names, () => void counts.runs++)
  const count = (isServed) => {
    counts.ended++
    if (isServed) counts.served++
  }
  for (const name of names) void use(name).then(count)
  await world.advance(1)
  await all[2].stop()
  await world.advance(15_000)
  expect(counts.ended).toBe(names.length)
  expect(counts.runs).toBeGreaterThanOrEqual(counts.served)
  expectDocumented({ refusals: [...feature.refusals, 'ERR_CLOSED'] }, errors)
}

export function throwing(feature) {
  const work = () => {
    throw new Error('out of paper')
  }
  return beside(feature, work, /out of paper/)
}

export function hanging(feature) {
  return beside(feature, never, feature.hang ?? /^/)
}

/** A name whose callback is broken is reported, and another name goes on. */
async function beside(feature, work, report) {
  const { world, serve, use, reports } = await start(feature)
  let runs = 0
  await serve(['broken'], work)
  await serve(['sound'], () => void runs++)
  for (const _ of range(3)) void use('broken', { timeoutMs: 1_000 })
  await world.advance(40_000)
  expect(await world.during(use('sound'))).toBe(true)
  await world.advance(1_000)
  expect(runs).toBe(1)
  expect(reports()).toMatch(report)
}

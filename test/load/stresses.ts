// The stresses of the load matrix that run in virtual time. Each rejects if its rule does not hold.
import { expect, onTestFinished } from 'vitest'
import { Deployment } from '../../packages/toolkit/src/testing/deployment.ts'

const range = (count) => Array.from({ length: count }, (_, index) => index)
const never = () => new Promise(() => undefined)

/** Three processes: the oldest stands by, one serves and one calls. */
async function start(feature, { latencyMs = 0, heapBytes = 2 ** 32 } = {}) {
  const world = new Deployment(1, latencyMs)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const all = []
  while (all.length < 3) all.push(await world.join({}, { heapBytes }))
  await world.advance(2_000)
  const [, server, caller] = all
  const works = new Map()
  const errors = []
  return {
    world,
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
    use: (name, options) =>
      feature
        .use(caller.cluster, name, {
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

/** Returns a function that gives the longest time for which no timer of the process could run. */
function watchStalls({ node: { clock } }) {
  let longestMs = 0
  const tick = (previous) => {
    const now = clock.now()
    longestMs = Math.max(longestMs, now - previous - 1)
    clock.after(1, () => tick(now))
  }
  tick(clock.now())
  return () => longestMs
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

/** One name gets far more than it can do or keep. Another is served within a second. */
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
  await world.advance(1_000)
  expect(servedAt - calledAt).toBeLessThan(1_000)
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

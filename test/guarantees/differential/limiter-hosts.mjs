// The calls of each host package, on a store of either kind.
import fastifyRateLimit from '@fastify/rate-limit'
import fastify from 'fastify'

const LIMIT = 5
const HOUR_MS = 3_600_000

/** The windows are hours, so the time that a run takes decides nothing. */
const hours = (ms) => (ms < 0 ? ms : Math.round(ms / HOUR_MS))

export async function express(store) {
  await store.init({ windowMs: HOUR_MS, limit: LIMIT })
  const hit = async (key) => {
    const { totalHits: count, resetTime } = await store.increment(key)
    return { passes: count <= LIMIT, count, hours: hours(resetTime - Date.now()) }
  }
  return {
    hit,
    get: async (key) => ({ count: (await store.get(key)).totalHits || 0 }),
    refund: (key) => store.decrement(key),
    reset: (key) => store.resetKey(key),
  }
}

export async function fastifyApp(options) {
  const app = fastify()
  await app.register(fastifyRateLimit, { global: false, ...options })
  const call = (how) => async (key) => {
    const check = app.createRateLimit({ max: LIMIT, timeWindow: HOUR_MS, keyGenerator: () => key })
    const { isExceeded, remaining, ttl } = await check({ routeOptions: {} }, how)
    return { ...(how === undefined && { passes: !isExceeded }), remaining, hours: hours(ttl) }
  }
  const calls = { hit: call(), get: call({ increment: false }), refund: call({ refund: true }) }
  await calls.get('the first request')
  return calls
}

export function flexible(Limiter, options) {
  const rule = { points: LIMIT, duration: 3_600, blockDuration: 7_200 }
  const limiter = new Limiter({ ...rule, ...options })
  const neverBlocking = new Limiter({ ...rule, blockDuration: 0, ...options })
  const figures = (result) => {
    if (result instanceof Error) throw result
    return result && { count: result.consumedPoints, hours: hours(result.msBeforeNext) }
  }
  const consume =
    (points, by = limiter) =>
    (key) =>
      by.consume(key, points).then(
        (result) => ({ passes: true, ...figures(result) }),
        (result) => ({ passes: false, ...figures(result) }),
      )
  return {
    hit: consume(1),
    hitOnly: consume(1, neverBlocking),
    hitTwice: consume(2),
    get: (key) => limiter.get(key).then(figures),
    refund: (key) => limiter.reward(key).then(figures),
    reset: (key) => limiter.delete(key),
    penalty: (key) => limiter.penalty(key, 2).then(figures),
    set: (key) => limiter.set(key, 3, 10_800).then(figures),
    block: (key) => limiter.block(key, 14_400).then(figures),
    blockForever: (key) => limiter.block(key, 0).then(figures),
  }
}

export function throttler(storage) {
  const hit = async (key) => {
    const record = await storage.increment(key, HOUR_MS, LIMIT, 2 * HOUR_MS, 'default')
    // Redis goes on counting during a block, which the guard does not show.
    if (record.isBlocked) return { passes: false, hours: hours(1_000 * record.timeToBlockExpire) }
    return { passes: true, count: record.totalHits, hours: hours(1_000 * record.timeToExpire) }
  }
  return { hit }
}

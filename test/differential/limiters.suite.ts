// Random programs for each limiter adapter and its Redis original, side by side on three hosts.
import { setTimeout as sleep } from 'node:timers/promises'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  createNetwork,
  installDebian,
  installNpm,
  startProgram,
  startServer,
} from '../support/index.ts'

const SEED = Number(process.env['SEED'] ?? 1)
const LIMIT = 5
const CLIENTS = 8
const NEST = '@nestjs/throttler'
/** The calls of each adapter beside `hit`. */
const CALLS = {
  'express-rate-limit': ['get', 'refund', 'reset'],
  '@fastify/rate-limit': ['get', 'refund'],
  'rate-limiter-flexible': ['get', 'refund', 'reset', 'block', 'hitTwice', 'penalty', 'set'],
  [NEST]: [],
}
/** After these, a client may rightly pass again. */
const LOWERING = ['refund', 'reset', 'set']

async function start() {
  const [network, server, folder] = await Promise.all([
    createNetwork(),
    installDebian('redis-server'),
    installNpm(
      'redis-limiters',
      '--legacy-peer-deps',
      'ioredis@6.2.0',
      'rate-limit-redis@6.0.1',
      '@nest-lab/throttler-storage-redis@1.2.0',
    ),
  ])
  const options = ['--save', '', '--protected-mode', 'no', '--port', '6391']
  await startServer([server, ...options], 6391)
  const args = [folder, `redis://${network.gateway}:6391`]
  const file = new URL('limiters-replica.mjs', import.meta.url)
  const hosts = network.publish(network.hosts(3))
  const replicas = await Promise.all(hosts.map((host) => startProgram(file, { host, args })))
  await Promise.all(replicas.map((each) => each.call('ready', 3)))
  return replicas
}

/** One program for each client. Most calls are hits, and a refund follows a hit, as in the hosts. */
function programs(calls: readonly string[], length: number) {
  const call = fc.constantFrom(...Array(2 * calls.length + 1).fill('hit'), ...calls)
  const step = fc.record({ at: fc.nat(2), call })
  const program = fc.array(step, { minLength: length, maxLength: length })
  return fc
    .sample(fc.noBias(program), { seed: SEED, numRuns: CLIENTS })
    .map((steps) =>
      steps.flatMap((each) => (each.call === 'refund' ? [{ ...each, call: 'hit' }, each] : each)),
    )
}

/** Resolves with the number of answers that it has compared. */
async function expectSameAnswers(replicas, adapter: string, steps, client: number) {
  let [compared, restarts, wasLate] = [0, 0, false]
  for (const { at, call } of steps) {
    // A refund needs the hit before it.
    if (call === 'refund' && wasLate) continue
    const key = `idle ${client} ${restarts}`
    const { onRedis, onHearsay, isLate } = await replicas[at].call('both', adapter, call, key)
    // On an overloaded machine even idle replicas stall, so the client goes on under a new key.
    wasLate = isLate
    if (isLate) restarts++
    else {
      expect(onHearsay, `${adapter}: ${call} of "${key}"`).toEqual(onRedis)
      compared++
    }
  }
  return compared
}

/** Resolves with the number of answers that came late. */
async function expectBounds(replicas, adapter: string, steps, client: number) {
  const key = `busy ${client}`
  const settle = async () => {
    for (let round = 0; round < 2; round++) await Promise.all(replicas.map((r) => r.call('pause')))
  }
  const refusing = new Set()
  let [excess, late] = [0, 0]
  for (const { at, call } of steps) {
    // The manual promises nothing for a reset that races with a stall.
    if (LOWERING.includes(call)) await settle()
    const { onRedis, onHearsay, isLate } = await replicas[at].call('both', adapter, call, key)
    late += Number(isLate)
    if (LOWERING.includes(call)) {
      // An answer in time shows that the owner has applied the call, and only its notice is left.
      let isApplied = !isLate
      while (!isApplied) isApplied = !(await replicas[at].call('both', adapter, 'get', key)).isLate
      await settle()
      refusing.clear()
      if (call !== 'refund') excess = 0
    }
    if (onHearsay?.passes === undefined) continue
    const what = `${adapter}: "${key}" at replica ${at}`
    // The throttler allows each process only its share, so it may refuse early.
    if (adapter !== NEST && onRedis.passes)
      expect(onHearsay.passes, `${what} is refused`).toBe(true)
    if (onRedis.passes) continue
    if (onHearsay.passes) {
      expect(refusing.has(at), `${what} passes after it was refused there`).toBe(false)
      expect(++excess, `${what} exceeds its limit`).toBeLessThanOrEqual(LIMIT)
    } else if (adapter !== NEST) refusing.add(at)
  }
  return late
}

const sum = (numbers: number[]) => numbers.reduce((all, each) => all + each, 0)

it('limiter adapters answer as on Redis when idle, and keep their bounds when busy', async () => {
  const replicas = await start()

  for (const [adapter, calls] of Object.entries(CALLS)) {
    const runs = programs(calls, 30).map((steps, client) =>
      expectSameAnswers(replicas, adapter, steps, client),
    )
    expect(sum(await Promise.all(runs))).toBeGreaterThan(100)
  }

  // The page lists this difference: on Redis, the next hit gives a block without an end an expiry.
  await replicas[0].call('both', 'rate-limiter-flexible', 'blockForever', 'banned')
  expect(await replicas[0].call('both', 'rate-limiter-flexible', 'hit', 'banned')).toMatchObject({
    onRedis: { passes: false, hours: 1 },
    onHearsay: { passes: false, hours: -1 },
  })

  let isBusy = true
  const stalling = replicas.map(async (replica, index) => {
    // Every fourth stall is longer than the throttler waits.
    for (let round = index; isBusy; round++) {
      await replica.call('stall', round % 4 === 0 ? 650 : 120)
      await sleep(200 + 70 * index)
    }
  })
  try {
    const runs = Object.entries(CALLS).map(async ([adapter, calls]) => {
      const used = calls.filter((call) => call !== 'set')
      const all = programs(used, 20).map((steps, client) =>
        expectBounds(replicas, adapter, steps, client),
      )
      return sum(await Promise.all(all))
    })
    expect(Math.min(...(await Promise.all(runs))), 'late answers').toBeGreaterThan(0)
  } finally {
    isBusy = false
    await Promise.all(stalling)
  }
})

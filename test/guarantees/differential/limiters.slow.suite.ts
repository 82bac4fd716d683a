// Random programs for each limiter adapter and its Redis original, side by side on three hosts.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import {
  createNetwork,
  installDebian,
  installNpm,
  startProgram,
  startServer,
} from '../../support/index.ts'
import {
  CALLS,
  expectBounds,
  expectSameAfterStall,
  expectSameAnswers,
  NEST,
  programs,
} from './limiter-programs.ts'

const SEED = Number(process.env['SEED'] ?? 1)

async function start() {
  const [network, server, folder] = await Promise.all([
    createNetwork(),
    installDebian('redis-server'),
    installNpm(
      'redis-limiters',
      '--legacy-peer-deps',
      'ioredis@6.2.0',
      'rate-limit-redis@6.0.2',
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

const sum = (numbers: number[]) => numbers.reduce((all, each) => all + each, 0)

it('limiter adapters give the same answers as on Redis when the processes are idle, and stay within their documented bounds when they are busy', async () => {
  const replicas = await start()

  for (const [adapter, calls] of Object.entries(CALLS)) {
    const runs = (await programs(calls, 30, SEED)).map((steps, client) =>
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

  for (const [adapter, calls] of Object.entries(CALLS).filter(([name]) => name !== NEST)) {
    const drawn = await Promise.all([0, 1, 2].map((round) => programs(calls, 8, SEED + round)))
    const stalled = replicas[0].call('stall', 900)
    const runs = drawn
      .flat()
      .map((steps, client) => expectSameAfterStall(replicas, adapter, steps, client))
    expect(sum(await Promise.all(runs)), 'late answers').toBeGreaterThan(0)
    await stalled
  }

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
      const all = (await programs(used, 20, SEED)).map((steps, client) =>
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

import { describe, expect, it } from 'vitest'
import { ExpressStore } from '../../src/adapters/rate-limit.ts'
import { sleep } from '../../src/common/timing.ts'
import type { Cluster } from '../../src/index.ts'
import { anHour, deploy } from '../leases/support.ts'
import { defaults, stopWith } from './support.ts'

const limiterOf = (cluster: Cluster) => cluster.limiter('l', { limit: 1e9, windowMs: 60_000 })
const calls: Record<string, (cluster: Cluster) => Promise<unknown>> = {
  lock: (cluster) => cluster.lock('l', () => 1),
  claim: (cluster) =>
    cluster.claim('c', anHour).then((isWon) => isWon || Promise.reject(new Error('lost'))),
  publish: (cluster) => cluster.topic('t').publish(1),
  ask: (cluster) => cluster.ask({ any: true }, 'h'),
  ready: (cluster) => cluster.ready({ members: 9 }),
  overview: (cluster) => cluster.overview(),
  set: (cluster) => cluster.map('m').set('k', 1),
  delete: (cluster) => cluster.map('m').delete('k'),
  take: (cluster) => limiterOf(cluster).take('k'),
  peek: (cluster) => limiterOf(cluster).peek('k'),
  reset: (cluster) => limiterOf(cluster).reset('k'),
  increment: (cluster) => new ExpressStore('api', { cluster, exact: false }).increment('k'),
  'a method of an object': (cluster) => cluster.objects('o').get('id').run(),
  locate: (cluster) => cluster.objects('o').locate('id'),
  start: (cluster) => cluster.streams('s').start('id', () => [1]),
  read: (cluster) => cluster.streams('s').read('id'),
  cancel: (cluster) => cluster.streams('s').cancel('id'),
}

describe('a loop that repeats a refused call at once', () => {
  it.each(Object.keys(calls))('lets an asynchronous afterLeave finish: %s', async (name) => {
    const { world, all } = await deploy(1, defaults)
    const [{ cluster, node }] = all
    let isOver = false
    let refusals = 0
    const loop = async () => {
      while (!isOver && refusals < 100) {
        await calls[name](cluster).then(
          () => sleep(node.clock, 1),
          () => refusals++,
        )
      }
    }
    const afterLeave = () => sleep(node.clock, 5).then(() => (isOver = true))
    await world.during(
      stopWith.shutDownOnSignal(all[0], { beforeLeave: () => void loop(), afterLeave }),
    )
    expect(refusals).toBeGreaterThan(0)
    expect(refusals).toBeLessThan(100)
  })
})

it('a single late call rejects without a pause, in which the process could exit', async () => {
  const { world, all } = await deploy(1)
  await all[0].stop()
  const since = world.now
  await expect(calls.publish(all[0].cluster)).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  expect(world.now).toBe(since)
})

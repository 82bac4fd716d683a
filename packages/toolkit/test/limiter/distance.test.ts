import { describe, expect, it, onTestFinished } from 'vitest'
import { ExpressStore } from '../../src/adapters/rate-limit.ts'
import type { Cluster } from '../../src/index.ts'
import { createTestNetwork } from '../../src/testing.ts'
import { virtualCluster } from '../adapters/virtual.ts'

const users = ['ann', 'bob', 'cy', 'di', 'ed', 'flo']
const limiterOf = (cluster: Cluster) => cluster.limiter('api', { limit: 10, windowMs: 600_000 })

async function allowedOf(cluster: Cluster, tries: number) {
  const count = async (user: string) => {
    let allowed = 0
    for (let n = 0; n < tries; n++) allowed += Number((await limiterOf(cluster).take(user)).allowed)
    return allowed
  }
  return await Promise.all(users.map(count))
}

describe.each([80, 400])('with a network round trip of %i ms', (roundTripMs) => {
  async function regions() {
    const network = createTestNetwork({ latencyMs: roundTripMs / 2 })
    onTestFinished(() => network.close())
    const all = [await network.join(), await network.join(), await network.join()]
    await Promise.all(all.map((each) => each.ready({ members: 3 })))
    return { network, all }
  }

  it('a rate limit is exact, starting with the first request, whether it is used directly or through an adapter', {
    tags: 'slow',
  }, async () => {
    const { all } = await regions()
    expect(await allowedOf(all[0], 12)).toEqual(users.map(() => 10))
    const hits = await Promise.all(
      all.map((cluster) => new ExpressStore('api', { cluster }).increment('client')),
    )
    expect(hits.map(({ totalHits }) => totalHits).sort()).toEqual([1, 2, 3])
    expect(all.map((each) => each.stats().limiters.fallbacks)).toEqual([0, 0, 0])
  })

  it('rate limit counts and maps survive a rolling deploy', { tags: 'slow' }, async () => {
    const { network, all } = await regions()
    await allowedOf(all[0], 10)
    await all[0].map('m').set('key', 1)
    let latest = all[0]
    for (const old of all) {
      latest = await network.join()
      expect(await allowedOf(latest, 1)).toEqual(users.map(() => 0))
      await old.leave()
    }
    expect(await allowedOf(await network.join(), 1)).toEqual(users.map(() => 0))
    expect(latest.map('m').get('key')).toBe(1)
  })
})

it('health() reports a problem when a peer keeps answering rate limit calls late, but not when the peer pauses only once', {
  tags: 'slow',
}, async () => {
  const { network, members } = await virtualCluster(2)
  const [here, there] = members
  const codes = () => here.health().reasons.map(({ code }) => code)
  const takeDuringPause = async (round: number) => {
    network.pause(there, 600)
    const startedAt = network.now
    await Promise.all(users.map((user) => limiterOf(here).take(user + round)))
    const tookMs = network.now - startedAt
    await network.advance(1_000)
    return tookMs
  }
  expect(await takeDuringPause(0)).toBeLessThan(100)
  expect(codes()).toEqual([])
  for (let round = 1; round < 5; round++) {
    // Prompt answers in between keep the pauses from counting as distance.
    for (const user of users) await limiterOf(here).take(`${user} ${round}`)
    expect(await takeDuringPause(round)).toBeLessThan(100)
  }
  expect(codes()).toEqual(['limiter-fallback'])
  await network.advance(10_000)
  expect(codes()).toEqual([])
})

it('cluster.limiter() refuses an unknown option', async () => {
  const { members } = await virtualCluster(1)
  const options = { limit: 1, windowMs: 1, blockMs: 5 }
  expect(() => members[0].limiter('api', options)).toThrow('no option "blockMs"')
})

// @module-tag simulation
import { SegmentedMap } from '@hearsay/memberlist/internal'
import { describe, expect, test } from 'vitest'
import { Deployment } from '../../src/testing/deployment.ts'

const KEYS = 200
const mapOf = ({ cluster }) => cluster.map('m')
const aboutMaps = ({ warnings }) => warnings.filter((text) => /\bmaps?\b/.test(text))

/** Limits a process's map replication to one megabyte per second. */
function throttle({ node }) {
  const send = node.requests.requestBytes.bind(node.requests)
  let freeAt = 0
  node.requests.requestBytes = (member, request, answered) => {
    if (request.handler !== 'hearsay:map') return send(member, request, answered)
    freeAt = Math.max(freeAt, node.clock.now()) + request.data.length / 1_000
    return node.clock.after(freeAt - node.clock.now(), () => send(member, request, answered))
  }
}

/**
 * Starts old processes with a large map, and then a new process. Returns when `joinCluster` has
 * resolved there, while it has only part of the map.
 */
async function surge(deployment, count, options = {}) {
  const old = []
  while (old.length < count) old.push(await deployment.join(options))
  const value = new Uint8Array(50_000)
  await Promise.all(Array.from({ length: KEYS }, (_, key) => mapOf(old[0]).set(`k${key}`, value)))
  old.forEach(throttle)
  const next = deployment.start()
  await deployment.during(next.started)
  expect(mapOf(next).size).toBeLessThan(KEYS * 0.7)
  expect(next.cluster.health().ready).toBe(false)
  return { old, next }
}

describe('In a deploy that starts a new process before it stops the old ones', () => {
  test.each([1, 2])(
    '%i old processes that are all stopped together keep running until the new process has copied the replicated map',
    async (count) => {
      await using deployment = new Deployment(count)
      const { old, next } = await surge(deployment, count)
      await Promise.all(old.map((each) => each.stop()))
      expect(mapOf(next).size).toBe(KEYS)
      expect(old.flatMap(aboutMaps)).toEqual([])
    },
  )

  test('a leaving process does not wait for the new process if another old one stays', async () => {
    await using deployment = new Deployment(1)
    const { old, next } = await surge(deployment, 2)
    await old[0].stop()
    expect(mapOf(next).size).toBeLessThan(KEYS)
    await deployment.advance(20_000)
    expect([mapOf(next).size, aboutMaps(old[0])]).toEqual([KEYS, []])
  })

  test('a leaving process warns when drainTimeoutMs is too short to hand over its maps', async () => {
    await using deployment = new Deployment(1)
    const { old } = await surge(deployment, 1, { drainTimeoutMs: 2_000 })
    await old[0].cluster.leave()
    expect(aboutMaps(old[0])).toEqual([expect.stringContaining('Raise drainTimeoutMs')])
  })

  test('a leaving process warns when the process that should take over its maps dies', async () => {
    await using deployment = new Deployment(1)
    const { old, next } = await surge(deployment, 1)
    next.powerOff()
    await old[0].cluster.leave()
    expect(aboutMaps(old[0])).toEqual([expect.stringContaining('may be lost')])
  })
})

describe('A write to a map', () => {
  test('that sets `acks` resolves once that many other processes have received it, and rejects otherwise', async () => {
    await using deployment = new Deployment(1)
    const [a, b, c] = [await deployment.join(), await deployment.join(), await deployment.join()]
    await mapOf(a).set('k', 1, { acks: 2 })
    expect([b, c].map((each) => mapOf(each).get('k'))).toEqual([1, 1])
    deployment.partition([c])
    await mapOf(a).set('k', 2, { acks: 1 })
    const startedAt = deployment.now
    await expect(mapOf(a).delete('k', { acks: 2, timeoutMs: 300 })).rejects.toMatchObject({
      code: 'ERR_TIMEOUT',
    })
    expect(deployment.now - startedAt).toBeCloseTo(300, -1)
    expect(a.cluster.stats().maps).toMatchObject({
      count: 0,
      keys: 0,
      tombstones: 1,
      writes: 3,
      unconfirmed: 1,
    })
  })

  test.each([0, 60_000])(
    'that does not set `acks` logs one warning if no other process confirms it (made %i ms after its process was cut off)',
    async (waitMs) => {
      await using deployment = new Deployment(1)
      const [a] = [await deployment.join(), await deployment.join()]
      deployment.partition([a])
      await deployment.advance(waitMs)
      for (const value of [1, 2]) await mapOf(a).set('k', value)
      expect(aboutMaps(a)).toEqual([expect.stringContaining('No other process confirmed')])
    },
  )

  test('in a process without peers does not warn that it is unconfirmed, but still warns about `ttlMs: 0` and rejects invalid options', async () => {
    await using deployment = new Deployment(1)
    const a = await deployment.join()
    for (const value of [1, 2]) await mapOf(a).set('k', value, { ttlMs: 0 })
    for (const options of [{ acks: -1 }, { acks: '1' }, { acks: 0.5 }, { timeoutMs: 30_001 }]) {
      await expect(mapOf(a).set('k', 3, options)).rejects.toMatchObject({ code: 'ERR_CONFIG' })
    }
    await expect(mapOf(a).set('other', 1, { acks: 1 })).rejects.toMatchObject({
      code: 'ERR_TIMEOUT',
    })
    expect([mapOf(a).get('k'), aboutMaps(a)]).toEqual([
      2,
      [expect.stringContaining('never expires')],
    ])
  })
})

test('A segmented map behaves like a Map across its segments', () => {
  const [segmented, model] = [new SegmentedMap(), new Map()].map((map) => {
    for (let key = 0; key < 2 ** 17 + 5; key++) map.set(`${key}`, key)
    map.set('7', 'again')
    for (const key of map.keys()) if (key !== '7' && Number(key) < 2 ** 17 + 2) map.delete(key)
    map.set('0', 'back')
    return [map.size, [...map.values()], Array.from(map.keys(), (key) => [key, map.get(key)])]
  })
  expect(segmented).toEqual(model)
})

// @module-tag simulation
import { describe, expect, it, onTestFinished } from 'vitest'
import { Deployment } from '../../src/testing/deployment.ts'

/** 64 kbit/s, the slowest line that the manual allows. */
const BYTES_PER_MS = 8

/** Starts this many processes. `throttle` puts the nth process behind the line, even a later one. */
async function setUp(count, options = {}) {
  const world = new Deployment(1, 15)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const join = () => world.join({ logger: { info() {}, warn() {} }, ...options })
  while (world.processes.length < count) await join()
  await world.advance(2_000)
  const throttle = (nth) => world.network.throttle(nth, { kbitPerSecond: 8 * BYTES_PER_MS })
  const allowFor = (bytes) => world.advance(10_000 + (1.5 * bytes) / BYTES_PER_MS)
  const [first, second] = world.processes
  return { world, first, second, join, throttle, allowFor }
}

async function fill({ cluster }, keys, bytes) {
  const map = cluster.map('m')
  for (let key = 0; key < keys; key++) await map.set(`${key}`, 'x'.repeat(bytes / keys))
}

async function writeStream({ cluster }, chunks) {
  await cluster.streams('s', { keepMs: 600_000 }).start('a', async function* () {
    for (let count = 0; count < chunks; count++) yield 'x'.repeat(10_000)
  })
}

async function countChunks({ cluster }) {
  let count = 0
  for await (const _ of await cluster.streams('s').read('a')) count++
  return count
}

describe('on a line of 64 kbit/s', () => {
  it.for([1, 600])('a newcomer copies a map of %i values once from two peers', async (keys) => {
    const { world, first, join, throttle, allowFor } = await setUp(2)
    await fill(first, keys, 600_000)
    await world.advance(1_000)
    const { down } = throttle(3)
    const newcomer = await join()
    await allowFor(600_000)
    expect(newcomer.cluster.map('m').size).toBe(keys)
    expect(down.carriedBytes).toBeLessThan(1.5 * 600_000)
    expect(newcomer.warnings).toEqual([])
  })

  it('a large value that is written with acks crosses once', async () => {
    const { world, first, throttle, allowFor } = await setUp(2)
    const { up } = throttle(1)
    const options = { acks: 1, timeoutMs: 30_000 }
    await world.during(first.cluster.map('m').set('a', 'x'.repeat(150_000), options))
    await allowFor(150_000)
    expect(up.carriedBytes).toBeLessThan(1.5 * 150_000)
  })

  it.for([1, 400])('a leaving process hands over a map of %i values', async (keys) => {
    const { world, first, second, throttle } = await setUp(2, { drainTimeoutMs: 90_000 })
    throttle(2)
    await fill(second, keys, 400_000)
    await world.during(second.stop())
    expect(first.cluster.map('m').size).toBe(keys)
    expect(second.warnings).not.toContainEqual(expect.stringContaining('their transfer'))
  })

  it('a leaving process gives up on a peer that freezes during the handover', async () => {
    const { world, first, second, throttle } = await setUp(2, { drainTimeoutMs: 90_000 })
    throttle(2)
    await fill(second, 1, 400_000)
    const stopping = second.stop()
    await world.advance(10_000)
    first.block(100_000)
    const frozenAt = world.now
    await world.during(stopping)
    expect(world.now - frozenAt).toBeLessThan(20_000)
    expect(second.warnings).toContainEqual(expect.stringContaining('stalled'))
  })

  it('a newcomer learns who is present', async () => {
    const { first, join, throttle, allowFor } = await setUp(1)
    for (let key = 0; key < 400; key++) first.cluster.presence('p').track(`${key}`, 'x'.repeat(500))
    await allowFor(200_000)
    throttle(2)
    const presence = (await join()).cluster.presence('p')
    await allowFor(250_000)
    expect(presence.list()).toHaveLength(400)
  })

  it('a reader gets a whole stream', async () => {
    const { world, first, second, throttle } = await setUp(2)
    throttle(2)
    await world.during(writeStream(first, 40))
    expect(await world.during(countChunks(second))).toBe(40)
  })

  it('a leaving process hands over a stream', async () => {
    const { world, first, second, throttle } = await setUp(2)
    first.cluster.streams('s')
    throttle(2)
    await world.during(writeStream(second, 12))
    await world.during(second.stop())
    expect(second.warnings).toEqual([])
    expect(await world.during(countChunks(first))).toBe(12)
  })

  it('a leaving process hands over its rate limit counts', async () => {
    const { world, first, second, throttle } = await setUp(2)
    const [ours, theirs] = [first, second].map(({ cluster }) =>
      cluster.limiter('l', { limit: 5, windowMs: 3_600_000 }),
    )
    await world.advance(2_000)
    const keys = Array.from({ length: 1_200 }, (_, key) => `${key}`.padEnd(80))
    await world.during(Promise.all(keys.map((key) => theirs.take(key))))
    throttle(2)
    await world.during(second.stop())
    expect(second.warnings).toEqual([])
    const results = await world.during(Promise.all(keys.map((key) => ours.take(key))))
    expect(new Set(results.map(({ remaining }) => remaining))).toEqual(new Set([3]))
  })

  it('a transfer to a frozen peer times out as soon as any request', async () => {
    const { world, first, second, throttle } = await setUp(2)
    throttle(2)
    second.block(60_000)
    const since = world.now
    const transfer = first.node.requests.transfer(second.name, 'any', null)
    await expect(world.during(transfer)).rejects.toMatchObject({ code: 'ERR_TIMEOUT' })
    expect(world.now - since).toBeCloseTo(5_000, -2)
  })
})

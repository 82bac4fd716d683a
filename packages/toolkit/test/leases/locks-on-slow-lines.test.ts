// @module-tag slow
import { describe, expect, it } from 'vitest'
import { deployBehindLine } from './slow-line.ts'
import { deploy } from './support.ts'

async function behindLine(at, kbitPerSecond, { hasCoordinator = false } = {}) {
  const { world, all } = await deployBehindLine(2, at, kbitPerSecond, hasCoordinator)
  const [writer, other] = [all[at].cluster, all[1 - at].cluster]
  const write = (count, bytes) => {
    for (let index = 0; index < count; index++)
      void writer.map('m').set(`k${index}`, 'x'.repeat(bytes), { acks: 0 })
  }
  const timed = async (call) => {
    const from = world.now
    await world.during(call)
    return world.now - from
  }
  return { world, writer, other, write, timed }
}

/** Returns how many of the keys that were written under a lock its next holder sees. */
function handOver({ world, writer, other, write }, count, bytes) {
  const seen = new Promise((resolve) => {
    void writer.lock('l', async () => {
      resolve(other.lock('l', () => other.map('m').size))
      await world.advance(500)
      write(count, bytes)
    })
  })
  return world.during(seen)
}

// At 128 kbit/s, 200 kB need more than two leases.
describe.each([
  ['the older process', 0],
  ['the younger process', 1],
])('while the writes of %s fill a slow line', (_role, at) => {
  it('a lock under which they were not made passes back and forth', async () => {
    const { world, writer, other, write, timed } = await behindLine(at, 128)
    await world.during(writer.lock('l', () => write(200, 1_000)))
    for (const cluster of [writer, other, writer])
      expect(await timed(cluster.lock('unrelated', () => undefined))).toBeLessThan(2_000)
  })

  it('a lock whose own writes have arrived does not wait for those of a later lock', async () => {
    const { world, writer, other, write, timed } = await behindLine(at, 128)
    await world.during(writer.lock('early', () => write(50, 1_000)))
    await world.during(
      writer.lock(
        'late',
        () => void writer.map('m').set('large', 'x'.repeat(900_000), { acks: 0 }),
      ),
    )
    await world.advance(20_000)
    for (const cluster of [writer, other])
      expect(await timed(cluster.lock('early', () => undefined))).toBeLessThan(2_000)
  })

  it('the call that made them under a lock returns after 2 s', async () => {
    const { world, writer, write } = await behindLine(at, 128)
    const work = () => {
      write(200, 1_000)
      return world.now
    }
    const wroteAt = await world.during(writer.lock('l', work))
    expect(world.now - wroteAt).toBeLessThan(2_010)
  })

  it('the writer finds the lock available that it has just released', async () => {
    const { world, writer, write } = await behindLine(at, 128)
    await world.during(writer.lock('l', () => write(200, 1_000)))
    expect(await world.during(writer.lock('l', () => 'ran', { ifAvailable: true }))).toBe('ran')
  })

  it.each([
    [200, 1_000],
    [1, 200_000],
  ])('the next holder sees %i of %i bytes', async (count, bytes) => {
    expect(await handOver(await behindLine(at, 128), count, bytes)).toBe(count)
  })
})

it('wakes the next holder at a coordinator only after the last parts of a large value', async () => {
  expect(await handOver(await behindLine(1, 512, { hasCoordinator: true }), 1, 200_000)).toBe(1)
})

it('makes no waiter at a coordinator poll out of turn while the writes are on their way', async () => {
  expect(await handOver(await behindLine(1, 128, { hasCoordinator: true }), 200, 1_000)).toBe(200)
})

it('passes a lock on at a coordinator if the writer crashes while its writes are on their way', async () => {
  const line = await behindLine(1, 128, { hasCoordinator: true })
  void line.world.advance(4_000).then(() => line.world.processes[1].powerOff())
  expect(await line.timed(handOver(line, 1_000, 1_000))).toBeLessThan(20_000)
})

it('keeps a release behind published messages on a fast line, although a request waits too', async () => {
  const { world, writer, other } = await behindLine(1, 20_000)
  let count = 0
  other.topic('t').subscribe(() => void count++)
  other.handle('q', () => 1)
  await world.advance(500)
  const seen = new Promise((resolve) => {
    void writer.lock('l', async () => {
      resolve(other.lock('l', () => count))
      await world.advance(500)
      for (let index = 0; index < 200; index++) void writer.topic('t').publish('x'.repeat(1_000))
      await Promise.resolve()
      void writer.ask(other.self.name, 'q', 'x'.repeat(2_000))
    })
  })
  expect(await world.during(seen)).toBe(200)
})

it('keeps the place of a waiter at a coordinator while its writes fill a slow line', async () => {
  const { world, writer, other, write } = await behindLine(1, 128, { hasCoordinator: true })
  const order = []
  const calls = [other.lock('l', () => world.advance(4_000))]
  write(200, 1_000)
  await world.advance(1_000)
  calls.push(writer.lock('l', () => void order.push('first')))
  await world.advance(2_000)
  calls.push(other.lock('l', () => void order.push('second')))
  await world.during(Promise.all(calls))
  expect(order).toEqual(['first', 'second'])
})

it('gives the next holder on a LAN the first messages that were published under the lock', async () => {
  const { world, all } = await deployBehindLine(3, 2, 10_000_000)
  const [, next, holder] = all.map(({ cluster }) => cluster)
  let count = 0
  next.topic('t').subscribe(() => void count++)
  const seen = new Promise((resolve) => {
    void holder.lock('l', async () => {
      resolve(next.lock('l', () => count))
      await world.advance(500)
      for (let index = 0; index < 10; index++) void holder.topic('t').publish('x'.repeat(8_000))
    })
  })
  expect(await world.during(seen)).toBe(10)
})

it('gives a distant next holder the writes that had to wait for the window to grow', async () => {
  const { world } = await deploy(1)
  world.network.slow[2] = [250, 250]
  world.network.slow[3] = [100, 100]
  const [writer, other] = [(await world.join()).cluster, (await world.join()).cluster]
  await world.advance(5_000)
  const write = (count, bytes) => {
    for (let index = 0; index < count; index++)
      void writer.map('m').set(`k${index}`, 'x'.repeat(bytes), { acks: 0 })
  }
  expect(await handOver({ world, writer, other, write }, 20, 50_000)).toBe(20)
})

// @module-tag slow
// @module-tag all-only
import { describe, expect, it } from 'vitest'
import { deployBehindLine } from './slow-line.ts'
import { deploy, deployWithCoordinator, Runs, untilAborted } from './support.ts'

const value = 'x'.repeat(1_000)
const senders = {
  messages: (cluster) => cluster.topic('t').publish(value),
  'map writes': (cluster, index) => cluster.map('m').set(`k${index}`, value, { acks: 0 }),
  requests: (cluster, _index, others) => {
    for (const { name } of others) void cluster.ask(name, 'take', value, { timeoutMs: 120_000 })
  },
}

describe.each([
  [128, 200],
  [2_000, 2_000],
])('a process that shares a line of %i kbit/s between two peers', (kbitPerSecond, count) => {
  it.each(Object.entries(senders))('keeps its lock during a burst of %s', async (_kind, send) => {
    const { world, all } = await deployBehindLine(3, 2, kbitPerSecond)
    const [edge, ...others] = all.toReversed()
    let received = 0
    for (const { cluster } of others) {
      cluster.topic('t').subscribe(() => received++)
      cluster.handle('take', () => received++)
    }
    let held: AbortSignal | undefined
    const hold = (lease) => {
      held = lease.signal
      return untilAborted(lease)
    }
    edge.cluster.lock('job', hold).catch(() => undefined)
    await world.advance(2_000)
    for (let index = 0; index < count; index++) void send(edge.cluster, index, others)
    await world.advance((2 * 16_000 * count) / kbitPerSecond)
    expect(held?.aborted).toBe(false)
    for (const { cluster } of others) received += cluster.map('m').size
    expect(received).toBe(2 * count)
  })

  it.each([
    ['the oldest', 0],
    ['another process', 2],
  ])('lets every process win a claim during its map writes, if it is %s', async (_role, at) => {
    const { world, all } = await deployBehindLine(3, at, kbitPerSecond)
    for (let index = 0; index < count; index++) void senders['map writes'](all[at].cluster, index)
    void all[at].cluster.topic('t').publish('written')
    await world.advance(4_000)
    const options = { ttlMs: 60_000, timeoutMs: 4_000 }
    const claims = all.map(({ cluster, name }) => cluster.claim(name, options))
    expect(await world.during(Promise.all(claims))).toEqual([true, true, true])
  })
})

// Bursts may cost a lease until a transfer of several windows has measured the line again.
describe.each([
  ['the default store', deploy],
  ['a coordinator', deployWithCoordinator],
])('on %s, a process whose fast line suddenly drops to 128 kbit/s', (_store, start) => {
  it.each(Object.entries(senders))('shares no lease, loses no %s, and adapts', async (_, send) => {
    const { world, all } = await start(3)
    const [edge, ...others] = all.toReversed()
    const runs = new Runs()
    let received = 0
    runs.add(edge)
    await world.advance(2_000)
    for (const other of others) {
      runs.add(other)
      other.cluster.topic('t').subscribe(() => received++)
      other.cluster.handle('take', () => received++)
    }
    await world.advance(2_000)
    expect(runs.running).toEqual([edge.name])
    const burst = async (first, count) => {
      for (let index = first; index < first + count; index++) void send(edge.cluster, index, others)
      await world.advance(170 * count)
    }
    world.network.throttle(edge.machine.index, { kbitPerSecond: 128, sendBufferBytes: 2 ** 22 })
    await burst(0, 700)
    await edge.cluster.lock('kept', () => burst(700, 200))
    for (const { cluster } of others) received += cluster.map('m').size
    expect([runs.overlaps, runs.running.length, received]).toEqual([0, 1, 1_800])
  })
})

it.each([
  ['a process joins', 4, 0, (world) => world.start()],
  ['the oldest process leaves', 5, 1, (_, all) => all[0].cluster.leave()],
  ['the oldest process crashes', 5, 1, (_, all) => all[0].crash()],
])(
  'no lease is lost if %s while bulk data fills the line of another',
  async (_, size, sender, change) => {
    const { world, all } = await deployBehindLine(size, sender, 2_000)
    const signals: AbortSignal[] = []
    const hold = (lease) => {
      signals.push(lease.signal)
      return untilAborted(lease)
    }
    for (const { cluster, name } of all.slice(1, 4)) cluster.lock(name, hold).catch(() => undefined)
    await world.advance(4_000)
    for (let index = 0; index < 1_000; index++)
      void senders['map writes'](all[sender].cluster, index)
    await world.advance(200)
    void change(world, all)
    await world.advance(45_000)
    expect(signals.map(({ aborted }) => aborted)).toEqual([false, false, false])
  },
)

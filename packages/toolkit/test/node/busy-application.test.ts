// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { deploy } from '../leases/support.ts'
import { keepBusy, watchStalls } from '../support/steps.ts'

const range = (count) => Array.from({ length: count }, (_, index) => index)
const never = () => new Promise(() => undefined)

/**
 * Publishes messages that each take the subscriber 10 ms, at a rate that uses the fraction `share`
 * of its time.
 */
async function feed(world, publisher, subscriber, share, durationMs) {
  const delaysMs = []
  subscriber.cluster.topic('t').subscribe((sentAt) => {
    subscriber.runtime.clock.spend(10)
    delaysMs.push(world.now - sentAt)
  })
  await world.during(subscriber.cluster.topic('t').ready())
  let sent = 0
  for (const endsAt = world.now + durationMs; world.now < endsAt; sent++) {
    void publisher.cluster.topic('t').publish(world.now)
    await world.advance(10 / share)
  }
  return { sent, delaysMs }
}

const hold = (world, { cluster }) =>
  world.during(new Promise((resolve) => void cluster.lock('job', (lease) => never(resolve(lease)))))

describe('when the application repeatedly blocks the event loop', () => {
  it.each([30, 200, 1_000, 2_500])(
    'topic listeners still get half of the CPU time (each block lasts %i ms)',
    async (stepMs) => {
      const { world, all } = await deploy(2)
      keepBusy(all[1], () => stepMs)
      const { sent, delaysMs } = await feed(world, all[0], all[1], 0.49, 20 * stepMs)
      await world.advance(4 * stepMs)
      expect(delaysMs.length).toBe(sent)
      expect(Math.max(...delaysMs)).toBeLessThan(4 * stepMs)
    },
  )

  it('fast async listeners receive a whole burst of messages after the next block', async () => {
    const { world, all } = await deploy(2)
    let heard = 0
    all[1].cluster.topic('t').subscribe(async () => heard++)
    await world.during(all[1].cluster.topic('t').ready())
    all[1].block(1_000)
    keepBusy(all[1], () => 1_000)
    for (const index of range(5_000)) void all[0].cluster.topic('t').publish(index)
    await world.advance(1_100)
    expect(heard).toBe(5_000)
  })

  it('the application keeps half of the CPU time during a flood of messages, and once it is idle, listeners block the event loop for at most 20 ms at a time', async () => {
    const { world, all } = await deploy(2)
    const application = keepBusy(all[1], () => 200)
    await feed(world, all[0], all[1], 3, 4_000)
    expect(application.steps).toBeGreaterThanOrEqual(10)
    application.rest()
    await world.advance(1_000)
    const longestStallMs = watchStalls(all[1])
    await world.advance(2_000)
    expect(longestStallMs()).toBeGreaterThan(5)
    expect(longestStallMs()).toBeLessThan(21)
  })

  it("the warning about a message backlog blames the application's work, and not the fast listeners", async () => {
    const { world, all } = await deploy(2)
    keepBusy(all[1], () => 200)
    await feed(world, all[0], all[1], 1, 6_000)
    expect(all[1].warnings).toEqual([expect.stringMatching(/^This process is busy: .* "t" /)])
  })
})

it('one slow listener call does not lengthen the time slice of later calls', async () => {
  const { world, all } = await deploy(2)
  const topic = all[1].cluster.topic('t')
  let longestStallMs = () => Number.NaN
  topic.subscribe((workMs) => {
    all[1].runtime.clock.spend(workMs)
    if (workMs > 1) longestStallMs = watchStalls(all[1])
  })
  await world.during(topic.ready())
  void all[0].cluster.topic('t').publish(1_500)
  await world.advance(500)
  for (const _ of range(500)) void all[0].cluster.topic('t').publish(1)
  await world.advance(3_000)
  expect(longestStallMs()).toBeLessThan(21)
})

describe.each(['the default store', 'a coordinator'])(
  'a lock holder that is flooded with messages (leases granted by %s)',
  (store) => {
    const start = async () => {
      const { world } = await deploy(0)
      const options = store === 'the default store' ? {} : { coordinator: world.coordinator(6_000) }
      const all = []
      while (all.length < 3) all.push(await world.join(options))
      await world.advance(2_000)
      return { world, all }
    }

    it.each([
      [[2_500]],
      [[1_200, 1_200, 1_200, 2_500, 2_500]],
      [[700, 700, 2_500, 2_500, 100, 1_800]],
    ])('keeps its lease while it repeatedly blocks its event loop for %j ms', async (stepsMs) => {
      const { world, all } = await start()
      const lease = await hold(world, all[2])
      keepBusy(all[2], (index) => stepsMs[index % stepsMs.length])
      await feed(world, all[0], all[2], 0.8, 30_000)
      expect(lease.signal.aborted).toBe(false)
    })

    it('gives its listeners half of the CPU time while it repeatedly blocks its event loop for 600 ms', async () => {
      const { world, all } = await start()
      await hold(world, all[2])
      keepBusy(all[2], () => 600)
      const { sent, delaysMs } = await feed(world, all[0], all[2], 0.49, 15_000)
      await world.advance(2_500)
      expect(delaysMs.length).toBe(sent)
    })

    it.each([1_500, 2_500])(
      'acquires the lock during the flood while it repeatedly blocks its event loop for %i ms',
      async (stepMs) => {
        const { world, all } = await start()
        keepBusy(all[2], () => stepMs)
        const feeding = feed(world, all[0], all[2], 0.8, 40_000)
        await world.advance(10_000)
        const locking = all[2].cluster.lock('job', () => 'held', { timeoutMs: 25_000 })
        expect((await Promise.all([locking, feeding]))[0]).toBe('held')
      },
    )
  },
)

it.each([
  [0, 2_500],
  [1_500, 1_500],
  [2_000, 1_000],
])(
  'a lock holder keeps its lease when it repeatedly blocks for %i ms, even if other processes are flooded with messages and repeatedly block for %i ms',
  async (ownMs, stepMs) => {
    const { world, all } = await deploy(4)
    const lease = await hold(world, all[2])
    if (ownMs > 0) keepBusy(all[2], () => ownMs)
    for (const each of [all[0], all[1]]) {
      await world.advance(333)
      keepBusy(each, () => stepMs)
    }
    await Promise.all([0, 1].map((index) => feed(world, all[3], all[index], 0.4, 20_000)))
    expect(lease.signal.aborted).toBe(false)
  },
)

import { describe, expect, it } from 'vitest'
import { deploy, untilAborted } from './support.ts'

const codeOf = (promise: Promise<unknown>) => promise.catch((error: { code: string }) => error.code)

describe('a lock', () => {
  it('has one holder at a time, is granted fairly, and has increasing fencing tokens even if a clock is wrong', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3)
    all.push(await world.join({}, { wallOffsetMs: -3_600_000 }))
    const turns: { name: string; token: bigint }[] = []
    let counter = 0
    const since = world.now
    await Promise.all(
      [...all, ...all].map(async ({ cluster, name }) => {
        while (turns.length < 100) {
          await cluster.lock('counter', async ({ token }) => {
            const read = counter
            turns.push({ name, token })
            await world.advance(5)
            counter = read + 1
          })
        }
      }),
    )
    expect(counter).toBe(turns.length)
    expect(turns.every(({ token }, index) => index === 0 || token > turns[index - 1].token)).toBe(
      true,
    )
    for (const { name } of all)
      expect(turns.filter((turn) => turn.name === name).length).toBeGreaterThan(22)
    expect(world.now - since).toBeLessThan(3_000)
  })

  it('stays held while the oldest processes leave', { tags: 'slow' }, async () => {
    const { world, all } = await deploy(6)
    const result = await all[5].cluster.lock('job', async () => {
      await Promise.all(all.slice(0, 3).map((each) => each.stop()))
      return await codeOf(all[3].cluster.lock('job', () => 'ran', { timeoutMs: 30_000 }))
    })
    await world.advance(10)
    expect([result, await all[3].cluster.lock('job', () => 'ran', { ifAvailable: true })]).toEqual([
      'ERR_TIMEOUT',
      'ran',
    ])
  })

  it.each([0, 1])(
    'goes to the next waiter as usual when earlier waiters in process %i give up',
    async (index) => {
      const { world, all } = await deploy(2)
      const { cluster } = all[index]
      const work = () => 'ran'
      const { next } = await all[0].cluster.lock('job', async () => {
        const controller = new AbortController()
        world.after(50, () => controller.abort())
        const options = [{ ifAvailable: true }, { timeoutMs: 100 }, { signal: controller.signal }]
        const calls = options.map((each) => codeOf(cluster.lock('job', work, each)))
        const next = cluster.lock('job', work)
        expect(await Promise.all(calls)).toEqual([undefined, 'ERR_TIMEOUT', 'ERR_ABORTED'])
        return { next }
      })
      expect(await next).toBe('ran')
      expect(cluster.stats().locks).toMatchObject({ held: 0, waiting: 0, lost: 0 })
    },
  )

  it('rejects with the error that its callback throws, and is free afterwards', async () => {
    const { all } = await deploy(2)
    await expect(all[0].cluster.lock('job', () => Promise.reject(new Error('no')))).rejects.toThrow(
      'no',
    )
    expect(await all[1].cluster.lock('job', () => 1, { ifAvailable: true })).toBe(1)
  })

  it('runs no work for a signal that has already aborted', async () => {
    const { all } = await deploy(1)
    const options = { signal: AbortSignal.abort() }
    expect(await codeOf(all[0].cluster.lock('job', () => 'ran', options))).toBe('ERR_ABORTED')
  })

  it('aborts its holder before another process can acquire it, when the holder is cut off from the cluster and the store', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3, { minimum: 2 })
    let wasAborted: Promise<boolean> | undefined
    const holding = all[0].cluster.lock('job', (lease) => {
      world.partition([all[0]])
      world.defaultStore.cut([all[0].runtime])
      wasAborted = all[1].cluster.lock('job', () => lease.signal.aborted)
      return untilAborted(lease)
    })
    expect([await codeOf(holding), await wasAborted]).toEqual(['ERR_LEASE_LOST', true])
  })

  it('rejects both its holder and its waiters when their process leaves', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(2)
    const lock = () => codeOf(all[0].cluster.lock('job', untilAborted))
    const calls = [lock(), lock()]
    await world.advance(100)
    await all[0].stop()
    expect(await Promise.all([...calls, lock()])).toEqual([
      'ERR_LEASE_LOST',
      'ERR_CLOSED',
      'ERR_CLOSED',
    ])
    // The work had not ended when the process left, so its lease has to expire.
    expect(await all[1].cluster.lock('job', () => 1, { timeoutMs: 9_000 })).toBe(1)
  })

  it('stays held until its callback ends, even if it was granted while its process was leaving', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3)
    // With a map to hand over and blocked successors, the process takes a while to leave.
    for (const each of all.slice(1)) each.block(500)
    void all[0].cluster.map('m').set('key', 1, { acks: 0 })
    const stopping = all[0].stop()
    await world.advance(100)
    const work = ({ signal }) => world.advance(1_000).then(() => signal.aborted)
    expect(await codeOf(all[0].cluster.lock('job', work))).toBe(false)
    await stopping
  })

  it('is granted to a waiter even if another process keeps taking it with ifAvailable', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3)
    const take = () => all[0].cluster.lock('job', () => world.advance(50), { ifAvailable: true })
    const taking = (async () => {
      for (let turn = 0; turn < 30; turn++) await take()
    })()
    expect(await codeOf(all[1].cluster.lock('job', () => 'ran', { timeoutMs: 1_000 }))).toBe('ran')
    await taking
  })

  it('is granted to the next caller even if the callback of a holder that lost its lease is still running', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3)
    await all[2].cluster
      .lock('job', async () => {
        await codeOf(all[1].cluster.lock('job', () => 'ran', { timeoutMs: 100 }))
        all[2].block(9_000)
        await world.advance(12_000)
        return await all[1].cluster.lock('job', () => 'ran', { timeoutMs: 1_000 })
      })
      .catch(() => undefined)
    expect(all[1].cluster.stats().locks.acquired).toBe(1)
  })
})

it('a process refuses the 5,001st lock or singleton, and the earlier ones keep working', {
  tags: 'slow',
}, async () => {
  const { cluster } = (await deploy(1)).all[0]
  const names = Array.from({ length: 5_001 }, (_, index) => `job ${index}`)
  const results = await Promise.all(names.map((name) => codeOf(cluster.lock(name, () => 'ran'))))
  expect(results.slice(-2)).toEqual(['ran', 'ERR_OVERLOAD'])
  expect(await cluster.lock('next', () => 'ran')).toBe('ran')
  expect(() => names.map((name) => cluster.singleton(name, untilAborted))).toThrow(
    '5000 singletons',
  )
})

it.each([1, 40, 150])(
  'waiters get a lock in order while the oldest process leaves, with a network delay of %i ms',
  { tags: 'slow' },
  async (delayMs) => {
    const { world, all } = await deploy(6)
    world.network.change({ delayMs: [delayMs, delayMs] })
    const order: number[] = []
    const waiters = [5, 2, 4, 2, 3, 5, 4]
    const calls = await all[1].cluster.lock('job', async () => {
      const calls = []
      for (const [turn, index] of waiters.entries()) {
        calls.push(all[index].cluster.lock('job', () => order.push(turn)))
        await world.advance(400)
      }
      await all[0].stop()
      await world.advance(2_000)
      return calls
    })
    await Promise.all(calls)
    expect(order).toEqual([...waiters.keys()])
  },
)

it('taking a free lock needs at most four socket writes, and handing over a contended lock needs about four', {
  tags: 'slow',
}, async () => {
  const { all } = await deploy(5)
  const writes = () => all.reduce((sum, { traffic }) => sum + traffic.writes, 0)
  const writesPerTurn = async (contenders) => {
    const before = writes()
    const turns = contenders.map(async ({ cluster }) => {
      for (let turn = 0; turn < 100; turn++) await cluster.lock('job', () => undefined)
    })
    await Promise.all(turns)
    return (writes() - before) / (100 * contenders.length)
  }
  expect(await writesPerTurn([all[4]])).toBeLessThanOrEqual(4)
  expect(await writesPerTurn([all[3], all[4]])).toBeLessThan(4.5)
})

// @module-tag simulation
import { describe, expect, it, onTestFinished } from 'vitest'
import { slowIt, variants } from '../../../../test/support/variants.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import { untilAborted } from './support.ts'

const UNCONFIRMED = expect.stringContaining('did not confirm its writes to maps')

async function setUp({ hasCoordinator = false, latencyMs = 1 } = {}) {
  const network = new Deployment(1, latencyMs)
  onTestFinished(() => network[Symbol.asyncDispose]())
  const warnings = []
  const logger = { info() {}, warn: (text) => warnings.push(text) }
  const options = { logger, ...(hasCoordinator && { coordinator: network.coordinator() }) }
  const all = []
  while (all.length < 5) all.push(await network.join(options))
  await network.advance(2_000)
  const [third, first, next] = all.slice(2).map(({ cluster }) => cluster)
  const cut = () => network.partition([all[3]], [all[4]])
  const timed = async (work) => {
    await network.advance(100)
    const from = network.now
    await first.lock('l', work)
    return network.now - from
  }
  return { network, all, first, next, third, warnings, timed, cut }
}

/** Each holds a lease at `first` until `write` is done, and then reads at `next` under it. */
const holders = {
  lock: (first, next, write, read) => first.lock('l', write).then(() => next.lock('l', read)),
  singleton: async (first, next, write, read) => {
    const stop = await new Promise((resolve) => {
      const stopping = first.singleton('s', async (lease) => {
        resolve(stopping)
        await untilAborted(lease)
        await write()
      })
    })
    return new Promise((resolve) => {
      next.singleton('s', () => resolve(read()))
      void stop()
    })
  },
  object: async (first, next, write, read, { network, third }) => {
    await first
      .objects('o', { open: () => ({ ping() {} }), close: write })
      .get('a')
      .ping()
    return new Promise((resolve) => {
      const open = () => {
        const seen = read()
        return { seen: () => seen }
      }
      next.objects('o', { open })
      void network.advance(50).then(() => {
        void first.leave()
        resolve(third.objects('o').get('a').seen())
      })
    })
  },
}

const STORES = variants(false, true)

describe.each(STORES)('the next holder of a lease (coordinator: %s)', (hasCoordinator) => {
  it.each(Object.keys(holders))(
    'sees the map writes of the previous %s holder, even over a stalled link',
    async (kind) => {
      const { network, first, next, third, warnings, cut } = await setUp({ hasCoordinator })
      await first.map('m').set('deleted', 1, { acks: 4 })
      const write = () => {
        cut()
        void network.advance(1_200).then(() => network.heal())
        void first.map('m').set('small', 1, { acks: 0 })
        void first.map('m').set('large', 'x'.repeat(200_000), { acks: 0 })
        void first.map('m').delete('deleted', { acks: 0 })
      }
      const read = () => [...next.map('m')].map(([key]) => key).sort()
      expect(
        await network.during(holders[kind](first, next, write, read, { network, third })),
      ).toEqual(['large', 'small'])
      expect(warnings).toEqual([])
    },
  )
})

describe.each(variants(true, false))(
  'while the event loop of one process is blocked (coordinator: %s),',
  (hasCoordinator) => {
    const large = 'x'.repeat(200_000)

    it('a lock holder that wrote to a map needs about 100 ms longer for its first release, but hardly any longer for later releases', async () => {
      const { network, all, first, warnings, timed } = await setUp({ hasCoordinator })
      all[4].block(8_000)
      const write = () => void first.map('m').set('k', 1)
      const times = [await timed(write), await timed(write)]
      await network.advance(5_000)
      times.push(await timed(write))
      expect([times[0] < 130, times[1] < 30, times[2] < 30, warnings]).toEqual([
        true,
        true,
        true,
        [],
      ])
    })

    it.each(Object.keys(holders))(
      'the blocked process sees the map writes of the previous %s holder when it becomes the next holder',
      async (kind) => {
        const { network, all, first, next, third, warnings } = await setUp({ hasCoordinator })
        const write = () => {
          all[4].block(1_500)
          void first.map('m').set('large', large, { acks: 0 })
        }
        const read = () => next.map('m').has('large')
        expect(
          await network.during(holders[kind](first, next, write, read, { network, third })),
        ).toBe(true)
        expect(warnings).toEqual([])
      },
    )

    it.each(['crash', 'block'])(
      "the blocked process fetches the previous lock holder's map writes from other processes if that holder is unavailable (cause: %s)",
      async (how) => {
        const { network, all, first, next, warnings, timed } = await setUp({ hasCoordinator })
        all[4].block(3_000)
        await timed(() => void first.map('m').set('large', large, { acks: 0 }))
        await network.advance(100)
        all[3][how](9_000)
        expect(await next.lock('l', () => next.map('m').has('large'))).toBe(true)
        expect(warnings).toEqual([])
      },
    )

    it('a lock holder delays its release until its map writes reach the blocked process, if that process is the only peer', async () => {
      const { network, all, first, timed } = await setUp({ hasCoordinator })
      const write = () => void first.map('m').set('k', 1)
      for (const each of all.slice(0, 3)) await each.stop()
      await network.advance(5_000)
      expect(
        await timed(() => {
          all[4].block(1_000)
          write()
        }),
      ).toBeGreaterThan(900)
    })
  },
)

describe('releasing a lock', () => {
  slowIt(
    'waits until all map writes are delivered, even if that takes many messages and over 2 s',
    async () => {
      const { first, next, warnings, timed } = await setUp({ latencyMs: 300 })
      const ms = await timed(() => {
        for (let key = 0; key < 3_000; key++) void first.map('m').set(`k${key}`, key, { acks: 0 })
      })
      expect([await next.lock('l', () => next.map('m').size), warnings]).toEqual([3_000, []])
      expect(ms).toBeGreaterThan(3_000)
    },
  )

  it('costs one extra round trip after a map write, and none without a write', async () => {
    const { first, timed, cut } = await setUp({ latencyMs: 10 })
    const plainMs = await timed(() => undefined)
    const writingMs = await timed(() => void first.map('m').set('k', 1))
    expect(writingMs - plainMs).toBeLessThan(25)
    cut()
    await first.map('m').set('k', 2)
    expect((await timed(() => undefined)) - plainMs).toBeLessThan(5)
  })

  it('waits 2 s for an unreachable member and logs a warning, then stops waiting for that member until it reconnects', async () => {
    const { network, first, next, warnings, timed, cut } = await setUp()
    const write = (value) => () => void first.map('m').set('k', value)
    cut()
    expect(await timed(write(1))).toSatisfy((ms) => ms >= 2_000 && ms < 2_050)
    expect(await timed(write(2))).toBeLessThan(50)
    expect(warnings).toEqual([UNCONFIRMED])
    network.heal()
    await network.advance(10_000)
    cut()
    void network.advance(500).then(() => network.heal())
    await timed(write(3))
    expect(next.map('m').get('k')).toBe(3)
  })

  it('does not wait for a leaving member, or for a map key that has expired', async () => {
    const { network, first, next, warnings, timed } = await setUp()
    const ms = await timed(async () => {
      await first.map('m').set('short', 1, { ttlMs: 1 })
      await network.advance(100)
      void next.leave()
      await first.map('m').set('k', 1)
    })
    expect([ms < 1_000, warnings]).toEqual([true, []])
  })
})

import { describe, expect, it, onTestFinished } from 'vitest'
import { Deployment } from '../../src/testing/deployment.ts'
import { untilAborted } from './support.ts'

const UNCONFIRMED = expect.stringContaining('did not confirm its writes to maps')

/** The first three decide the leases, so a cut between the last two delays only the map. */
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
  return { network, first, next, third, warnings, timed, cut }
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

describe.each([false, true])('the next holder (coordinator: %s)', (hasCoordinator) => {
  it.each(Object.keys(holders))(
    'reads what the last %s wrote over a stalled link',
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
      expect(await holders[kind](first, next, write, read, { network, third })).toEqual([
        'large',
        'small',
      ])
      expect(warnings).toEqual([])
    },
  )
})

describe('a release', () => {
  it('waits for more writes than fit into one message, for longer than 2 s', async () => {
    const { first, next, warnings, timed } = await setUp({ latencyMs: 300 })
    const ms = await timed(() => {
      for (let key = 0; key < 3_000; key++) void first.map('m').set(`k${key}`, key, { acks: 0 })
    })
    expect([next.map('m').size, warnings]).toEqual([3_000, []])
    expect(ms).toBeGreaterThan(3_000)
  })

  it('costs one round trip after a write, and nothing without one', async () => {
    const { first, timed, cut } = await setUp({ latencyMs: 10 })
    const plainMs = await timed(() => undefined)
    const writingMs = await timed(() => void first.map('m').set('k', 1))
    expect(writingMs - plainMs).toBeLessThan(25)
    cut()
    await first.map('m').set('k', 2)
    expect((await timed(() => undefined)) - plainMs).toBeLessThan(5)
  })

  it('waits 2 s once for a member that cannot be reached, warns, and waits again later', async () => {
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

  it('does not wait for a member that leaves, or for a key that has expired', async () => {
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

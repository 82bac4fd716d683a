import { describe, expect, test } from 'vitest'
import { encodeMessage } from '../../src/wire/message.ts'
import { World } from '../world.ts'

/** Two members, of which only the first has the keys. */
function onlyCopy(keys, bytes) {
  const world = new World(5, { maxBytes: 2 ** 28 })
  const [from, to] = world.cluster(2, () => false)
  world.partition((index) => index)
  for (let key = 0; key < keys; key++) from.write(`k${key}`, new Uint8Array(bytes))
  world.run(1_000)
  const handOver = (eachMs = () => {}) => {
    const startedAt = world.now
    from.replica.handOver(from.instant, to.name)
    while (world.now - startedAt < 60_000) {
      const event = from.events.splice(0).find(({ type }) => type === 'handover')
      if (event !== undefined) return { isComplete: event.isComplete, ms: world.now - startedAt }
      eachMs()
      world.run(1)
    }
    throw new Error('The handover never ended.')
  }
  return { world, from, to, handOver }
}

describe('Handing over the store to a peer before leaving', () => {
  test.each([
    [3_000, 100],
    [60, 70_000],
  ])(
    'completes only when all %i values of %i bytes have arrived, despite new writes and packet loss',
    { tags: 'slow' },
    (keys, bytes) => {
      const { world, from, to, handOver } = onlyCopy(keys, bytes)
      world.heal()
      world.network.change({ loss: 0.05, delayMs: [20, 30] })
      expect(handOver(() => from.write('k0', new Uint8Array(1))).isComplete).toBe(true)
      expect(to.replica.state.keyCount).toBe(keys)
    },
  )

  test('takes one round trip if the peer already has all entries, and completes within a second even if that peer has stopped answering', () => {
    const { world, handOver } = onlyCopy(100, 1)
    world.heal()
    world.run(10_000)
    expect(handOver()).toSatisfy(({ isComplete, ms }) => isComplete && ms <= 11)
    world.run(10_000)
    world.partition((index) => index)
    expect(handOver()).toSatisfy(({ isComplete, ms }) => isComplete && ms < 1_000)
  })

  // A peer that is fetching a large value from a third member gives the same answers as a full one.
  test.each([
    [100_000, 5_000],
    [1_000_000, 6_000],
    [4_000_000, 9_000],
  ])(
    'gives up on a peer that does not take %i bytes after %i ms, although other data moves',
    (bytes, waitMs) => {
      const { world, from, to, handOver } = onlyCopy(1, bytes)
      to.replica.state.memory = { room: 0, tombstones: Infinity }
      from.stalledMs = () => 0
      world.heal()
      const { isComplete, ms } = handOver()
      expect(isComplete).toBe(false)
      expect(ms).toBeGreaterThan(waitMs)
      expect(ms).toBeLessThan(waitMs + 3_000)
    },
  )

  test('gives up on a full peer that keeps fetching new values', { tags: 'slow' }, () => {
    const { world, from, to, handOver } = onlyCopy(1, 70_000)
    to.replica.state.memory = { room: 0, tombstones: Infinity }
    from.stalledMs = () => 0
    world.heal()
    world.network.change({ delayMs: [300, 310] })
    let ms = 0
    const keepWriting = () => ms++ % 200 === 0 && from.write(`new${ms}`, new Uint8Array(70_000))
    expect(handOver(keepWriting).isComplete).toBe(false)
  })

  test('gives up after five seconds if its own disk hangs, although other data moves', () => {
    const { world, from, to, handOver } = onlyCopy(1, 100_000)
    from.stalledMs = () => 0
    from.storedAt = world.now + 600_000
    from.write('unstored', new Uint8Array(1))
    from.receive(to.name, encodeMessage({ type: 'fetch', keys: ['k0'] }))
    world.heal()
    expect(Math.floor(handOver().ms / 1_000)).toBe(5)
  })

  test('gives up five seconds after the link has stopped moving', () => {
    const { world, from, handOver } = onlyCopy(1, 1)
    const stopsAt = world.now + 30_000
    from.stalledMs = () => Math.max(0, world.now - stopsAt)
    expect(Math.floor(handOver().ms / 1_000)).toBe(35)
  })

  test('gives up after five minutes on a peer that keeps its link moving, but never answers', () => {
    const { world, from, to } = onlyCopy(1, 1)
    from.stalledMs = () => 0
    from.replica.handOver(from.instant, to.name)
    world.run(301_000)
    expect(from.events).toContainEqual({ type: 'handover', member: to.name, isComplete: false })
  })

  test('gives up after five seconds without progress', () => {
    const { isComplete, ms } = onlyCopy(1, 1).handOver()
    expect([isComplete, Math.floor(ms / 1_000)]).toEqual([false, 5])
  })
})

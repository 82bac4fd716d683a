// @module-tag slow
import { describe, expect, it } from 'vitest'
import { defaultKvSettings } from '../../src/settings.ts'
import { World } from '../world.ts'

describe('six replicas that have been idle for a while', () => {
  function idle() {
    const world = new World(1, defaultKvSettings)
    const nodes = world.cluster(6)
    nodes[0].write('old', Uint8Array.of(1))
    world.run(60_000)
    return { world, nodes }
  }

  it('each ask one peer every 15 s', () => {
    const { world } = idle()
    const carry = world.carry.bind(world)
    let messages = 0
    world.carry = (...given) => {
      messages++
      carry(...given)
    }
    world.run(60_000)
    expect(messages).toBeCloseTo(6 * 4 * 2, -1)
  })

  it.each([2_000, 41_000, 46_000, 51_000])(
    'repair a write within 6 s of an outage of %i ms',
    (ms) => {
      const { world, nodes } = idle()
      world.partition((index) => Number(index === 5))
      nodes[0].write('new', Uint8Array.of(1))
      world.run(ms)
      world.heal()
      world.run(6_000)
      expect(nodes[5].replica.state.keyCount).toBe(2)
    },
  )
})

it.each([
  [10, 14_000],
  [28, 2_000],
  [33, 9_000],
  [34, 14_000],
])('five calm replicas get a missed write without acks within 5 s (seed %i)', (seed, splitMs) => {
  const world = new World(seed, defaultKvSettings)
  const nodes = world.cluster(10)
  const [writer] = nodes
  writer.write('old', Uint8Array.of(1))
  world.run(25_000 + 377 * seed)
  world.partition((index) => Number(index >= 5))
  // A write with `acks` would be announced again until the peers confirm it.
  const options = { ttlMs: 0, acks: 0, isTraced: false }
  writer.replica.write(writer.instant, 'new', Uint8Array.of(1), options)
  world.run(splitMs)
  world.heal()
  world.run(5_000)
  expect(nodes.map(({ replica }) => replica.state.keyCount)).toEqual(Array(10).fill(2))
})

it.each([
  ['nearby', 1, 0.5],
  ['distant', 150, 8],
  ['slow', 2_100, 0.5],
])('answers to a %s peer, which take %i ms, add up to %d MiB', (_kind, delayMs, mebibytes) => {
  const world = new World(1, defaultKvSettings)
  const [source, away] = world.cluster(2, () => false)
  away.crash()
  for (let index = 0; index < 170; index++) source.write(`k${index}`, new Uint8Array(100_000))
  world.run(2_000)
  world.network.delayMs = () => delayMs
  const carry = world.carry.bind(world)
  const sendFinished = source.sendFinished.bind(source)
  const inFlight = new Map()
  let largest = 0
  source.sendFinished = (token) => {
    inFlight.delete(token)
    sendFinished(token)
  }
  world.carry = (from, to, bytes, token) => {
    if (from === source && token !== undefined) inFlight.set(token, bytes.length)
    largest = Math.max(
      largest,
      inFlight.values().reduce((sum, each) => sum + each, 0),
    )
    carry(from, to, bytes, token)
  }
  away.restart()
  world.run(200_000)
  expect(away.replica.state.keyCount).toBe(170)
  expect(Math.ceil(largest / 2 ** 19) / 2).toBe(mebibytes)
})

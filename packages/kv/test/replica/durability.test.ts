import { expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { defaultKvSettings } from '../../src/settings.ts'
import { World } from '../world.ts'

function pair() {
  const world = new World(1, defaultKvSettings)
  const [writer, peer] = world.cluster(2)
  writer.write('key', Buffer.from('old'))
  world.run(3_000)
  return { world, writer, peer }
}

it('a replica acknowledges a large value only after fetching it, and not while it holds an older value', () => {
  const { world, writer, peer } = pair()
  world.network.change({ delayMs: [50, 50] })
  const write = writer.write('key', new Uint8Array(kvLimits.pushValueBytes + 1))
  while (!writer.isHeldElsewhere(write) && world.now < 10_000) world.run(1)
  expect(writer.isHeldElsewhere(write)).toBe(true)
  expect(peer.disk.read('key').digest).toBe(write.digest)
})

it('a replica acknowledges a write only after its disk has stored it', () => {
  const { world, writer, peer } = pair()
  peer.isFull = true
  const write = writer.write('key', Buffer.from('new'))
  world.run(5_000)
  expect(peer.read('key')).toBe('new')
  expect(writer.isHeldElsewhere(write)).toBe(false)
  peer.isFull = false
  world.run(20_000)
  expect(writer.isHeldElsewhere(write)).toBe(true)
})

it('a replica saves a peer’s write history to disk even if no entries came with it, so a deleted key does not reappear after a crash', () => {
  const world = new World(1)
  const [witness, away, newcomer] = world.cluster(3)
  newcomer.crash()
  witness.write('key', Buffer.from('deleted'))
  world.run(1_000)
  away.crash()
  witness.write('key', undefined)
  world.run(2 * world.settings.tombstoneLifeMs)
  newcomer.restart()
  world.run(10_000)
  for (const node of [witness, newcomer]) node.crash()
  for (const node of [newcomer, away]) node.restart()
  expect(away.read('key')).toBe('deleted')
  world.run(10_000)
  expect([newcomer.read('key'), away.read('key')]).toEqual([undefined, undefined])
})

import { expect, it } from 'vitest'
import { World } from '../world.ts'

/** With keys of 16 bytes, a sixteenth of this store holds 32 tombstones. */
const maxBytes = 65_536
const keysOf = (prefix: string, length: number) =>
  Array.from({ length }, (_, index) => `${prefix}${index}`.padEnd(16))

function pair() {
  const world = new World(1, { maxBytes })
  const [one, two] = world.cluster(2)
  return { world, one, two }
}

/** Returns how many of a hundred deletes of absent keys the member carries out. */
function flood(node, prefix: string): number {
  const admits = (key) => node.replica.admitsDelete(key) && node.write(key, undefined)
  return keysOf(prefix, 100).filter(admits).length
}

it('the limit on tombstones for keys that never existed holds across members and restarts, until those tombstones are forgotten', () => {
  const { world, one, two } = pair()
  expect(flood(one, 'a')).toBe(32)
  world.run(500)
  expect(flood(two, 'b')).toBe(0)
  two.crash()
  two.restart()
  expect(flood(two, 'b')).toBe(0)
  world.run(10_000)
  expect(flood(two, 'b')).toBe(32)
})

it('at the limit on tombstones for absent keys, a replica accepts repeated deletes of the same keys, but none of new keys', () => {
  const { one } = pair()
  flood(one, 'a')
  expect(flood(one, 'a')).toBe(32)
})

it('the limit for deletes of absent keys shrinks as values fill the store', () => {
  const { one } = pair()
  one.write('half'.padEnd(16), new Uint8Array(maxBytes / 2 - 128))
  expect(flood(one, 'a')).toBe(16)
})

it('deletes of existing keys do not count towards the limit for absent keys', () => {
  const { one } = pair()
  for (const key of keysOf('real', 64)) {
    for (const value of [Buffer.from('v'), undefined, undefined]) one.write(key, value)
  }
  expect(flood(one, 'a')).toBe(28)
})

it('deletes of expired keys count towards the limit for absent keys', () => {
  const { world, one } = pair()
  for (const key of keysOf('a', 100)) one.write(key, Buffer.from('v'), 100)
  world.run(1_000)
  expect(flood(one, 'a')).toBe(31)
})

it('the delete of an absent key survives a flood of such deletes during a partition', () => {
  const { world, one, two } = pair()
  world.partition((index) => index)
  one.write('key', Buffer.from('v'))
  world.run(10)
  two.write('key', undefined)
  for (let round = 0; round < 10; round++) flood(two, `${round}/`)
  world.heal()
  world.run(5_000)
  expect([one.read('key'), two.read('key')]).toEqual([undefined, undefined])
})

it('the delete of an absent key takes effect at once at a member whose clock is behind', () => {
  const { world, one, two } = pair()
  one.clockOffsetMs = -900
  one.write('key', Buffer.from('v'))
  two.write('key', undefined)
  world.run(50)
  expect(one.read('key')).toBeUndefined()
})

it('a write takes effect if it follows a delete of the same absent key, by the same member and in the same millisecond', () => {
  const { world, one, two } = pair()
  one.write('key', undefined)
  one.write('key', Buffer.from('v'))
  world.run(100)
  expect([one.read('key'), two.read('key')]).toEqual(['v', 'v'])
})

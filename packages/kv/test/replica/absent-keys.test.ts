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

it('the limit on tombstones for keys that never existed applies across members, until those tombstones expire', () => {
  const { world, one, two } = pair()
  expect(flood(one, 'a')).toBe(32)
  world.run(500)
  expect(flood(two, 'b')).toBe(0)
  world.run(10_000)
  expect(flood(two, 'b')).toBe(32)
})

it.each([
  ['its disk', true],
  ['a peer', false],
])(
  'deletes from before its start do not count at a member that gets them from %s',
  (_, hasDisk) => {
    const world = new World(1, { maxBytes })
    const [one, two] = world.cluster(2, () => hasDisk)
    for (const key of keysOf('real', 64)) {
      for (const value of [Buffer.from('v'), undefined]) one.write(key, value)
    }
    world.run(500)
    two.crash()
    two.restart()
    world.run(500)
    expect(flood(two, 'a')).toBe(28)
  },
)

it('a replica that has reached its limit on deletes of nonexistent keys accepts repeats of those deletes, but refuses new ones', () => {
  const { one } = pair()
  flood(one, 'a')
  expect(flood(one, 'a')).toBe(32)
})

it('a replica records fewer deletes of nonexistent keys when values take up more of its space', () => {
  const { one } = pair()
  one.write('half'.padEnd(16), new Uint8Array(maxBytes / 2 - 128))
  expect(flood(one, 'a')).toBe(16)
})

it('deleting an existing key does not count towards the limit on deletes of nonexistent keys', () => {
  const { one } = pair()
  for (const key of keysOf('real', 64)) {
    for (const value of [Buffer.from('v'), undefined, undefined]) one.write(key, value)
  }
  expect(flood(one, 'a')).toBe(28)
})

it('deleting an expired key counts towards the limit on deletes of nonexistent keys', () => {
  const { world, one } = pair()
  for (const key of keysOf('a', 100)) one.write(key, Buffer.from('v'), 100)
  world.run(1_000)
  expect(flood(one, 'a')).toBe(31)
})

it('if a partitioned member deletes a key that it does not have, the delete takes effect once the partition heals, even after many other deletes of missing keys', () => {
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

it('if a member deletes a key that it has not received yet, the delete takes effect immediately on a peer whose clock is behind', () => {
  const { world, one, two } = pair()
  one.clockOffsetMs = -900
  one.write('key', Buffer.from('v'))
  two.write('key', undefined)
  world.run(50)
  expect(one.read('key')).toBeUndefined()
})

it('if a member deletes a nonexistent key and then writes it in the same millisecond, the write takes effect', () => {
  const { world, one, two } = pair()
  one.write('key', undefined)
  one.write('key', Buffer.from('v'))
  world.run(100)
  expect([one.read('key'), two.read('key')]).toEqual(['v', 'v'])
})

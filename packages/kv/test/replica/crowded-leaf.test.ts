import { describe, expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { leafOf, Write } from '../../src/replica/write.ts'
import { decodeMessage, encodeMessage } from '../../src/wire/message.ts'
import { World } from '../world.ts'

/** These keys share a leaf of the hash tree. One message has room for five values of 90 kB. */
const KEYS = [1196, 2321, 2334, 3330, 4316, 6217, 7800, 9738, 9780, 11150].map((n) => `doc${n}`)
const largeValue = (text: string) => Buffer.from(text.repeat(30_000))

function splitPair() {
  const world = new World(1)
  const [one, two] = world.cluster(2)
  world.partition((index) => index)
  return { world, one, two }
}

describe('Comparing a hash tree leaf that has too many entries for one reply', () => {
  it('fetches the newer values even if the first reply contains only outdated values', () => {
    expect(new Set(KEYS.map(leafOf)).size).toBe(1)
    const { world, one, two } = splitPair()
    const [first, second] = [KEYS.slice(0, 5), KEYS.slice(5)]
    for (const [node, keys, text] of [
      [one, first, 'old'],
      [two, second, 'old'],
      [one, second, 'new'],
      [two, first, 'new'],
    ]) {
      for (const key of keys) node.write(key, largeValue(text))
      world.run(100)
    }
    // The writers must stop asking for confirmations, so that only comparisons carry the values.
    world.run(kvLimits.askMs + 1_000)
    world.heal()
    world.run(40_000)
    for (const node of [one, two]) {
      expect(KEYS.map((key) => node.read(key).slice(0, 3))).toEqual(KEYS.map(() => 'new'))
      expect(node.replica.peers.all[0].isCaughtUpWith).toBe(true)
    }
  })

  it('skips the leaf if the peer answers every request with yet another outdated version of the same key', () => {
    const { world, one, two } = splitPair()
    const [key] = KEYS
    two.write(key, Buffer.from('old'))
    world.run(100)
    one.write(key, Buffer.from('new'))
    world.run(100)
    const { origin, ms } = two.replica.state.entries.get(key)
    const lacks = []
    const send = two.send.bind(two)
    two.send = (member, bytes, token) => {
      const { message } = decodeMessage(bytes)
      if (message.type !== 'missing') return send(member, bytes, token)
      const stamp = { ms: ms - lacks.push(one.replica.counters.comparisons), counter: 0 }
      const fields = { key, origin, stamp, number: 1, isDelete: true, expiresAt: 0 }
      send(member, encodeMessage({ ...message, doneLeaves: 0, writes: [new Write(fields)] }), token)
    }
    world.heal()
    world.run(2_000)
    expect(lacks.filter((comparison) => comparison === lacks[0])).toHaveLength(2)
  })
})

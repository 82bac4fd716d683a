// A member that has only a part of a lost source's keys must not end another member's wait for them.
import { describe, expect, it } from 'vitest'
import { leafOf } from '../../src/replica/write.ts'
import { encodeMessage } from '../../src/wire/message.ts'
import { World } from '../world.ts'

/** These keys share one leaf, so a part of them already fills every leaf that the source offers. */
const crowded = Array.from({ length: 160_000 }, (_, index) => `${index}`).filter(
  (key) => leafOf(key) === 0,
)
const spread = Array.from({ length: 40 }, (_, index) => `${index}`)
const held = ({ replica }) => replica.state.entries.size
const lost = ({ replica }) => replica.sources.lostNames

/** Starts a source with the keys. The other members are stopped, and have no disk. */
function scene(keys = crowded, bytes = 50_000) {
  const world = new World(1, { maxBytes: 2 ** 26, tombstoneLifeMs: 86_400_000 })
  const [source, ...others] = world.cluster(4, (index) => index === 0)
  for (const node of others) node.crash()
  // The first write is overwritten, so no copy receives every write in the source's history.
  for (const key of [keys[0], ...keys]) {
    source.replica.write(source.instant, key, new Uint8Array(bytes), { ttlMs: 0, acks: 0 })
  }
  world.run(2_000)
  world.network.change({ delayMs: [10, 10] })
  function copyPart(...nodes) {
    for (const node of nodes) node.restart()
    while (nodes.some((node) => held(node) === 0)) world.run(1)
  }
  function restartEmpty() {
    source.disk.entries.clear()
    source.disk.meta.clear()
    source.restart()
  }
  return { world, source, others, copyPart, restartEmpty }
}

describe('A member whose source crashed in the middle of a leaf keeps waiting', () => {
  it('beside a new member that has exactly the same part', () => {
    const { world, source, others, copyPart } = scene()
    copyPart(others[0], others[1])
    source.crash()
    world.run(10_000)
    expect(lost(others[0])).toEqual([source.name])
  })

  it.each([
    ['a later member', ({ others }) => others[1].restart()],
    ['the emptied source', ({ restartEmpty }) => restartEmpty()],
  ])('after %s has copied its part', (_, start) => {
    const setting = scene()
    const { world, source, others, copyPart } = setting
    copyPart(others[0])
    source.crash()
    world.run(2_000)
    start(setting)
    // Our member compares with the new one only after that one's copy.
    for (const peer of others[0].replica.peers.all) peer.nextComparisonAt = world.now + 500
    world.run(10_000)
    expect(lost(others[0])).toEqual([source.name])
  })
})

it('a copy of a partial copy stays unfinished if the emptied source leaves with the same part', () => {
  const { world, source, others, copyPart } = scene()
  copyPart(others[0])
  source.crash()
  world.run(2_000)
  others[1].restart()
  world.run(2_000)
  const { replica, instant } = others[1]
  replica.memberUp(instant, source.name)
  replica.peers.get(source.name).sum = replica.state.entries.total
  replica.memberDown(instant, source.name)
  expect(replica.sources.unfinished()).toEqual([source.name])
})

describe('A source that goes away before a comparison has finished is not missed', () => {
  it('if all its large values have arrived', () => {
    const { world, source, others } = scene(spread, 100_000)
    const [node] = others
    node.restart()
    while (held(node) < spread.length) world.run(1)
    node.replica.memberDown(node.instant, source.name)
    expect(lost(node)).toEqual([])
  })

  it('if it has pushed the rest to one of two new members, which also write', () => {
    const { world, source, others, copyPart } = scene(spread)
    const [one, two] = others
    copyPart(one, two)
    one.write('new', new Uint8Array(1))
    const writes = [...source.replica.state.entries.values()]
    one.receive(source.name, encodeMessage({ type: 'push', toConfirm: [], writes }))
    source.crash()
    world.run(5_000)
    expect([one, two].flatMap(lost)).toEqual([])
  })

  it('if it has pushed the rest to a member that had copied a part from another new one', () => {
    const { world, source, others, copyPart } = scene(spread)
    const [one, two] = others
    copyPart(one)
    source.pausedUntil = world.now + 60_000
    copyPart(two)
    two.replica.peers.get(source.name).sum = source.replica.state.entries.total
    const writes = [...source.replica.state.entries.values()]
    two.receive(source.name, encodeMessage({ type: 'push', toConfirm: [], writes }))
    source.crash()
    for (const node of [one, two]) node.replica.memberDown(node.instant, source.name)
    for (const key of spread) two.write(key, new Uint8Array(1))
    world.run(10_000)
    expect([one, two].flatMap(lost)).toEqual([])
  })
})

describe('Members that copied from another new member, and never got the offer of the source,', () => {
  function crashBeforeOffer(count) {
    const setting = scene(spread)
    const { world, source, others, copyPart } = setting
    const [first, late] = [others[0], others.slice(1, 1 + count)]
    copyPart(first)
    source.pausedUntil = world.now + 60_000
    copyPart(...late)
    // The source's status arrives during that copy, so no comparison with the source begins.
    for (const { replica } of late)
      replica.peers.get(source.name).sum = source.replica.state.entries.total
    source.crash()
    world.run(10_000)
    return { ...setting, late }
  }

  it('do not certify each other', () => {
    const { source, late } = crashBeforeOffer(2)
    expect(late.map(lost)).toEqual([[source.name], [source.name]])
  })

  it('are not certified by the emptied source', () => {
    const { world, source, late, restartEmpty } = crashBeforeOffer(1)
    restartEmpty()
    late[0].pausedUntil = world.now + 500
    late[0].replica.peers.get(source.name).nextComparisonAt = world.now + 1_000
    world.run(10_000)
    expect(lost(late[0])).toEqual([source.name])
  })

  it('are not certified by the emptied source while it has only a new key', () => {
    const { world, source, late, restartEmpty } = crashBeforeOffer(1)
    restartEmpty()
    source.write('new', new Uint8Array(1))
    world.run(10_000)
    expect(lost(late[0])).toEqual([source.name])
  })

  it('finish when the source returns with its keys', () => {
    const { world, source, late } = crashBeforeOffer(2)
    source.restart()
    world.run(2_000)
    expect(late.map(held)).toEqual([spread.length, spread.length])
    expect(late.flatMap(lost)).toEqual([])
  })
})

it('a partial copy that fits into the first answer is not passed on as whole', () => {
  const { world, source, others, copyPart } = scene(spread, 1)
  source.write('large', new Uint8Array(200_000))
  world.run(100)
  copyPart(others[0])
  source.crash()
  world.run(2_000)
  others[1].restart()
  for (const { replica } of others) replica.sources.isWaiting = true
  world.run(10_000)
  expect(lost(others[1])).toEqual([source.name])
})

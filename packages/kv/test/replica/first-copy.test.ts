// @module-tag simulation
// What must hold, for members that start empty beside a member with the keys:
// - Neither says that it has the cluster's keys while it lacks one of them.
// - Each says so in the end, if a running member has the keys.
import { describe, expect, it } from 'vitest'
import { IS_ALL } from '../../../../test/support/variants.ts'
import { isCopied } from '../../src/replica/copy-machine.ts'
import { leafOf } from '../../src/replica/write.ts'
import { World } from '../world.ts'

const SEARCH_MS = 6_000
const seeds = Array.from({ length: IS_ALL ? 100 : 8 }, (_, index) => index + 1)
const keysOf = (seed, length) => Array.from({ length }, (_, index) => `${seed}/${index}`)

/** Starts `holders` members with the keys, and returns two more that are stopped and have no disk. */
function scene(seed, { holders = 1, keys = keysOf(seed, 80), bytes = () => 50_000 } = {}) {
  const world = new World(seed, { maxBytes: 2 ** 26, tombstoneLifeMs: 86_400_000 })
  const nodes = world.cluster(holders + 2, (index) => index < holders)
  const [source] = nodes
  const newcomers = nodes.slice(holders)
  for (const node of newcomers) node.crash()
  world.run(1_100)
  const count = keys.length
  for (const [index, key] of keys.entries()) source.write(key, new Uint8Array(bytes(index)))
  world.run(SEARCH_MS + 1_000)
  world.network.change({ delayMs: [8, 10] })
  const held = (node) => keys.filter((key) => node.replica.state.entries.get(key)).length

  /** Lets time pass, fails at a yes that comes too early, and returns the newcomers' phases. */
  function watch(ms, act = () => {}) {
    let phases = []
    for (let left = ms; left > 0; left -= 20) {
      act()
      world.run(20)
      phases = newcomers.map((node) => {
        node.replica.sources.isWaiting = true
        const answer = node.replica.copyAnswer(node.instant, { searchMs: SEARCH_MS })
        if (!isCopied(answer)) return answer.lack
        expect(held(node)).toBe(count)
        return answer.peers.length > 0 ? 'copied' : 'alone'
      })
    }
    return phases
  }

  function crashDuringCopy() {
    for (const node of newcomers) node.restart()
    while (newcomers.some((node) => held(node) === 0)) world.run(1)
    source.crash()
  }

  return { world, source, newcomers, held, watch, crashDuringCopy }
}

describe.each(seeds)('With the random seed %i, two members that start empty', (seed) => {
  it('wait for a late call of the cluster, even if both write and one clock is behind', () => {
    const { world, source, newcomers, watch } = scene(seed, { bytes: () => 1 })
    newcomers[0].clockOffsetMs = -world.random(2) * 60_000
    source.crash()
    for (const node of newcomers) node.restart()
    const write = () => newcomers[world.random(2)].write(`new/${world.now}`, new Uint8Array(1))
    watch(200, write)
    watch(world.random(5_500))
    source.restart()
    expect(watch(7_000)).toEqual(['copied', 'copied'])
  })

  it('wait for their only source if it crashes during the copy, until it returns', () => {
    const { world, source, newcomers, watch, crashDuringCopy } = scene(seed)
    crashDuringCopy()
    newcomers[world.random(2)].write('new', new Uint8Array(1))
    expect(watch(8_000)).toEqual(['interrupted', 'interrupted'])
    source.restart()
    expect(watch(3_000)).toEqual(['copied', 'copied'])
  })

  it('finish their copy at another member if a source crashes while keys are overwritten', () => {
    const { world, source, watch, crashDuringCopy } = scene(seed, { holders: 2 })
    const overwrite = (node) => node.write(`${seed}/${world.random(9)}`, new Uint8Array(1))
    for (let count = 0; count < 20; count++) overwrite(source)
    crashDuringCopy()
    expect(watch(5_000, () => overwrite(world.nodes[1]))).toEqual(['copied', 'copied'])
  })
})

describe('Two members that have lost their only source keep waiting', () => {
  it.each([
    ['after its failure was noticed', 2_000],
    ['before its failure is noticed', 20],
  ])('if it returns without its data %s', (_, awayMs) => {
    const { source, watch, crashDuringCopy } = scene(1)
    crashDuringCopy()
    watch(awayMs)
    source.disk.entries.clear()
    source.disk.meta.clear()
    source.replica = source.open()
    source.start()
    expect(watch(8_000)).toEqual(['interrupted', 'interrupted'])
  })

  it('if only large values are missing, whose leaves have other keys', () => {
    const keys = keysOf(1, 60_000).filter((key) => leafOf(key) === 0)
    const bytes = (index) => (index === 0 ? 1 : 1_000_000)
    const { watch, crashDuringCopy } = scene(1, { keys, bytes })
    crashDuringCopy()
    expect(watch(8_000)).toEqual(['interrupted', 'interrupted'])
  })

  it('if new writes fill every leaf', () => {
    const { newcomers, watch, crashDuringCopy } = scene(1)
    crashDuringCopy()
    watch(4_000)
    const { entries } = newcomers[0].replica.state
    for (let key = 0; key < 50_000; key++) {
      if (entries.leafSum(leafOf(`${key}`)) === 0) newcomers[0].write(`${key}`, new Uint8Array(1))
    }
    expect(watch(6_000)).toEqual(['interrupted', 'interrupted'])
  })
})

describe('If a source crashes while a member is still copying from another new member', () => {
  function crashBeforeOffer(holders) {
    const { world, source, newcomers, held, watch } = scene(1, { holders })
    const [first, second] = newcomers
    const others = world.nodes.slice(1, holders)
    for (const node of others) node.crash()
    first.restart()
    while (held(first) === 0) world.run(1)
    source.pausedUntil = world.now + 60_000
    second.restart()
    second.replica.memberUp(second.instant, source.name)
    while (held(second) === 0) world.run(1)
    // The source's status arrives during that copy, so no comparison with the source begins.
    second.replica.peers.get(source.name).sum = source.replica.state.entries.total
    source.pausedUntil = 0
    source.crash()
    return { watch, holder: others[0] ?? source }
  }

  it.each([
    ['the source', 1],
    ['another member with the keys', 2],
  ])('both wait until %s returns', (_, holders) => {
    const { watch, holder } = crashBeforeOffer(holders)
    expect(watch(8_000)).toEqual(['interrupted', 'interrupted'])
    holder.restart()
    expect(watch(5_000)).toEqual(['copied', 'copied'])
  })
})

it('a leaf that was fetched from a lost source, and has become empty since, is not awaited', () => {
  const { world, source, newcomers, held } = scene(1, { holders: 2 })
  const [[node], other] = [newcomers, world.nodes[1]]
  other.crash()
  for (let count = 0; count < 3; count++) source.write('1/0', new Uint8Array(1))
  node.restart()
  while (held(node) === 0) world.run(1)
  source.crash()
  world.run(2_000)
  other.restart()
  const [{ key }] = node.replica.state.entries.values()
  for (const { replica } of [node, other]) replica.state.drop(replica.state.entries.get(key))
  world.run(5_000)
  expect(node.replica.sources.lostNames).toEqual([])
})

it('a peer that had copied a lost source replaces it, even if a tombstone has ended meanwhile', () => {
  const { world, source, newcomers, held } = scene(1, { holders: 2 })
  const [[node], other] = [newcomers, world.nodes[1]]
  // The last leaf is copied last.
  const key = keysOf(2, 60_000).find((each) => leafOf(each) === 4_095)
  source.write(key, undefined)
  world.run(500)
  other.pausedUntil = world.now + 2_000
  for (let count = 0; count < 2; count++) source.write('1/0', new Uint8Array(1))
  node.restart()
  while (held(node) < 2) world.run(1)
  source.crash()
  const { state } = other.replica
  state.drop(state.entries.get(key))
  world.run(15_000)
  expect(node.replica.sources.lostNames).toEqual([])
})

it('a peer that has copied a lost source only after its empty restart does not replace it', () => {
  const { world, source, newcomers, held } = scene(1)
  const [node, later] = newcomers
  node.restart()
  while (held(node) === 0) world.run(1)
  source.crash()
  world.run(2_000)
  source.disk.entries.clear()
  source.disk.meta.clear()
  source.replica = source.open()
  source.start()
  later.restart()
  world.run(20_000)
  expect(node.replica.sources.lostNames).toEqual([source.name])
})

it.each([
  ['for a moment', 100, false],
  ['for long, although a later write has arrived', 12_000, true],
])('a peer that was cut off from a lost source %s does not replace it', (_, cutMs, writesAgain) => {
  const { world, source, newcomers, held } = scene(1, { holders: 2 })
  const [node] = newcomers
  world.partition((index) => Number(index === 1))
  source.write(
    keysOf(2, 60_000).find((each) => leafOf(each) === 4_095),
    new Uint8Array(1),
  )
  world.run(cutMs)
  node.restart()
  while (held(node) === 0) world.run(1)
  if (writesAgain) source.write('later', new Uint8Array(1))
  world.run(40)
  source.crash()
  world.run(1_000)
  world.heal()
  for (const [one, other] of [
    [node, world.nodes[1]],
    [world.nodes[1], node],
  ])
    one.replica.memberUp(one.instant, other.name)
  world.run(20_000)
  expect(node.replica.sources.lostNames).toEqual([source.name])
})

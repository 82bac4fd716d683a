import { describe, expect, it } from 'vitest'
import { addressOf, VirtualCluster } from './virtual-cluster.ts'

const names = (list) => list.members.map(({ name }) => name)
const place = (index) => ({ host: `10.0.7.${index}`, port: 7946 })
/** The cluster before the restart. */
const before = ['a', 'b', 'c'].map((name, index) => `${name}/10.0.7.${index}:7946`)

/** Starts the member that was number `index`, as an agent starts from its data directory. */
async function restart(cluster, index, name, { at = index, join = [] } = {}) {
  const list = await cluster.start(name, { at: place(at) })
  const saved = before.toSpliced(index, 1)
  list.restore(saved, !before[index].startsWith(`${name}/`))
  await cluster.finish(list.join([...join, ...saved]).catch(() => undefined))
  return list
}

/** A cluster whose first member runs where `b` was. */
async function atAddressOfB(cluster, [first, ...others]) {
  const list = await cluster.start(first, { at: place(1) })
  for (const name of others) await cluster.join(await cluster.start(name), list)
  await cluster.until(() => list.members.length > others.length)
  return list
}

describe('a whole cluster that restarts from saved members is one again', () => {
  it.each([
    ['as it was', ['a', 'b', 'c'], [0, 1, 2]],
    ['at swapped addresses', ['a', 'b', 'c'], [1, 2, 0]],
    ['with one address left', ['a', 'b', 'c'], [7, 8, 2]],
    ['under new names', ['x', 'y', 'z'], [0, 1, 2]],
    ['under new names, with one address left', ['x', 'y', 'z'], [7, 8, 2]],
    ['with one name left', ['a', 'y', 'z'], [0, 1, 2]],
  ])('%s, and its join address is dead', async (_, after, places) => {
    await using cluster = new VirtualCluster()
    const lists = []
    for (const [index, name] of after.entries()) {
      lists.push(await restart(cluster, index, name, { at: places[index], join: ['10.0.7.99'] }))
    }
    await cluster.until(() => lists.every(({ members }) => members.length === 3), 10_000)
    expect(names(lists[0])).toEqual(after)
  })
})

describe('a member that restarts from saved members', () => {
  it('joins its cluster, which has grown meanwhile', async () => {
    await using cluster = new VirtualCluster()
    await atAddressOfB(cluster, ['b', 'x'])
    expect(names(await restart(cluster, 0, 'a'))).toEqual(['a', 'b', 'x'])
  })

  it.each([[['x']], [['x', 'y']]])('leaves %j alone, also later and at its end', async (others) => {
    await using cluster = new VirtualCluster()
    const stranger = await atAddressOfB(cluster, others)
    const a = await restart(cluster, 0, 'a')
    await cluster.elapse(5_000)
    await cluster.finish(a.search())
    expect([names(a), names(stranger)]).toEqual([['a'], others])
  })

  it.each([
    ['renamed', ['x']],
    ['a', ['c', 'x']],
  ])('as %s leaves %j alone if a join address leads to its cluster', async (name, others) => {
    await using cluster = new VirtualCluster()
    const stranger = await atAddressOfB(cluster, others)
    const seed = await cluster.start('seed')
    const list = await restart(cluster, 0, name, { join: [addressOf(seed)] })
    await cluster.elapse(5_000)
    expect([names(list), names(stranger)]).toEqual([[name, 'seed'], others])
  })

  it('joins whoever is at a saved address that is a join address too', async () => {
    await using cluster = new VirtualCluster()
    const list = await atAddressOfB(cluster, ['x'])
    expect(names(await restart(cluster, 0, 'a', { join: [addressOf(list)] }))).toEqual(['a', 'x'])
  })
})

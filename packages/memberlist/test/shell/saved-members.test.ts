import { describe, expect, it } from 'vitest'
import { addressOf, VirtualCluster } from './virtual-cluster.ts'

const names = (list) => list.members.map(({ name }) => name)
const place = (index) => ({ host: `10.0.7.${index}`, port: 7946 })
/** The cluster before the restart. */
const before = ['a', 'b', 'c'].map((name, index) => `${name}/10.0.7.${index}:7946`)

/** Starts the member that was number `index`, as an agent starts from its data directory. */
async function restart(cluster, index, name, { at = index, join = [], onCopy } = {}) {
  const list = await cluster.start(name, { at: place(at) })
  const saved = before.toSpliced(index, 1)
  list.internal.restore(saved, { name: before[index][0], onCopy })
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

describe("a cluster whose members all restart with their peers' saved addresses", () => {
  it.each([
    ['as it was', ['a', 'b', 'c'], [0, 1, 2]],
    ['at swapped addresses', ['a', 'b', 'c'], [1, 2, 0]],
    ['when only one member keeps its address', ['a', 'b', 'c'], [7, 8, 2]],
    ['under new names', ['x', 'y', 'z'], [0, 1, 2]],
    ['under new names when only one member keeps its address', ['x', 'y', 'z'], [7, 8, 2]],
    ['under swapped names', ['b', 'c', 'a'], [1, 2, 0]],
    ['when only one member keeps its name', ['a', 'y', 'z'], [0, 1, 2]],
  ])(
    'forms again %s, although its join address does not answer',
    { tags: 'slow' },
    async (_, after, places) => {
      await using cluster = new VirtualCluster()
      const lists = []
      for (const [index, name] of after.entries()) {
        lists.push(await restart(cluster, index, name, { at: places[index], join: ['10.0.7.99'] }))
      }
      await cluster.until(() => lists.every(({ members }) => members.length === 3), 10_000)
      expect(names(lists[0])).toEqual(after.toSorted())
    },
  )
})

describe("a member that restarts with its peers' saved addresses", () => {
  it('joins its cluster, which has grown meanwhile', async () => {
    await using cluster = new VirtualCluster()
    await atAddressOfB(cluster, ['b', 'x'])
    expect(names(await restart(cluster, 0, 'a'))).toEqual(['a', 'b', 'x'])
  })

  it.each([[['x']], [['x', 'y']]])(
    'does not join the unrelated members %j that now use a saved address, even when it searches for members',
    { tags: 'slow' },
    async (others) => {
      await using cluster = new VirtualCluster()
      const stranger = await atAddressOfB(cluster, others)
      const a = await restart(cluster, 0, 'a')
      await cluster.elapse(5_000)
      await cluster.finish(a.internal.search())
      expect([names(a), names(stranger)]).toEqual([['a'], others])
    },
  )

  it.each([
    ['renamed', ['x']],
    ['a', ['c', 'x']],
  ])(
    'ignores the saved addresses if its join address answers (own name: %s, members at a saved address: %j)',
    { tags: 'slow' },
    async (name, others) => {
      await using cluster = new VirtualCluster()
      const stranger = await atAddressOfB(cluster, others)
      const seed = await cluster.start('seed')
      const list = await restart(cluster, 0, name, { join: [addressOf(seed)] })
      await cluster.elapse(5_000)
      expect([names(list), names(stranger)]).toEqual([[name, 'seed'], others])
    },
  )

  it('joins any member at a saved address that is also a join address', async () => {
    await using cluster = new VirtualCluster()
    const list = await atAddressOfB(cluster, ['x'])
    expect(names(await restart(cluster, 0, 'a', { join: [addressOf(list)] }))).toEqual(['a', 'x'])
  })
})

describe('a member that starts with a copy of the peer addresses saved by member "a"', () => {
  async function running(cluster) {
    const b = await atAddressOfB(cluster, ['b'])
    const a = await cluster.start('a', { at: place(0) })
    await cluster.join(a, b)
    return { a, b }
  }

  it.each(['copy', 'a'])(
    'stays out of the cluster if it finds "a" still running at startup, and does not join when "a" later leaves (own name: %s)',
    async (name) => {
      await using cluster = new VirtualCluster()
      const { a, b } = await running(cluster)
      const originals = []
      const copy = await restart(cluster, 0, name, {
        at: 9,
        onCopy: (each) => originals.push(each),
      })
      await cluster.finish(a.leave())
      await cluster.elapse(5_000)
      await cluster.finish(copy.internal.search())
      expect([names(copy), names(b), originals]).toEqual([[name], ['b'], ['a at 10.0.7.0:7946']])
    },
  )

  it('still joins through a join address', async () => {
    await using cluster = new VirtualCluster()
    const { b } = await running(cluster)
    const copy = await restart(cluster, 0, 'copy', { at: 9, join: [addressOf(b)] })
    expect(names(copy)).toEqual(['a', 'b', 'copy'])
  })

  it('joins the cluster if it has the name of one of the other saved members', async () => {
    await using cluster = new VirtualCluster()
    await running(cluster)
    expect(names(await restart(cluster, 0, 'c', { at: 2 }))).toEqual(['a', 'b', 'c'])
  })

  it.each([
    ['renamed', 0],
    ['renamed', 9],
    ['a', 0],
    ['a', 9],
  ])(
    'joins the cluster if "a" has just been killed (own name: %s, address index: %i)',
    async (name, at) => {
      await using cluster = new VirtualCluster()
      await (await running(cluster)).a.shutdown()
      expect(names(await restart(cluster, 0, name, { at }))).toContain('b')
    },
  )
})

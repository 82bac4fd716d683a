// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { variants } from '../../../../test/support/variants.ts'
import { lan } from '../../src/index.ts'
import { addressOf, VirtualCluster } from './virtual-cluster.ts'

const always = () => true

/** Whether `a` finds a process that starts at the address of its former peer, and joins nobody. */
async function isFoundAgain(end, forget, join = (cluster, a, b) => cluster.join(a, b)) {
  await using cluster = new VirtualCluster()
  const [a, b] = [await cluster.start('a', lan()), await cluster.start('b', lan())]
  await join(cluster, a, b)
  const at = { host: b.local.host, port: b.local.port }
  await cluster.finish(end(b))
  await cluster.until(() => a.members.length === 1, 60_000)
  // Gossip goes on to a departed member for 30 s.
  await cluster.elapse(40_000)
  forget(a)
  const again = await cluster.start('b', { ...lan(), at })
  await cluster.elapse(120_000)
  return again.members.length > 1
}

describe.each(variants(['crashed', (list) => list.shutdown()], ['left', (list) => list.close()]))(
  'a member whose seed has %s',
  (_, end) => {
    it('stops looking for it after forget', async () => {
      expect(await isFoundAgain(end, (a) => a.internal.forget('b', always))).toBe(false)
    })

    it('keeps looking if the join address must stay', async () => {
      expect(await isFoundAgain(end, (a) => a.internal.forget('b', () => false))).toBe(true)
    })

    it('keeps looking if another name is forgotten', async () => {
      expect(await isFoundAgain(end, (a) => a.internal.forget('c', always))).toBe(true)
    })
  },
)

it.each([
  ['b', false],
  ['c', true],
])('after forgetting %s, reconnecting to a failed b that is no seed is %s', async (name, found) => {
  const forget = (a) => a.internal.forget(name, always)
  const join = (cluster, a, b) => cluster.join(b, a)
  expect(await isFoundAgain((b) => b.shutdown(), forget, join)).toBe(found)
})

it('forget keeps the address of a running member', async () => {
  await using cluster = new VirtualCluster()
  const [a, b] = [await cluster.start('a', lan()), await cluster.start('b', lan())]
  const saved = [`b/${addressOf(b)}`]
  a.internal.restore(saved, {})
  await cluster.finish(a.join(saved))
  expect(a.internal.forget('b', always)).toEqual([])
})

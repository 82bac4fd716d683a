import { describe, expect, it } from 'vitest'
import { goRules } from '../../src/core/rules.ts'
import { alive, dead, suspect } from './messages.ts'
import { solo } from './solo.ts'
import { World } from './world.ts'
import type { NodeOptions } from './world-node.ts'

/** With one peer, each round of gossip sends a message once, and four rounds finish it. */
function withOnePeer(options: NodeOptions = {}) {
  const { me, world } = solo(options)
  me.hear([alive('a')])
  me.core.membership.clear()
  const finishedAt = new Map<string, number>()
  const update = (meta: string) => {
    me.engine.updateMeta(world.now, Buffer.from(meta))
    return me.engine.awaitMeta(() => finishedAt.set(meta, world.now))
  }
  return { me, world, update, finishedAt }
}

/** As in a large cluster, nothing is sent directly. */
const GOSSIP_ONLY = { rules: goRules }

describe('the wait for a change of metadata', () => {
  it('ends when the change has been gossiped the full number of times', () => {
    const { world, update, finishedAt } = withOnePeer()
    update('draining')
    world.run(2_000)
    expect(finishedAt.get('draining')).toBe(799)
  })

  it('ends with the direct round if a newer change replaces the message at once', () => {
    const { world, update, finishedAt } = withOnePeer()
    update('draining')
    update('draining, load 3')
    expect(finishedAt.size).toBe(0)
    world.run(1)
    expect([...finishedAt.keys()]).toEqual(['draining'])
  })

  it('ends at once if a newer change replaces a message that was sent directly', () => {
    const { world, update, finishedAt } = withOnePeer()
    update('1')
    world.run(10)
    update('2')
    update('3')
    expect([...finishedAt]).toEqual([['1', 10]])
  })

  it('is not ended by the direct round of an earlier change', () => {
    const { world, update, finishedAt } = withOnePeer()
    update('1')
    world.run(2_000)
    update('2')
    update('3')
    expect([...finishedAt.keys()]).toEqual(['1'])
  })

  it('lasts until gossip has sent the refutation that replaced the message', () => {
    const { me, world, update, finishedAt } = withOnePeer(GOSSIP_ONLY)
    update('draining')
    me.hear([suspect('me', 101, 'a')])
    world.run(2_000)
    expect(finishedAt.get('draining')).toBe(799)
  })

  it('ends after the next round of gossip for each change of a series that never ends', () => {
    const { world, update, finishedAt } = withOnePeer(GOSSIP_ONLY)
    for (let at = 0; at < 10_000; at += 100) {
      update(String(at))
      world.run(100)
    }
    const waitsMs = [...finishedAt].map(([meta, at]) => at - Number(meta))
    expect(waitsMs).toHaveLength(98)
    expect(new Set(waitsMs)).toEqual(new Set([100, 200]))
  })

  it('ends when the member stops before it has sent the change', () => {
    const { me, update, finishedAt } = withOnePeer()
    update('draining')
    me.engine.stop()
    expect(finishedAt.get('draining')).toBe(0)
  })

  it('ends when the member leaves', () => {
    const { me, update, finishedAt } = withOnePeer()
    update('draining')
    me.engine.leave(0, () => undefined)
    expect(finishedAt.get('draining')).toBe(0)
  })

  it('ends when the last peer leaves, and no sooner', () => {
    const { me, update, finishedAt } = withOnePeer()
    me.hear([alive('b')])
    update('1')
    update('2')
    me.hear([dead('a', 1, 'a')])
    expect(finishedAt.size).toBe(0)
    me.hear([dead('b', 1, 'b')])
    expect([...finishedAt.keys()]).toEqual(['1', '2'])
  })

  it('ends at once while another process holds the name', () => {
    const world = new World(1)
    const [seed] = world.cluster(['a', 'b'])
    const twin = world.node('b')
    twin.join(seed.address)
    world.run(100)
    let isFinished = false
    twin.engine.updateMeta(world.now, Buffer.from('new'))
    twin.engine.awaitMeta(() => (isFinished = true))
    expect(isFinished).toBe(true)
  })

  it('is forgotten once its caller has given up', () => {
    const { world, update, finishedAt } = withOnePeer()
    const [endFirst, endSecond] = [update('1'), update('2')]
    endFirst()
    endSecond()
    world.run(2_000)
    expect(finishedAt.size).toBe(0)
  })

  it('goes on when the caller of an earlier change gives up', () => {
    const { world, update, finishedAt } = withOnePeer()
    const endFirst = update('1')
    update('2')
    endFirst()
    world.run(2_000)
    expect([...finishedAt.keys()]).toEqual(['2'])
  })
})

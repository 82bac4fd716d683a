import { describe, expect, it } from 'vitest'
import { alive, dead, suspect } from './messages.ts'
import { solo } from './solo.ts'
import { World } from './world.ts'

/** With one peer, each round of gossip sends a message once, and four rounds finish it. */
function withOnePeer() {
  const { me, world } = solo()
  me.hear([alive('a')])
  me.core.membership.clear()
  const finishedAt = new Map<string, number>()
  const update = (meta: string) => {
    me.engine.updateMeta(world.now, Buffer.from(meta))
    return me.engine.awaitMeta(() => finishedAt.set(meta, world.now))
  }
  return { me, world, update, finishedAt }
}

describe('the wait for a change of metadata', () => {
  it('ends when the change has been gossiped the full number of times', () => {
    const { world, update, finishedAt } = withOnePeer()
    update('draining')
    world.run(2_000)
    expect(finishedAt.get('draining')).toBe(799)
  })

  it('lasts as long if a newer change replaces the message at once', () => {
    const { world, update, finishedAt } = withOnePeer()
    update('draining')
    update('draining, load 3')
    world.run(2_000)
    expect(finishedAt.get('draining')).toBe(799)
  })

  it('lasts as long if a refutation replaces the message', () => {
    const { me, world, update, finishedAt } = withOnePeer()
    update('draining')
    me.hear([suspect('me', 101, 'a')])
    world.run(2_000)
    expect(finishedAt.get('draining')).toBe(799)
  })

  it('ends after four rounds of gossip for each change of a series that never ends', () => {
    const { world, update, finishedAt } = withOnePeer()
    for (let at = 0; at < 10_000; at += 100) {
      update(String(at))
      world.run(100)
    }
    const waitsMs = [...finishedAt].map(([meta, at]) => at - Number(meta))
    expect(waitsMs.length).toBeGreaterThan(90)
    expect(new Set(waitsMs)).toEqual(new Set([700, 800]))
  })

  it('ends when the member leaves', () => {
    const { me, update, finishedAt } = withOnePeer()
    update('draining')
    me.engine.leave(0, () => undefined)
    expect(finishedAt.get('draining')).toBe(0)
  })

  it('ends at the next change if the last peer has left', () => {
    const { me, update, finishedAt } = withOnePeer()
    update('1')
    me.hear([dead('a', 1, 'a')])
    update('2')
    expect(finishedAt.get('1')).toBe(0)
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
    update('draining')()
    world.run(2_000)
    expect(finishedAt.size).toBe(0)
  })
})

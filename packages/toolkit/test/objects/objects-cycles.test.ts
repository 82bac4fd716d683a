// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { keyOf } from '../../src/common/ids.ts'
import { WAITS } from '../../src/objects/waits.ts'
import { deploy } from '../leases/support.ts'

const errorOf = (promise) => promise.then(() => 'resolved').catch((error) => error)

async function setUp(count, { isTracked = false } = {}) {
  const { world, all } = await deploy(count)
  const [rooms] = all.map(({ cluster }) => {
    if (isTracked) cluster.objects('other', { open: () => ({}), concurrent: true })
    const each = cluster.objects('room', {
      open: () => ({
        visit: (id, method = 'sleep', ms = 0) =>
          world.advance(50).then(() => each.get(id)[method](ms)),
        visitAtOnce: (id, ms = 0, thenMs = 0) =>
          each
            .get(id)
            .sleep(ms)
            .then(() => world.advance(thenMs)),
        relay: (id, next) => each.get(id).visitAtOnce(next),
        sleep: (ms) => world.advance(ms),
      }),
    })
    return each
  })
  await world.settle()
  for (const id of 'abc') await rooms.get(id).sleep(0)
  return { world, all, rooms }
}

describe.each([1, 3])('in a cluster of %i, the timeout error of a call to an object', (count) => {
  it.each([
    ['before the first await', false],
    ['later, if calls are tracked', true],
  ])('describes a cycle of calls that were made %s', async (_, isTracked) => {
    const { world, all, rooms } = await setUp(count, { isTracked })
    const [a, b] = [rooms.get('a'), rooms.get('b')]
    const calls = isTracked ? [a.visit('b'), b.visit('a')] : [a.relay('b', 'a')]
    const [first, second] = isTracked ? ['visit', 'visit'] : ['relay', 'visitAtOnce']
    const [error] = await Promise.all(calls.map(errorOf))
    expect(error).toMatchObject({ code: 'ERR_TIMEOUT', mayHaveRun: true })
    const cycle =
      `"${first}" of room "a" had an unanswered call to room "b". ` +
      `"${second}" of room "b" had an unanswered call to room "a". If these calls are awaited, they are a cycle`
    expect(error.message).toContain(cycle)
    await world.advance(1_000)
    // A method that calls at once fails with that call, before it counts as stuck.
    if (isTracked) expect(all.flatMap(({ warnings }) => warnings).join()).toContain(cycle)
    const left = all.map(({ node, name }) => node.state.get(name, WAITS + keyOf('room', 'a')))
    expect(left).toEqual(Array(count).fill(undefined))
  })

  it('names the slow object that the method was waiting for, without reporting a cycle', async () => {
    const { rooms } = await setUp(count)
    const { message } = await errorOf(rooms.get('a').visitAtOnce('b', 40_000))
    expect(message).toMatch(
      /It may have run. "visitAtOnce" of room "a" had an unanswered call to room "b".$/,
    )
  })

  it('blames no other object when two objects are slow but do not call each other', async () => {
    const { world, all, rooms } = await setUp(count)
    const calls = []
    for (const id of 'abab') {
      calls.push(errorOf(rooms.get(id).sleep(40_000)))
      await world.advance(200)
    }
    for (const { message } of await Promise.all(calls)) expect(message).toMatch(/It may have run.$/)
    const warned = all.flatMap(({ warnings }) => warnings)
    expect(warned).toEqual(Array(2).fill(expect.stringContaining('30000 ms. Add a timeout')))
  })

  it('does not mention a nested call that has since been answered', async () => {
    const { rooms } = await setUp(count)
    const { message } = await errorOf(rooms.get('a').visitAtOnce('b', 20_000, 20_000))
    expect(message).toMatch(/It may have run.$/)
  })

  it('does not blame the calls that are queued behind a slow method', async () => {
    const { world, rooms } = await setUp(count)
    const slow = errorOf(rooms.get('a').sleep(40_000))
    await world.advance(100)
    void errorOf(rooms.get('a').sleep(0))
    expect((await slow).message).toMatch(/It may have run.$/)
  })
})

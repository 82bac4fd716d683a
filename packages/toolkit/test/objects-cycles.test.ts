import { describe, expect, it } from 'vitest'
import { WAITS } from '../src/objects/waits.ts'
import { deploy } from './leases/support.ts'

const errorOf = (promise) => promise.then(() => 'resolved').catch((error) => error)

async function setUp(count, { isTracked = false } = {}) {
  const { world, all } = await deploy(count)
  const [rooms] = all.map(({ cluster }) => {
    if (isTracked) cluster.objects('other', { open: () => ({}), concurrent: true })
    const each = cluster.objects('room', {
      open: () => ({
        visit: (id, method = 'sleep', ms = 0) =>
          world.advance(50).then(() => each.get(id)[method](ms)),
        sleep: (ms) => world.advance(ms),
      }),
    })
    return each
  })
  await world.settle()
  for (const id of 'abc') await rooms.get(id).sleep(0)
  return { world, all, rooms }
}

describe.each([1, 3])('a call that times out, among %i processes', (count) => {
  it.each([
    [false, 'probably waiting'],
    [true, 'waiting'],
  ])('names a cycle, with tracking %s', async (isTracked, waiting) => {
    const { world, all, rooms } = await setUp(count, { isTracked })
    const calls = [rooms.get('a').visit('b'), rooms.get('b').visit('a')]
    const [error] = await Promise.all(calls.map(errorOf))
    expect(error).toMatchObject({ code: 'ERR_TIMEOUT', mayHaveRun: true })
    const cycle =
      `"visit" of room "a" was ${waiting} for room "b". ` +
      `"visit" of room "b" was ${waiting} for room "a". Calls in a cycle cannot end`
    expect(error.message).toContain(cycle)
    await world.advance(1_000)
    expect(all.flatMap(({ warnings }) => warnings).join()).toContain(cycle)
    const left = all.map(({ node, name }) => node.state.get(name, `${WAITS}4:room:a`))
    expect(left).toEqual(Array(count).fill(undefined))
  })

  it('names a slow object that was awaited, and no cycle', async () => {
    const { rooms } = await setUp(count)
    const { message } = await errorOf(rooms.get('a').visit('b', 'sleep', 40_000))
    expect(message).toMatch(
      /It may have run. "visit" of room "a" was probably waiting for room "b".$/,
    )
  })

  it('does not blame the calls that are queued behind a slow method', async () => {
    const { world, rooms } = await setUp(count)
    const slow = errorOf(rooms.get('a').sleep(40_000))
    await world.advance(100)
    void errorOf(rooms.get('a').sleep(0))
    expect((await slow).message).toMatch(/It may have run.$/)
  })
})

import { describe, expect, it, onTestFinished } from 'vitest'
import { Deployment } from '../src/testing/deployment.ts'

const MiB = 2 ** 20
const upTo = (count) => Array.from({ length: count }, (_, index) => index)
const codeOf = (promise) => promise.then(() => 'resolved').catch((error) => error.code)
const countOf = (codes, code) => codes.filter((each) => each === code).length

/** One process has the objects, and the other calls them. */
async function setUp(definition, machine = {}) {
  const world = new Deployment(1)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const [host, caller] = [await world.join({}, machine), await world.join({}, machine)]
  const open = () => ({
    ping: () => 'pong',
    hang: () => new Promise(() => undefined),
    wait: (ms) => world.advance(ms),
  })
  host.cluster.objects('room', { open, ...definition })
  await world.advance(2_000)
  const rooms = caller.cluster.objects('room', { timeoutMs: 2_000 })
  const bytes = () =>
    [host, caller].map(({ cluster }) => {
      const { calls, requests, objects } = cluster.stats().memory.shares
      return calls.bytes + requests.bytes + objects.bytes
    })
  return { world, host, caller, rooms, bytes }
}

describe('objects under load', () => {
  it.each([
    ['small calls', 11_000, '', {}],
    ['large calls in a small heap', 300, 'x'.repeat(100_000), { heapBytes: 128 * MiB }],
  ])('serve a quiet object while a hot one gets too many %s', async (_, count, data, machine) => {
    const { rooms } = await setUp({}, machine)
    await Promise.all([rooms.get('hot').ping(), rooms.get('quiet').ping()])
    const flood = Promise.all(upTo(count).map(() => codeOf(rooms.get('hot').hang(data))))
    expect([await rooms.get('quiet').ping(), await rooms.get('new').ping()]).toEqual([
      'pong',
      'pong',
    ])
    expect(countOf(await flood, 'ERR_OVERLOAD')).toBeGreaterThanOrEqual(count / 11)
  })

  it('count calls that hang after their callers have gone, until the object is given up', async () => {
    const definition = { concurrent: true, stuckMs: 60_000 }
    const { world, rooms, bytes } = await setUp(definition, { heapBytes: 16 * MiB })
    const flood = () => Promise.all(upTo(400).map(() => codeOf(rooms.get('hot').hang())))
    await flood()
    await flood()
    expect(new Set(await flood())).toEqual(new Set(['ERR_OVERLOAD']))
    await world.advance(60_000)
    expect(bytes()).toEqual([0, 0])
  })

  it('are refused beyond the memory budget, and leave nothing behind', async () => {
    const { world, rooms, bytes } = await setUp({ idleMs: 5_000 }, { heapBytes: 8 * MiB })
    const codes = []
    for (const id of upTo(150)) codes.push(await codeOf(rooms.get(`r${id}`).ping()))
    expect([codes[0], codes.at(-1)]).toEqual(['resolved', 'ERR_OVERLOAD'])
    await world.advance(6_000)
    expect([bytes(), await rooms.get('next').ping()]).toEqual([[0, 0], 'pong'])
  })

  it('complete nearly their best rate at ten times their capacity', async () => {
    const { world, rooms } = await setUp()
    const calls = []
    for (const _ of upTo(700)) {
      calls.push(codeOf(rooms.get('hot').wait(300)))
      await world.advance(30)
    }
    expect(countOf(await Promise.all(calls), 'resolved')).toBeGreaterThanOrEqual(70)
  })
})

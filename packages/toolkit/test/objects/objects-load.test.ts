// @module-tag simulation
import { describe, expect, it, onTestFinished } from 'vitest'
import { variants } from '../../../../test/support/variants.ts'
import { Shutdown } from '../../src/node/lifecycle/shutdown.ts'
import { Deployment } from '../../src/testing/deployment.ts'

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

describe('distributed objects under load', () => {
  it.each([
    ['small calls', 11_000, '', {}],
    ['large calls in a small heap', 300, 'x'.repeat(100_000), { heapBytes: 128 * MiB }],
  ])(
    'keep answering calls while one object is flooded with %s',
    async (_, count, data, machine) => {
      const { rooms } = await setUp({}, machine)
      await Promise.all([rooms.get('hot').ping(), rooms.get('quiet').ping()])
      const flood = Promise.all(upTo(count).map(() => codeOf(rooms.get('hot').hang(data))))
      expect([await rooms.get('quiet').ping(), await rooms.get('new').ping()]).toEqual([
        'pong',
        'pong',
      ])
      expect(countOf(await flood, 'ERR_OVERLOAD')).toBeGreaterThanOrEqual(count / 11)
    },
  )

  it('keep timed-out calls in the memory budget while those calls hang, until the object is abandoned', async () => {
    const definition = { concurrent: true, stuckMs: 60_000 }
    const { world, rooms, bytes } = await setUp(definition, { heapBytes: 16 * MiB })
    const flood = () => Promise.all(upTo(400).map(() => codeOf(rooms.get('hot').hang())))
    await flood()
    await flood()
    expect(new Set(await flood())).toEqual(new Set(['ERR_OVERLOAD']))
    await world.advance(60_000)
    expect(bytes()).toEqual([0, 0])
  })

  it('are refused when the memory budget is full, and free all their memory when they close', async () => {
    const { world, rooms, bytes } = await setUp({ idleMs: 5_000 }, { heapBytes: 8 * MiB })
    const codes = []
    for (const id of upTo(150)) codes.push(await codeOf(rooms.get(`r${id}`).ping()))
    expect([codes[0], codes.at(-1)]).toEqual(['resolved', 'ERR_OVERLOAD'])
    await world.advance(6_000)
    expect([bytes(), await rooms.get('next').ping()]).toEqual([[0, 0], 'pong'])
  })

  it('keep nearly their peak throughput when the load is ten times their capacity', async () => {
    const { world, rooms } = await setUp()
    const calls = []
    for (const _ of upTo(700)) {
      calls.push(codeOf(rooms.get('hot').wait(300)))
      await world.advance(30)
    }
    expect(countOf(await Promise.all(calls), 'resolved')).toBeGreaterThanOrEqual(70)
  })
})

describe('the objects of a leaving process', () => {
  const COUNT = 600

  /** `save` gets the number of its object. `pooled` waits up to 2 s for one of ten connections. */
  async function setUpCarts(save, { sender = undefined, count = COUNT, delayMs = 0 } = {}) {
    const { world, host, caller } = await setUp()
    const { clock } = host.node
    const sleep = (ms) => new Promise((resolve) => clock.after(ms, resolve))
    const saved = []
    const freeAt = Array(10).fill(0)
    const pooled = async (ms) => {
      const waitMs = Math.max(0, freeAt[0] - clock.now())
      if (waitMs > 2_000) throw new Error('no connection in time')
      freeAt.shift()
      freeAt.push(clock.now() + waitMs + ms)
      await sleep(waitMs + ms)
    }
    const open = (id) => ({ id: Number(id), ping: () => 'pong' })
    const close = async ({ id }) => {
      await save(id, { sleep, pooled, carts })
      saved.push({ id, afterMs: clock.now() - leftAt })
    }
    const carts = host.cluster.objects('cart', { open, close })
    await Promise.all(upTo(count).map((id) => carts.get(`${id}`).ping()))
    const remote = caller.cluster.objects('cart', { open })
    await world.advance(500)
    const leftAt = clock.now()
    if (sender) host.node.use(Shutdown).signalled(false, false, sender)
    if (delayMs > 0) await world.advance(delayMs)
    return { world, host, saved, remote, stopped: host.stop() }
  }

  it.each([
    ['share a pool', 6_500, (_, { pooled }) => pooled(100)],
    ['are quick and independent', 1_000, (_, { sleep }) => sleep(200)],
    ...variants(
      ['call the last object', 1_500, (id, { carts }) => id < 599 && carts.get('599').ping()],
      ['share a pool, or have nothing to save', 6_500, (id, { pooled }) => id % 2 && pooled(200)],
      [
        'are independent, and take up to 1.2 s',
        4_500,
        (id, { sleep }) => sleep((id * 7_919) % 1_200),
      ],
      ['are slow', 23_500, (_, { sleep }) => sleep(22_000)],
      ['take up to 20 s', 21_500, (id, { sleep }) => sleep((id * 7_919) % 20_000)],
      [
        'call a later object',
        4_000,
        (id, { carts }) => id < 500 && carts.get(`${id + 100}`).ping(),
      ],
    ),
  ])('are all saved if their close functions %s', async (_, withinMs, save) => {
    const { saved, stopped } = await setUpCarts(save)
    await stopped
    expect(saved).toHaveLength(COUNT)
    expect(saved.at(-1).afterMs).toBeLessThan(withinMs)
  })

  it.each(variants([1_600, 1_200], [4_000, 1_900]))(
    'are saved before PM2 kills the process after %i ms',
    async (killTimeoutMs, longestMs) => {
      const save = (id, { sleep }) => sleep((id * 7_919) % longestMs)
      const { saved, stopped } = await setUpCarts(save, { sender: { killTimeoutMs } })
      await stopped
      expect(saved.filter(({ afterMs }) => afterMs < killTimeoutMs).length).toBe(COUNT)
    },
  )

  it.each(
    variants(
      { count: 1_700, fromMs: 0, toMs: 2_500, delayMs: 5_000 },
      { count: 1_700, fromMs: 0, toMs: 2_500, delayMs: 0 },
      { count: 3_000, fromMs: 1_000, toMs: 1_050, delayMs: 7_000 },
    ),
  )(
    'are saved before Docker kills the process, when $count independent close functions each take $fromMs to $toMs ms and start $delayMs ms after the signal',
    async ({ count, fromMs, toMs, delayMs }) => {
      const save = (id, { sleep }) => sleep(fromMs + ((id * 7_919) % (toMs - fromMs)))
      const { saved, stopped } = await setUpCarts(save, { sender: {}, count, delayMs })
      await stopped
      expect(saved.filter(({ afterMs }) => afterMs < 10_000).length).toBe(count)
    },
  )

  it.each(
    variants(
      ["more than Docker's 10 s", (_, { pooled }) => pooled(80)],
      ['8.5 s', (_, { pooled }) => pooled(50)],
      ['13 s for the half that has changed', (id, { pooled }) => id % 2 && pooled(150)],
    ),
  )(
    'are all saved when 1,700 close functions share one connection pool (time needed: %s)',
    async (_, save) => {
      const { saved, stopped } = await setUpCarts(save, { sender: {}, count: 1_700 })
      await stopped
      expect(saved.length).toBe(1_700)
    },
  )

  it('are all saved even if their connection pool builds up a queue just before Docker would kill the process', async () => {
    const options = { sender: {}, delayMs: 8_000 }
    const { saved, stopped } = await setUpCarts((_, { pooled }) => pooled(100), options)
    await stopped
    expect(saved.length).toBe(COUNT)
  })

  it('are saved through a connection pool even if the close functions of earlier objects hang', async () => {
    const { saved, stopped } = await setUpCarts((id, { sleep, pooled }) =>
      id < 150 ? sleep(60_000) : pooled(50),
    )
    await stopped
    expect(saved).toHaveLength(COUNT - 150)
  })

  it('are all saved even if a blocked event loop makes their close functions appear faster than they are', async () => {
    const { world, host, saved, stopped } = await setUpCarts((_, { pooled }) => pooled(100))
    for (const _ of upTo(4)) {
      await world.advance(100)
      await host.work(1_000)
    }
    await stopped
    expect(saved).toHaveLength(COUNT)
  })

  it('have all begun to close once half of the drain time has passed', async () => {
    let begun = 0
    const { world, stopped } = await setUpCarts((id, { sleep }) => {
      begun++
      return sleep(id < 64 ? 30 * id : 30 * 64)
    })
    await world.advance(12_000)
    const before = begun
    await world.advance(600)
    expect([before < 500, begun]).toEqual([true, COUNT])
    await stopped
  })

  it('close first if a call is waiting for them', async () => {
    const { world, saved, remote, stopped } = await setUpCarts((_, { pooled }) => pooled(100))
    await world.advance(100)
    expect(await remote.get('599').ping()).toBe('pong')
    expect(saved.length).toBeLessThan(150)
    await stopped
  })
})

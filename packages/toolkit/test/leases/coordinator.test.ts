import { expect, it, onTestFinished, vi } from 'vitest'
import type { Coordinator, LeaseRequest } from '../../src/index.ts'
import type { Deployment } from '../../src/testing/deployment.ts'
import { codesOf, deploy, forever, Runs, untilAborted, winners } from './support.ts'

/** An engine in memory, which counts its queries. */
function engineIn(world: Deployment) {
  const rows = new Map<string, { holder: string; until: number }>()
  const state = { isAway: false, queries: 0 }
  const query = async <Result>(run: () => Result) => {
    state.queries++
    if (state.isAway) throw new Error('The engine is away.')
    return run()
  }
  const take = ({ name, holder }: LeaseRequest, ttlMs = 8_000) => {
    const row = rows.get(name)
    const isFree = row === undefined || row.holder === holder || row.until <= world.now
    if (isFree) rows.set(name, { holder, until: world.now + ttlMs })
    return isFree
  }
  const coordinator: Coordinator = {
    name: 'the engine',
    connect: async () => ({
      leases: {
        leaseMs: 8_000,
        claim: (request) => query(() => take(request, request.ttlMs)),
        acquire: (all) =>
          query(() =>
            all.map((each) => (take(each) ? { token: BigInt(state.queries) } : undefined)),
          ),
        renew: (all) => query(() => all.map((each) => take(each))),
        release: (lease) => query(() => void take(lease, 0)),
      },
      discovery: { description: 'the engine', lookup: () => query(() => []) },
      close: async () => undefined,
    }),
  }
  return { coordinator, state }
}

it('nothing runs twice at once when a rolling deploy adds a coordinator, which takes over after the last old process', {
  tags: 'slow',
}, async () => {
  const { world, all } = await deploy(3)
  const coordinator = world.coordinator()
  const runs = new Runs()
  for (const each of all) runs.add(each)
  expect(await winners(all, 'before')).toBe(1)
  for (const step of ['a', 'b', 'c']) {
    all.push(await world.join({ coordinator }))
    runs.add(all[3])
    expect([await winners(all, step), await winners(all, 'before')]).toEqual([1, 0])
    expect(codesOf(all[3])).toContain('coordinator-differs')
    await all.shift()?.stop()
  }
  await world.advance(12_000)
  expect([runs.running.length, runs.overlaps]).toEqual([1, 0])
  expect(all.flatMap(codesOf)).toEqual([])
  expect(await winners(all, 'after')).toBe(1)
  for (const each of all) each.crash()
  expect(await winners([await world.join({ coordinator })], 'after')).toBe(0)
})

it('no process wins a claim while the coordinator is down, and no job runs twice during a network split', {
  tags: 'slow',
}, async () => {
  const { world } = await deploy(0)
  const { coordinator, state } = engineIn(world)
  const all = [await world.join({ coordinator }), await world.join({ coordinator })]
  const runs = new Runs()
  for (const each of all) runs.add(each)
  await world.advance(1_000)
  state.isAway = true
  expect([await winners(all, 'job', { ttlMs: 7_500 }), runs.running]).toEqual([0, []])
  expect(codesOf(all[0])).toContain('coordinator-unavailable')
  state.isAway = false
  world.partition([all[0]])
  await world.advance(30_000)
  expect([await winners(all, 'job'), runs.running.length, runs.overlaps]).toEqual([1, 1, 0])
  expect(codesOf(all[0])).not.toContain('coordinator-unavailable')
})

it('two idle processes with 100 singletons send the coordinator less than one query a second', {
  tags: 'slow',
}, async () => {
  const { world } = await deploy(0)
  const { coordinator, state } = engineIn(world)
  for (const _ of [1, 2]) {
    const { cluster } = await world.join({ coordinator })
    for (let index = 0; index < 100; index++) cluster.singleton(`job ${index}`, untilAborted)
  }
  await world.advance(5_000)
  state.queries = 0
  await world.advance(30_000)
  expect(state.queries).toBeLessThan(30)
})

it('a process retries a lock release after a short coordinator outage, and reports a long outage even if the process is idle', async () => {
  const { world } = await deploy(0)
  const { coordinator, state } = engineIn(world)
  const one = await world.join({ coordinator })
  await one.cluster.lock('job', () => (state.isAway = true))
  state.isAway = false
  expect(await one.cluster.lock('job', () => 'ran', { timeoutMs: 2_000 })).toBe('ran')
  state.isAway = true
  await world.advance(6_000)
  expect(codesOf(one)).toContain('coordinator-unavailable')
})

it.each([
  { outage: 'continues', isAway: true, cause: 'The engine is away.' },
  { outage: 'has ended', isAway: false, cause: 'Another call holds it.' },
])(
  "a lock's timeout names the current cause if a coordinator outage during the wait $outage",
  async ({ isAway, cause }) => {
    const { world } = await deploy(0)
    const { coordinator, state } = engineIn(world)
    const [holder, waiter] = [await world.join({ coordinator }), await world.join({ coordinator })]
    await new Promise((got) => void holder.cluster.lock('job', () => [got(0), forever()][1]))
    state.isAway = true
    world.after(500, () => (state.isAway = isAway))
    const waiting = waiter.cluster.lock('job', () => 'ran', { timeoutMs: 4_000 })
    await expect(world.during(waiting)).rejects.toThrow(cause)
  },
)

it("health() includes a warning that comes from the coordinator's peer discovery", async () => {
  const { world } = await deploy(1)
  const { coordinator } = engineIn(world)
  const connect: Coordinator['connect'] = async (context) => {
    const connection = await coordinator.connect(context)
    return { ...connection, discovery: { ...connection.discovery, warning: 'It lists one zone.' } }
  }
  const { cluster } = await world.join({ coordinator: { ...coordinator, connect } })
  await world.advance(6_000)
  expect(cluster.health().reasons).toContainEqual({
    code: 'discovery-incomplete',
    message: 'It lists one zone.',
  })
})

it.each(['their work ends', 'the process exits'])(
  '20 locks cause no listener warning at a coordinator without releaseAll when %s',
  async (ending) => {
    const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
    onTestFinished(() => emitWarning.mockRestore())
    const { world } = await deploy(0)
    const { coordinator: engine } = engineIn(world)
    let released = 0
    const release = async (_, signal: AbortSignal) => {
      signal.addEventListener('abort', () => undefined)
      released++
    }
    const connect = async (context) => {
      const connection = await engine.connect(context)
      return { ...connection, leases: { ...connection.leases, release } }
    }
    const holder = await world.join({ coordinator: { ...engine, connect } })
    const { promise: done, resolve: finish } = Promise.withResolvers<void>()
    for (let index = 0; index < 20; index++) void holder.cluster.lock(`lock ${index}`, () => done)
    await world.advance(3_000)
    if (ending === 'the process exits') await holder.exit()
    else finish()
    await world.advance(1_000)
    expect(released).toBe(20)
    expect(emitWarning).not.toHaveBeenCalled()
  },
)

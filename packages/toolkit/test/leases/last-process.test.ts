import { describe, expect, it } from 'vitest'
import { anHour, deploy, winners } from './support.ts'

const HOSTS = ['10.0.9.1', '10.0.9.2', '10.0.9.3']
const listOf = (size: number) => HOSTS.slice(0, size).map((host) => `${host}:7946`)

async function start(world, size: number, options) {
  const all = HOSTS.slice(0, size).map((host) => world.start(options, { host }))
  await world.advance(10_000)
  return all
}

/** All traffic to and from the machine of this process is refused for a while. */
function refuse(world, { machine }, durationMs: number) {
  machine.rejects = 'all'
  world.after(durationMs, () => (machine.rejects = undefined))
}

async function timeToStop(world, all) {
  const startedAt = world.now
  await Promise.all(all.map((each) => each.stop()))
  return world.now - startedAt
}

describe.each(['addresses', 'DNS'])(
  'With discovery by %s, a new process whose connections are briefly refused',
  (discovery) => {
    const cases = [1, 2].flatMap((size) => [1_500, 4_950].map((outageMs) => ({ size, outageMs })))

    it.each(cases)(
      'does not win the claims of the old processes, even if they stop as soon as it is ready: %j',
      { tags: 'simulation' },
      async ({ size, outageMs }) => {
        const { world } = await deploy(0)
        const options = discovery === 'DNS' ? {} : { join: listOf(size + 1) }
        const old = await start(world, size, options)
        expect(await winners(old, 'job')).toBe(1)
        const newcomer = world.start(options, { host: HOSTS[size] })
        refuse(world, size === 1 ? old[0] : newcomer, outageMs)
        await world.during(newcomer.started)
        expect(newcomer.cluster.health().ready).toBe(true)
        const early = newcomer.cluster.claim('job', anHour)
        await timeToStop(world, old)
        await world.advance(10_000)
        expect([await early, await winners([newcomer], 'job')]).toEqual([false, 0])
        expect(await winners([newcomer], 'next')).toBe(1)
      },
    )
  },
)

it('A new process wins no existing claim even if its connections are briefly refused and it reuses the address of a process that just left', {
  tags: 'simulation',
}, async () => {
  const { world } = await deploy(0)
  const options = { join: listOf(3) }
  const former = await world.join(options, { host: HOSTS[2] })
  const old = await start(world, 2, options)
  expect(await winners(old, 'job')).toBe(1)
  await former.stop()
  const newcomer = world.start(options, { host: HOSTS[2] })
  refuse(world, newcomer, 4_950)
  await world.during(newcomer.started)
  await timeToStop(world, old)
  expect(await winners([newcomer], 'job')).toBe(0)
})

it('The last process logs no warning when it leaves long after SIGTERM and its peer discovery has already been closed', async () => {
  const { world } = await deploy(0)
  let isClosed = false
  const join = () => (isClosed ? Promise.reject(new Error('The pool has ended.')) : listOf(1))
  const [last] = await start(world, 1, { join })
  expect(await winners([last], 'job')).toBe(1)
  isClosed = true
  await world.during(last.node.drain(2_000))
  await world.advance(1_000)
  await last.stop()
  expect(last.warnings).toEqual([])
})

describe('The last process of a cluster leaves within 2 s, without a warning,', () => {
  it.each([
    ['`join` lists another address', { join: listOf(2) }],
    ['discovery lists no other process', {}],
  ])('if %s', async (_, options) => {
    const { world } = await deploy(0)
    const [first, last] = await start(world, 2, options)
    expect(await winners([last], 'job')).toBe(1)
    await first.stop()
    await world.advance(1_000)
    expect(await timeToStop(world, [last])).toBeLessThan(2_000)
    expect(last.warnings).toEqual([])
  })

  it('if all processes stop together', async () => {
    const { world } = await deploy(0)
    const all = await start(world, 3, { join: listOf(3) })
    expect(await winners(all, 'job')).toBe(1)
    expect(await timeToStop(world, all)).toBeLessThan(2_000)
    expect(all.flatMap(({ warnings }) => warnings)).toEqual([])
  })
})

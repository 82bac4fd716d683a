// @module-tag slow
import { FORGET, REPORT } from '@hearsay/kv/internal'
import { describe, expect, it } from 'vitest'
import { Deployment } from '../../src/testing/deployment.ts'

const bootstrapTimeoutMs = 15_000
let jobs = 0

/** An operator who talks to one process. */
function operatorAt(world: Deployment, { name, node, cluster }) {
  const ask = (request, data) => world.during(node.requests.request(name, request, data))
  return {
    report: () => ask(REPORT, null),
    forget: (each) => ask(FORGET, each),
    wins: () => world.during(cluster.claim(`job ${++jobs}`, { ttlMs: 60_000, timeoutMs: 20_000 })),
  }
}

describe('The survivor of three hosts', () => {
  async function survive(world: Deployment) {
    const all = [await world.join(), await world.join(), await world.join()]
    const operator = operatorAt(world, all[2])
    await operator.wins()
    await world.advance(3_000)
    for (const each of all.slice(0, 2)) each.powerOff()
    await world.advance(30_000)
    return operator
  }

  it('runs jobs without any command', async () => {
    await using world = new Deployment(1)
    const operator = await survive(world)
    expect(await operator.wins()).toBe(true)
  })

  it('stops reporting the failure of a forgotten member', async () => {
    await using world = new Deployment(1)
    const operator = await survive(world)
    await operator.forget('member-1')
    expect((await operator.report()).sees).toMatchObject([{ name: 'member-2' }])
  })
})

describe('A new process with a dead host in `join`', () => {
  async function start(world: Deployment, afterMs: number) {
    const dead = await world.join()
    const heal = world.partition([dead])
    world.dns.add('old.test', dead.machine.host)
    const fresh = world.start({ join: ['old.test', '10.0.0.2'], bootstrapTimeoutMs })
    await world.advance(afterMs)
    return { dead, heal, fresh, operator: operatorAt(world, fresh) }
  }

  it('runs jobs, and is healthy once that address is forgotten', async () => {
    await using world = new Deployment(1)
    const { fresh, operator } = await start(world, 40_000)
    expect(await operator.forget('10.0.0.1:7946')).toBe(true)
    await world.advance(30_000)
    expect(await operator.wins()).toBe(true)
    expect(fresh.cluster.health().reasons).toEqual([])
  })

  it.each([
    ['10.0.0.1:7946', true],
    ['10.0.0.1', true],
    ['old.test', true],
    ['10.0.0.1:7947', false],
    ['10.0.0.2:7946', false],
  ])('while it joins, forgets %s and becomes ready: %s', async (name, expected) => {
    await using world = new Deployment(1)
    const { fresh, operator } = await start(world, 12_000)
    expect(await operator.forget(name)).toBe(expected)
    await world.advance(1_000)
    expect(fresh.cluster.health().ready).toBe(expected)
  })

  it('still joins a process that turns up at the forgotten address', async () => {
    await using world = new Deployment(1)
    const { fresh, heal, operator } = await start(world, 40_000)
    expect(await operator.forget('10.0.0.1:7946')).toBe(true)
    heal()
    await world.advance(20_000)
    expect(fresh.cluster.members).toHaveLength(2)
  })

  it('counts a forgotten address again once it has answered', async () => {
    await using world = new Deployment(1)
    const { dead, heal, operator } = await start(world, 40_000)
    expect(await operator.forget('10.0.0.1:7946')).toBe(true)
    heal()
    await world.advance(20_000)
    world.partition([dead])
    await world.advance(60_000)
    expect(await operator.forget('10.0.0.1:7946')).toBe(true)
  })
})

it('a process does not forget a name in `join` that also leads to a running process', async () => {
  await using world = new Deployment(1)
  const hidden = await world.join({ join: [] })
  world.partition([hidden])
  for (const host of [hidden.machine.host, '10.0.0.2']) world.dns.add('shop.test', host)
  const fresh = world.start({ join: ['shop.test'] })
  await world.advance(15_000)
  const { forget } = operatorAt(world, fresh)
  expect([await forget('shop.test'), await forget(hidden.machine.host)]).toEqual([false, true])
})

it('a process does not forget an address that refuses its key', async () => {
  await using world = new Deployment(1)
  const [oldKey, newKey] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))
  await world.join({ key: oldKey })
  const fresh = world.start({ key: newKey })
  await world.advance(5_000)
  expect(await operatorAt(world, fresh).forget('10.0.0.1:7946')).toBe(false)
})

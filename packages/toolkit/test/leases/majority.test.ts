// @module-tag simulation

import { FORGET } from '@hearsay/kv/internal'
import { describe, expect, it, vi } from 'vitest'
import { Leasing } from '../../src/leases/leasing.ts'
import { nameOf } from '../../src/leases/peers/protocol.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'
import { anHour, codesOf, deploy, filterLinks, Runs, untilAborted, winners } from './support.ts'

let keys = 0

/** Which of the processes can win a new key. */
function granting(world: Deployment, all: readonly VirtualProcess[]) {
  const options = { ...anHour, timeoutMs: 3_000 }
  return world.during(Promise.all(all.map(({ cluster }) => cluster.claim(`${++keys}`, options))))
}

/** Every process claims the same new key four times a second. Resolves with the keys won twice. */
async function claimFor(world: Deployment, all: readonly VirtualProcess[], durationMs: number) {
  const wins: string[] = []
  for (const end = world.now + durationMs; world.now < end; await world.advance(250)) {
    const key = `${++keys}`
    for (const { cluster } of all)
      void cluster.claim(key, anHour).then((isWon) => isWon && wins.push(key))
  }
  return () => wins.filter((key, index) => wins.indexOf(key) !== index)
}

const acceptorsOf = ({ node }: VirtualProcess) =>
  node.use(Leasing).driver.machine.epochs.current.acceptors

const problemOf = ({ cluster }: VirtualProcess) =>
  cluster.health().reasons.find(({ code }) => code === 'no-quorum')?.message

describe('a network split, with default options', () => {
  // The oldest processes, and so the leader, are on the first side.
  it.each([
    [1, 1],
    [1, 2],
    [2, 2],
    [2, 3],
    [3, 4],
    [4, 5],
    [5, 6],
  ])('of %i and %i processes runs nothing twice', { timeout: 120_000 }, async (few, many) => {
    const { world, all } = await deploy(few + many)
    const runs = new Runs()
    runs.add(all[0])
    await world.advance(2_000)
    for (const each of all.slice(1)) runs.add(each)
    const heal = world.partition(all.slice(0, few))
    const doubled = await claimFor(world, [all[0], all[few]], 5_000)
    await world.advance(25_000)
    expect(await granting(world, [all[0], all[few]])).toEqual([false, many > 1])
    expect(runs.running).toHaveLength(many > 1 ? 1 : 0)
    heal()
    await world.advance(30_000)
    expect(doubled()).toEqual([])
    expect(runs.overlaps).toBe(0)
    expect(runs.running).toHaveLength(1)
    expect(all.flatMap(codesOf)).toEqual([])
  })

  it('wins no claim twice if it begins as two blocked processes of five wake', async () => {
    const { world, all } = await deploy(5)
    for (const each of all.slice(3)) each.block(15_000)
    await world.advance(15_000)
    world.partition(all.slice(0, 2))
    const doubled = await claimFor(world, [all[0], all[2]], 25_000)
    expect(doubled()).toEqual([])
    expect(await granting(world, [all[0], all[2]])).toEqual([true, false])
  })

  it('wins no claim twice if it cuts off the leader as its follower and the witness wake', async () => {
    const { world, all } = await deploy(3)
    all[2].block(15_000)
    await world.advance(12_000)
    all[1].block(3_500)
    await world.advance(3_000)
    world.partition([all[0]])
    const doubled = await claimFor(world, all.slice(0, 2), 5_000)
    await world.advance(25_000)
    expect(await granting(world, all.slice(0, 2))).toEqual([false, true])
    expect(doubled()).toEqual([])
  })

  it('costs a pair no lease if it lasts under 5 s', async () => {
    const { world, all } = await deploy(2)
    const runs = new Runs()
    for (const each of all) runs.add(each)
    await world.advance(2_000)
    const heal = world.partition([all[0]])
    await world.advance(4_500)
    heal()
    await world.advance(15_000)
    expect(runs.started).toHaveLength(1)
  })

  it('lets both sides go on with `minimum: 1`', async () => {
    const { world, all } = await deploy(2, { minimum: 1 })
    world.partition([all[0]])
    await world.advance(20_000)
    expect(await granting(world, all)).toEqual([true, true])
  })

  it.each([
    ['later', 20_000],
    ['in the same instant', 0],
  ])('lets no processes regroup that were cut off in turn, if they meet %s', async (_, gapMs) => {
    const { world, all } = await deploy(5)
    const [a, b, c, d, e] = all
    const first = world.partition([d, e])
    await world.advance(40_000)
    world.partition([a, b])
    await world.advance(gapMs)
    first()
    await world.during(d.node.membership.join([`${c.machine.host}:7946`]))
    await world.advance(40_000)
    expect(c.cluster.members).toHaveLength(3)
    expect(await granting(world, all)).toEqual([true, true, false, false, false])
  })

  it('lets two of three go on if one of them returns only after the third has died', async () => {
    const { world, all } = await deploy(3)
    const heal = world.partition([all[2]])
    await world.advance(30_000)
    all[0].powerOff()
    await world.advance(3_000)
    heal()
    await world.advance(30_000)
    expect(await granting(world, all.slice(1))).toEqual([true, true])
  })

  it('runs no singleton twice if the witness changes sides', async () => {
    const { world, all } = await deploy(3)
    const [a, b, witness] = all
    const runs = new Runs()
    runs.add(a)
    await world.advance(2_000)
    runs.add(b)
    const first = world.partition([witness])
    await world.advance(30_000)
    const second = world.partition([b])
    first()
    await world.during(witness.node.membership.join([`${a.machine.host}:7946`]))
    await world.advance(8_000)
    expect(runs.running).toEqual([a.name])
    world.partition([a])
    second()
    await world.during(witness.node.membership.join([`${b.machine.host}:7946`]))
    await world.advance(30_000)
    expect(runs.overlaps).toBe(0)
    expect(runs.running).toEqual([b.name])
  })

  it('wins no claim twice if the witness changes sides', async () => {
    const { world, all } = await deploy(3)
    const [a, b, witness] = all
    const first = world.partition([witness])
    await world.advance(30_000)
    first()
    const second = world.partition([b])
    const wins = ({ cluster }: VirtualProcess) =>
      world.during(cluster.claim('job', { ...anHour, timeoutMs: 2_000 }))
    await world.advance(6_000)
    const early = await wins(a)
    second()
    world.partition([a])
    await world.advance(45_000)
    expect([early, await wins(b)]).toEqual([false, true])
  })

  it('does not stop a process that missed two goodbyes during it', async () => {
    const { world, all } = await deploy(4)
    const heal = world.partition([all[1]])
    await world.advance(5_000)
    for (const each of all.slice(2)) await each.stop()
    await world.advance(40_000)
    heal()
    await world.advance(30_000)
    expect(await granting(world, all.slice(0, 2))).toEqual([true, true])
  })

  it('lets one side go on if a process returns for a moment and is then cut off with another', async () => {
    const { world, all } = await deploy(5)
    const heal = world.partition([all[4]])
    await world.advance(20_000)
    all[3].powerOff()
    await world.advance(25_000)
    heal()
    await world.during(all[4].node.membership.join([`${all[2].machine.host}:7946`]))
    await world.advance(500)
    world.partition([all[2], all[4]])
    await world.advance(30_000)
    expect((await granting(world, [all[0], all[4]])).sort()).toEqual([false, true])
  })

  it('counts a dropped process again after it has come back', async () => {
    const { world, all } = await deploy(3)
    const heal = world.partition([all[2]])
    await world.advance(40_000)
    heal()
    await world.advance(20_000)
    all[0].powerOff()
    await world.advance(20_000)
    expect(await granting(world, all.slice(1))).toEqual([true, true])
  })

  it('lets a process come back to a cluster that was replaced and scaled down meanwhile', async () => {
    const { world, all } = await deploy(3)
    const heal = world.partition([all[2]])
    await world.advance(40_000)
    const successor = await world.join()
    await world.advance(20_000)
    for (const each of all.slice(0, 2)) await each.stop()
    heal()
    await world.advance(30_000)
    expect(await granting(world, [all[2], successor])).toEqual([true, true])
  })

  it('stays a minority for a newcomer, after the process that it joined has left', async () => {
    const { world, all } = await deploy(3)
    world.drop((from, to) => all.slice(1).includes(from) !== all.slice(1).includes(to))
    await world.advance(20_000)
    const newcomer = await world.join({ join: [all[0].machine.host] })
    await all[0].stop()
    await world.advance(30_000)
    expect(await granting(world, [newcomer])).toEqual([false])
  })

  it.each([1, 2])(
    'lets %i new workers grant nothing if their predecessor ends before it has named its epoch',
    async (count) => {
      await using world = new Deployment(1)
      const machine = { host: '10.1.0.1', sharesHost: true }
      for (const _ of [1, 2]) await world.join()
      const old = await world.join({}, machine)
      await world.advance(8_000)
      world.drop(
        (...ends) => ends.filter((each) => each.machine.host === machine.host).length === 1,
      )
      const workers = [world.start({}, machine)]
      await world.advance(50)
      old.crash()
      await world.advance(9_000)
      if (count > 1) workers.push(world.start({}, machine))
      await world.advance(30_000)
      expect(await granting(world, workers)).not.toContain(true)
    },
  )

  it('lets a newcomer grant nothing if its join has timed out', async () => {
    const { world, all } = await deploy(2)
    world.partition(all)
    const newcomer = await world.join({ bootstrapTimeoutMs: 15_000 })
    await world.advance(30_000)
    expect(await granting(world, [newcomer])).toEqual([false])
    expect(problemOf(newcomer)).toMatch(/split: 10\.0\.0\.1\S*, 10\.0\.0\.2.*`hearsay forget 10/)
  })
})

it('the first process grants beside an agent on another host', async () => {
  await using world = new Deployment(1)
  // An agent has links and a member state, but no part in the vote.
  const agent = world.start({ minimum: 9 })
  agent.node.view.start = () => undefined
  await world.during(agent.started)
  const process = await world.join()
  expect(process.node.view.isAgent(agent.name)).toBe(true)
  expect(await granting(world, [process])).toEqual([true])
})

describe('the end of processes, with default options', () => {
  it.each([2, 3, 5, 9])('never stops the last of %i if it sees the crashes', async (size) => {
    const { world, all } = await deploy(size)
    for (const each of all.slice(0, -1)) each.crash()
    await world.advance(12_000)
    expect(await granting(world, all.slice(-1))).toEqual([true])
  })

  it('does not stop the others if hosts die one after another', async () => {
    const { world, all } = await deploy(5)
    for (const each of all.slice(0, 3)) {
      each.powerOff()
      await world.advance(20_000)
    }
    expect(await granting(world, all.slice(3))).toEqual([true, true])
  })

  it('does not stop two others if a third vanishes again and again, at new addresses', async () => {
    const { world, all } = await deploy(2)
    for (let starts = 0; starts < 5; starts++) {
      const looping = await world.join()
      await world.advance(2_000)
      looping.powerOff()
    }
    await world.advance(5_000)
    expect(await granting(world, all)).toEqual([true, true])
  })

  it('gives no seat of a healthy process to a restart whose predecessor still seems to run', async () => {
    const { world, all } = await deploy(3)
    const healthy = all.slice(0, 2)
    all[2].powerOff()
    const restart = await world.join()
    await world.advance(500)
    restart.powerOff()
    await world.advance(20_000)
    expect(await granting(world, healthy)).toEqual([true, true])
  })

  it.each([
    { workers: 1, upMs: 200 },
    { workers: 1, upMs: 600 },
    { workers: 2, upMs: 200 },
    { workers: 2, upMs: 600 },
    { workers: 2, upMs: 1_200 },
  ])(
    'does not stop two hosts if a third restarts faster than its ends are noticed: %o',
    async ({ workers, upMs }) => {
      const { world } = await deploy(0)
      const startHost = async (host: string) => {
        const started: VirtualProcess[] = []
        while (started.length < workers) {
          started.push(world.start({}, { host, sharesHost: true }))
          await world.advance(50)
        }
        return started
      }
      const healthy = [...(await startHost('10.1.0.1')), ...(await startHost('10.1.0.2'))]
      await world.advance(8_000)
      for (let starts = 0; starts < 8; starts++) {
        const looping = await startHost(`10.2.0.${starts + 1}`)
        await world.advance(upMs)
        for (const each of looping) each.powerOff()
      }
      await world.advance(25_000)
      expect(await granting(world, healthy)).not.toContain(false)
    },
  )

  it.each([2, 3, 5])(
    'does not stop the new half of a deploy if %i old hosts are destroyed',
    { timeout: 120_000 },
    async (half) => {
      const { world, all } = await deploy(2 * half)
      for (const each of all.slice(0, half)) each.powerOff()
      await world.advance(25_000)
      expect(await granting(world, [all[half]])).toEqual([true])
    },
  )

  it('lets the old hosts vanish soon after a new one has blocked its event loop', async () => {
    const { world, all: old } = await deploy(2)
    const [first, second] = [await world.join({}), await world.join({})]
    await world.advance(4_000)
    second.block(3_000)
    await claimFor(world, [first], 8_000)
    for (const each of old) each.powerOff()
    await world.advance(30_000)
    expect(await granting(world, [first, second])).toEqual([true, true])
  })

  it.each([2, 3])('lets %i old hosts vanish the moment the new half is ready', async (half) => {
    const { world, all } = await deploy(half)
    for (const _ of all) await world.during(world.start().started)
    for (const each of all) each.powerOff()
    await world.advance(25_000)
    expect(await granting(world, [world.processes[half]])).toEqual([true])
  })

  it('lets new hosts take over from most acceptors only two minutes after those fell silent', async () => {
    const { world, all } = await deploy(3)
    for (const each of all.slice(0, 2)) each.powerOff()
    await world.advance(90_000)
    await world.join()
    await world.join()
    await world.advance(15_000)
    expect(await granting(world, [all[2]])).toEqual([false])
    await world.advance(20_000)
    expect(await granting(world, [all[2]])).toEqual([true])
  })

  describe('if the host of one of two dies', () => {
    async function halve() {
      const { world, all } = await deploy(2)
      all[0].powerOff()
      await world.advance(60_000)
      return { world, dead: all[0], survivor: all[1] }
    }

    it('stops the other, which names the silent process and the ways out', async () => {
      const { world, survivor } = await halve()
      const problem = problemOf(survivor)
      expect(problem).toMatch(/start replacements.*`hearsay forget member-1`.*`minimum: 1`/)
      expect(survivor.warnings.filter((text) => text === problem)).toHaveLength(1)
      expect(await granting(world, [survivor])).toEqual([false])
    })

    it('goes on once a replacement has joined', async () => {
      const { world, survivor } = await halve()
      await world.join()
      await world.advance(15_000)
      expect(await granting(world, [survivor])).toEqual([true])
    })

    it('goes on once an operator has told it to forget that process', async () => {
      const { world, dead, survivor } = await halve()
      const forget = (name: string) =>
        world.during(survivor.node.requests.request(survivor.name, FORGET, name))
      expect(await forget('somebody else')).toBe(false)
      expect(await forget(dead.name)).toBe(true)
      await world.advance(1_000)
      expect(await granting(world, [survivor])).toEqual([true])
    })
  })
})

describe('a process that joins three idle ones', () => {
  async function startMs(world: Deployment, machine = {}) {
    const startedAt = world.now
    await world.during(world.start({}, machine).started)
    return world.now - startedAt
  }

  it('is ready at once', async () => {
    const { world } = await deploy(3)
    expect(await startMs(world)).toBeLessThan(100)
  })

  it.each([
    ['the leader', 0],
    ['a follower', 2],
  ])('is ready at once as a further worker beside %s', async (_, index) => {
    const { world, all } = await deploy(3)
    const machine = { host: all[index].machine.host, sharesHost: true }
    for (const _ of [1, 2]) expect(await startMs(world, machine)).toBeLessThan(100)
  })

  it('is ready at once if one of them has just crashed', async () => {
    const { world, all } = await deploy(3)
    all[2].crash()
    await world.advance(200)
    expect(await startMs(world)).toBeLessThan(100)
  })

  it('takes the seat of the one that has crashed', async () => {
    const { world, all } = await deploy(3)
    all[2].crash()
    await world.advance(200)
    const newcomer = await world.join()
    expect(acceptorsOf(all[0]).map(nameOf)).toEqual([all[0].name, all[1].name, newcomer.name])
  })

  it.each([
    [{}, 2],
    [{ minimum: 1 }, 0],
  ])('costs the leader with the options %o %i offers', async (options, count) => {
    const { world, all } = await deploy(3, options)
    const send = vi.spyOn(all[0].node.use(Leasing).driver, 'send')
    await world.join(options)
    await world.advance(5_000)
    expect(send.mock.calls.filter(([, { type }]) => type === 'offer')).toHaveLength(count)
  })
})

describe('the acceptors', () => {
  it.each([
    [{}, 7, 7],
    [{ minimum: 1 }, 7, 5],
  ])('with the options %o and %i processes are %i', async (options, size, count) => {
    const { all } = await deploy(size, options)
    expect(acceptorsOf(all[0])).toHaveLength(count)
  })
})

describe('a host that was cut off while the others were replaced', () => {
  it.each([
    [12_000, 4_000],
    [12_000, 4_500],
    [4_000, 4_500],
    [0, 4_500],
  ])(
    'does not win their claim again if the old ones exit at the heal (%i ms without links, then %i ms of split)',
    { tags: 'simulation' },
    async (linksMs, splitMs) => {
      const { world, all } = await deploy(3)
      const [cut, ...old] = all
      world.network.change({ delayMs: [1, 3] })
      cut.cluster.lock('batch', untilAborted).catch(() => undefined)
      await world.advance(500)
      const unfilter = filterLinks(cut)
      if (linksMs > 0) cut.machine.resetConnections()
      else unfilter()
      await world.advance(linksMs)
      const heal = world.partition([cut])
      const [successor] = old.map(() => world.start({ join: old.map((each) => each.machine.host) }))
      const won = successor.started.then(() => winners([successor], 'report'))
      await world.advance(splitMs - 1_000)
      const wonAgain = winners([cut], 'report')
      await world.advance(1_000)
      heal()
      unfilter()
      for (const each of old) void each.exit()
      await world.advance(12_000)
      expect((await won) + (await wonAgain)).toBe(1)
    },
  )
})

// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { variants } from '../../../../test/support/variants.ts'
import type { Deployment } from '../../src/testing/deployment.ts'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'
import { anHour, codesOf, deploy, filterLinks, Runs, untilAborted, winners } from './support.ts'

let keys = 0

/** Which of the processes can win a new key. */
function granting(world: Deployment, all: readonly VirtualProcess[]) {
  const options = { ...anHour, timeoutMs: 3_000 }
  return world.during(Promise.all(all.map(({ cluster }) => cluster.claim(`${++keys}`, options))))
}

/** All processes claim the same new key four times a second. Resolves with the numbers of winners. */
async function claimFor(world: Deployment, all: readonly VirtualProcess[], durationMs: number) {
  const counts: Promise<number>[] = []
  for (const end = world.now + durationMs; world.now < end; await world.advance(250))
    counts.push(winners(all, `${++keys}`))
  return new Set(await world.during(Promise.all(counts)))
}

function hold({ cluster }: VirtualProcess, name: string) {
  return new Promise<AbortSignal>((resolve) => {
    const work = (lease) => {
      resolve(lease.signal)
      return untilAborted(lease)
    }
    cluster.lock(name, work).catch(() => undefined)
  })
}

describe('a network split', () => {
  describe.each([[1, 1], ...variants([1, 2], [2, 3])])('of %i and %i processes', (few, many) => {
    it.each([true, false])(
      'runs nothing twice and stops no job (the first side keeps the store: %s)',
      async (keepsStore) => {
        const { world, all } = await deploy(few + many)
        const runs = new Runs()
        runs.add(all[0])
        await world.advance(2_000)
        for (const each of all.slice(1)) runs.add(each)
        const side = all.slice(0, few)
        world.partition(side)
        if (!keepsStore) world.defaultStore.cut(side.map(({ runtime }) => runtime))
        expect(await claimFor(world, [all[0], all[few]], 5_000)).toEqual(new Set([1]))
        await world.advance(20_000)
        expect(await granting(world, [all[0], all[few]])).toEqual([keepsStore, true])
        expect(runs.running).toEqual([all[keepsStore ? 0 : few].name])
        world.heal()
        await world.advance(30_000)
        expect([runs.overlaps, runs.running.length, all.flatMap(codesOf)]).toEqual([0, 1, []])
      },
    )
  })

  it('wins no claim twice if it begins as two blocked processes of five wake', async () => {
    const { world, all } = await deploy(5)
    for (const each of all.slice(3)) each.block(15_000)
    await world.advance(15_000)
    world.partition(all.slice(0, 2))
    expect(await claimFor(world, [all[0], all[2]], 25_000)).toEqual(new Set([1]))
  })

  it('costs a pair no lease if it lasts under 5 s, even if it includes the store', async () => {
    const { world, all } = await deploy(2)
    const runs = new Runs()
    for (const each of all) runs.add(each)
    await world.advance(2_000)
    world.partition([all[0]])
    world.defaultStore.cut()
    await world.advance(4_500)
    world.heal()
    await world.advance(15_000)
    expect([runs.started.length, runs.running.length]).toEqual([1, 1])
  })

  it('runs nothing twice if a process changes sides', async () => {
    const { world, all } = await deploy(3)
    const runs = new Runs()
    for (const each of all) runs.add(each)
    for (const index of [2, 1, 0]) {
      world.heal()
      world.partition([all[index]])
      expect(await claimFor(world, all, 15_000)).toEqual(new Set([1]))
    }
    expect([runs.overlaps, runs.started.length, runs.running.length]).toEqual([0, 1, 1])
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

  it('runs no job twice if two of three processes are cut off and replaced', async () => {
    const { world, all } = await deploy(3)
    const zone = all.slice(0, 2)
    world.partition(zone)
    const join = [all[2].machine.host]
    all.push(await world.join({ join }), await world.join({ join }))
    expect(await claimFor(world, all, 20_000)).toEqual(new Set([1]))
  })

  it('lets a newcomer whose join has timed out win only new claims', async () => {
    const { world, all } = await deploy(2)
    expect(await winners(all, 'old')).toBe(1)
    world.partition(all)
    const newcomer = await world.join({ bootstrapTimeoutMs: 15_000 })
    expect([await winners([newcomer], 'old'), await winners([newcomer], 'new')]).toEqual([0, 1])
  })

  it.each([0, 3_000])(
    'gives a lock no second holder if a process restarts on the other side after %i ms',
    async (delayMs) => {
      const { world, all } = await deploy(3, { minimum: 2 })
      world.partition(all.slice(0, 2))
      await world.advance(30_000)
      const signal = await hold(all[1], 'ledger')
      const second = all[2].cluster.lock('ledger', () => signal.aborted)
      all[0].crash()
      await world.advance(delayMs)
      world.start({ minimum: 2 })
      await world.advance(70_000)
      world.defaultStore.cut([all[1].runtime])
      expect(await second).toBe(true)
    },
  )

  it.each([12_000, 0])(
    'does not let a cut-off host win the claim of its replacements again (%i ms without links first)',
    async (linksMs) => {
      const { world, all } = await deploy(3)
      const [cut, ...old] = all
      await hold(cut, 'batch')
      const unfilter = filterLinks(cut)
      if (linksMs > 0) cut.machine.resetConnections()
      await world.advance(linksMs)
      const heal = world.partition([cut])
      const [successor] = old.map(() => world.start({ join: old.map((each) => each.machine.host) }))
      const won = successor.started.then(() => winners([successor], 'report'))
      await world.advance(3_500)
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

describe('a firewall that blocks links', () => {
  it('stops no claim, and lets none be won twice, however long it lasts', async () => {
    const { world, all } = await deploy(3)
    for (const each of all) filterLinks(each)
    for (const { machine } of all) machine.resetConnections()
    await world.advance(60_000)
    expect(await winners(all, 'report')).toBe(1)
  })

  it.each([0, 1])(
    'around a third process does not stop claims after process %i has been replaced',
    async (index) => {
      const { world, all } = await deploy(3)
      filterLinks(all[2])
      all[2].machine.forgetConnections()
      await world.advance(15_000)
      expect(await winners([all[1]], 'before')).toBe(1)
      all[index].crash()
      world.start()
      const survivor = [all[1 - index]]
      expect([await winners(survivor, 'after'), await winners(survivor, 'before')]).toEqual([1, 0])
    },
  )

  it('around the only old process does not let new processes win its claim', async () => {
    const { world, all } = await deploy(1)
    expect(await winners(all, 'report')).toBe(1)
    filterLinks(all[0])
    const newcomers = [world.start(), world.start()]
    await world.advance(80_000)
    expect([await winners(newcomers, 'report'), await winners(newcomers, 'next')]).toEqual([0, 1])
  })
})

it('a process that cannot reach the oldest one gets claims and locks', async () => {
  const { world, all } = await deploy(4)
  world.partition([all[0]], [all[3]])
  await world.advance(10_000)
  expect(await winners([all[3]], 'report')).toBe(1)
  expect(await all[3].cluster.lock('job', () => 'ran', { timeoutMs: 10_000 })).toBe('ran')
})

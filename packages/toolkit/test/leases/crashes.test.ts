// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { variants } from '../../../../test/support/variants.ts'
import { codesOf, deploy, Runs, untilAborted, winners } from './support.ts'

describe.each(['crash', 'powerOff'])('after the %s', (end) => {
  it.each([[1, 2], [2, 3], ...variants([4, 5], [5, 9])])(
    'of the oldest %i of %i processes, claims stay taken, and their lock and singleton move within 10 s',
    async (count, size) => {
      const { world, all } = await deploy(size)
      const rest = all.slice(count)
      const runs = new Runs()
      runs.add(all[0])
      all[0].cluster.lock('ledger', untilAborted).catch(() => undefined)
      expect(await winners([all[0]], 'report')).toBe(1)
      await world.advance(1_000)
      for (const each of rest) {
        runs.add(each)
        each.cluster.lock(each.name, untilAborted).catch(() => undefined)
      }
      await world.advance(1_000)
      for (const each of all.slice(0, count)) each[end]()
      const locked = rest[0].cluster.lock('ledger', () => 'ran', { timeoutMs: 10_000 })
      expect([await winners(rest, 'report'), await winners(rest, 'next')]).toEqual([0, 1])
      await world.advance(9_500)
      expect([await locked, runs.started.length, runs.overlaps]).toEqual(['ran', 2, 0])
      await world.advance(60_000)
      for (const { cluster } of rest)
        expect(cluster.stats().locks).toMatchObject({ held: 1, lost: 0 })
      expect(rest.flatMap(codesOf)).toEqual([])
    },
  )

  it('of the only process, its replacement does not win its claim again', async () => {
    const { world, all } = await deploy(1)
    expect(await winners(all, 'report')).toBe(1)
    all[0][end]()
    const next = await world.join({ name: all[0].name }, { host: all[0].machine.host })
    expect([await winners([next], 'report'), await winners([next], 'next')]).toEqual([0, 1])
  })
})

it('two processes go on while a third vanishes again and again, at new addresses', async () => {
  const { world, all } = await deploy(2)
  for (const upMs of [2_000, 200, 600, 1_200, 200]) {
    const looping = world.start()
    await world.advance(upMs)
    looping.powerOff()
    expect(await winners(all, looping.name, { ttlMs: 3_000 })).toBe(1)
  }
})

it.each([2, 3])('the new half of a deploy goes on if %i old hosts vanish at once', async (half) => {
  const { world, all } = await deploy(half)
  expect(await winners(all, 'report')).toBe(1)
  for (const _ of all) await world.during(world.start().started)
  for (const each of all) each.powerOff()
  const next = world.processes.slice(half)
  expect([await winners(next, 'report'), await winners(next, 'next')]).toEqual([0, 1])
})

it('a process whose clock is behind gets a higher fencing token after all others have crashed', async () => {
  const { world, all } = await deploy(3)
  const { cluster } = await world.join({}, { wallOffsetMs: -600_000 })
  const before = await cluster.lock('ledger', ({ token }) => token)
  for (const each of all) each.crash()
  expect(await cluster.lock('ledger', ({ token }) => token)).toBeGreaterThan(before)
})

it('claims stay taken through a deploy that stops each process and restarts it under the same name', async () => {
  const { world, all } = await deploy(3, { minimum: 3 })
  expect(await winners(all, 'report')).toBe(1)
  for (const [index, old] of [...all].entries()) {
    await old.stop()
    await world.advance(500)
    all[index] = await world.join({ minimum: 3, name: old.name }, { host: old.machine.host })
  }
  expect([await winners(all, 'report'), await winners(all, 'next')]).toEqual([0, 1])
})

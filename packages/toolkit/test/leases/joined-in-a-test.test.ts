// @module-tag slow
import { readdirSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { homeFolder } from '../../src/discovery/neighbours.ts'
import { hostOf, worldWithFiles } from './real-files.ts'
import { anHour } from './support.ts'

/** Starts a process with the store of a test's `joinCluster()`. `add` starts one that joins it. */
async function startAlone() {
  const { world, start, ...rest } = worldWithFiles(1)
  const first = await world.during(start(9, [], 'memory'))
  const add = (id = 1) => world.during(start(id, [hostOf(9)], { folder: String(id).repeat(16) }))
  return { ...rest, world, first, add }
}

describe("a test's first process, which keeps its store in memory,", () => {
  it('creates no file while it is alone', async () => {
    const { world, temporary, first } = await startAlone()
    expect(await world.during(first.claim('job', anHour))).toBe(true)
    expect(readdirSync(temporary)).toEqual([])
  })

  it.each(['first', 'second'])('shares the store that the %s process uses first', async (user) => {
    const { world, warn, first, add } = await startAlone()
    const second = await add()
    const [one, other] = user === 'first' ? [first, second] : [second, first]
    expect(await world.during(one.claim('job', anHour))).toBe(true)
    expect(await world.during(other.claim('job', anHour))).toBe(false)
    expect(await world.during(other.claim('other', anHour))).toBe(true)
    expect(warn).not.toHaveBeenCalled()
  })

  it('keeps its claims when processes join it', async () => {
    const { world, warn, first, add } = await startAlone()
    await world.during(first.claim('early', anHour))
    const second = await add(1)
    await world.during(first.claim('late', anHour))
    for (const cluster of [second, await add(2)]) {
      expect(await world.during(cluster.claim('early', anHour))).toBe(false)
      expect(await world.during(cluster.claim('late', anHour))).toBe(false)
    }
    expect(warn).not.toHaveBeenCalled()
  })

  it('keeps its lock when a process joins it, and grants others without a pause', async () => {
    const { world, warn, first, add } = await startAlone()
    const work = Promise.withResolvers<string>()
    const held = first.lock('held', () => work.promise)
    await world.advance(100)
    const second = await add()
    const take = (name: string) => world.during(second.lock(name, () => 1, { ifAvailable: true }))
    expect(await take('held')).toBeUndefined()
    await world.advance(3_000)
    expect(await take('free')).toBe(1)
    await world.advance(20_000)
    expect(await take('held')).toBeUndefined()
    work.resolve('done')
    expect(await world.during(held)).toBe('done')
    expect(warn).not.toHaveBeenCalled()
  })

  it('stays in memory if it cannot use the temporary folder', async () => {
    const { world, first, add } = await startAlone()
    writeFileSync(homeFolder(), '')
    await world.during(first.claim('job', anHour))
    await add()
    expect(await world.during(first.claim('job', anHour))).toBe(false)
    expect(await world.during(first.claim('other', anHour))).toBe(true)
  })
})

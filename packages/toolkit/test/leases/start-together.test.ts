// @module-tag slow
import { describe, expect, it } from 'vitest'
import type { Cluster } from '../../src/index.ts'
import { hostOf, worldWithFiles } from './real-files.ts'
import { anHour } from './support.ts'

const IDS = [1, 2, 3]

/**
 * Starts processes at one moment, with real files. Each derives another folder, as it does from its
 * own `bind.port`, and runs `first` as soon as `joinCluster` would resolve.
 */
async function startTogether<Result>(seed: number, first: (cluster: Cluster) => Promise<Result>) {
  const { world, warn, start } = worldWithFiles(seed)
  const calls = IDS.map((id) =>
    start(id, IDS.map(hostOf), { folder: String(id).repeat(16) }).then(first),
  )
  return { results: await world.during(Promise.all(calls)), warn }
}

describe.each([1, 2, 3])('processes that start together with different folders (%i)', (seed) => {
  it('have one winner of their first claim', async () => {
    const { results } = await startTogether(seed, (cluster) => cluster.claim('migrate', anHour))
    expect(results.filter(Boolean)).toHaveLength(1)
  })

  it('keep the claims of an earlier run, although a new process is the first by name', async () => {
    const { world, start } = worldWithFiles(seed)
    const folderOf = (id: number) => ({ folder: String(id).repeat(16) })
    const earlier = await world.during(start(9, [], folderOf(3)))
    expect(await world.during(earlier.claim('migrate', anHour))).toBe(true)
    await world.during(earlier.leave())
    const calls = IDS.map(async (id) => {
      const cluster = await start(id, IDS.map(hostOf), folderOf(id))
      return await cluster.claim('migrate', anHour)
    })
    expect(await world.during(Promise.all(calls))).toEqual([false, false, false])
  })

  it('have one holder of their first lock', async () => {
    const holder = Promise.withResolvers<void>()
    let calls = 0
    const { results, warn } = await startTogether(seed, async (cluster) => {
      const taken = Promise.withResolvers<boolean>()
      const work = () => {
        taken.resolve(true)
        return holder.promise
      }
      cluster
        .lock('migrate', work, { ifAvailable: true })
        .then(() => taken.resolve(false), taken.reject)
      const isHeld = await taken.promise
      if (++calls === IDS.length) holder.resolve()
      return isHeld
    })
    expect(results.filter(Boolean)).toHaveLength(1)
    expect(warn).not.toHaveBeenCalled()
  })
})

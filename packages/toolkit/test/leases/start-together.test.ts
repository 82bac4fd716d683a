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

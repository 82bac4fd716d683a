import { expect, it } from 'vitest'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'
import { codesOf, deploy } from './support.ts'

async function exerciseOtherFeatures({ cluster, name }: VirtualProcess) {
  cluster.handle('echo', (value) => value)
  cluster.presence('page').track(name, {})
  await cluster.topic('news').publish(name)
  await cluster.map('prices').set(name, 1)
  await cluster.streams('answers').start(name, () => ['chunk'])
  await cluster.limiter('login', { limit: 5, windowMs: 60_000 }).take(name)
  await cluster.ask(name, 'echo', cluster.owns(name))
  await cluster.overview()
}

it.each([true, false])(
  'a program without claims or leases never asks the store, and stays healthy (it has a store: %s)',
  { tags: 'slow' },
  async (hasStore) => {
    const { world } = await deploy(0)
    const kinds = new Set<string>()
    world.defaultStore.disturb(({ kind }) => void kinds.add(kind))
    if (!hasStore) world.defaultStore = undefined
    const all = [await world.join(), await world.join(), await world.join()]
    for (const each of all) await world.during(exerciseOtherFeatures(each))
    await all.shift().stop()
    await world.advance(70_000)
    // Unlike the default file, its stand-in has a list from which a leaving process withdraws.
    kinds.delete('discovery')
    expect([[...kinds], all.flatMap(codesOf)]).toEqual([[], []])
  },
)

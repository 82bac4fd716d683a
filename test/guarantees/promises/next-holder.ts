// What the guides promise the next holder of a lease when a process exits, seems to crash or joins.
// These rows need control over whole processes, so they run in virtual time only.
import { expect } from 'vitest'
import type { Cluster } from '../../../packages/toolkit/src/index.ts'
import { hold, singletonOn, until } from './promises.ts'
import { cutLinks, type VirtualSetting } from './virtual.ts'

const add = (cluster: Cluster) =>
  cluster.lock('stock', async () => {
    const count = (cluster.map<number>('stock').get('n') ?? 0) + 1
    await cluster.map('stock').set('n', count, { acks: 0 })
    return count
  })

/** Returns how long after the end of the exiting process the next holder began. */
async function waitAfterExit(setting: VirtualSetting, holder: Cluster, next: Promise<number>) {
  await setting.sleep(500)
  await setting.processOf(holder).exit(1_500)
  const endedAt = setting.world.now
  return (await next) - endedAt
}

function expectOneMoreSecond(waitedMs: number) {
  expect(waitedMs).toBeGreaterThanOrEqual(1_000)
  expect(waitedMs).toBeLessThan(2_000)
}

function lockAfterExit(count: number, index: number) {
  return async (setting: VirtualSetting) => {
    const all = await setting.start(count)
    await hold(all[index])
    const next = all[1 - index].lock('x', () => setting.world.now)
    expectOneMoreSecond(await waitAfterExit(setting, all[index], next))
  }
}

/** Starts a process whose links open only after this time. */
async function startSlowly(setting: VirtualSetting, linksAfterMs: number) {
  const { world, start } = setting
  const starting = start(1)
  const process = world.processes.at(-1)
  world.after(linksAfterMs, cutLinks(process))
  await starting
  expect(process.cluster.health().ready).toBe(false)
  return process
}

export const nextHolder: Record<string, (setting: VirtualSetting) => Promise<void>> = {
  'a lock moves one second after its holder has exited, if that was the older of two processes':
    lockAfterExit(2, 0),
  'a lock moves one second after its holder has exited, if that was the oldest of three processes':
    lockAfterExit(3, 0),
  'a lock moves one second after its holder has exited, if that was not the oldest process':
    lockAfterExit(3, 1),

  'a singleton moves one second after the last exit listener of its holder has ended': async (
    setting,
  ) => {
    const { runs } = singletonOn(await setting.start(3))
    await until(setting, () => runs.length === 1)
    const next = until(setting, () => runs.length === 2).then(() => setting.world.now)
    expectOneMoreSecond(await waitAfterExit(setting, runs[0].cluster, next))
  },

  'a restart under the same name does not delay the lock of a holder that exits': async (
    setting,
  ) => {
    const { world, start, processOf } = setting
    const [a, , c] = await start(3)
    await hold(c)
    const next = a.lock('x', () => world.now)
    await processOf(c).exit()
    const endedAt = world.now
    await start(1, { name: c.self.name })
    expectOneMoreSecond((await next) - endedAt)
  },

  'an exiting holder keeps its lock while its link is open, even if its gossip port refuses':
    async (setting) => {
      const [a, , c] = await setting.start(3)
      await hold(c)
      const next = a.lock('x', () => setting.world.now)
      setting.world.after(600, () => setting.processOf(c).stopGossipProxy())
      expectOneMoreSecond(await waitAfterExit(setting, c, next))
    },

  'a lock moves without an extra delay if its holder exits after releasing it': async (setting) => {
    const { world, start, processOf } = setting
    const [a, , c] = await start(3)
    const { release } = await hold(c)
    const next = a.lock('x', () => world.now)
    await release()
    const since = world.now
    void processOf(c).exit(1_500)
    expect((await next) - since).toBeLessThan(1_000)
  },

  'a false failure report loses no map write under a lock while the links are up': async (
    setting,
  ) => {
    const [a, b] = await setting.start(3)
    setting.world.after(3_500, setting.processOf(a).stopGossipProxy())
    await setting.sleep(500)
    expect([await add(b), await add(a), await add(b)]).toEqual([1, 2, 3])
  },

  'a holder that is still joining sees the map writes of the previous holder': async (setting) => {
    const [a] = await setting.start(2)
    await add(a)
    const { cluster, warnings } = await startSlowly(setting, 7_000)
    const seen: unknown[] = []
    cluster.singleton('outbox', () => seen.push(cluster.map('stock').get('n')))
    expect(await add(cluster)).toBe(2)
    await until(setting, () => seen.length > 0)
    expect(seen).not.toContain(undefined)
    expect(warnings.filter((text) => text.includes('has not copied'))).toEqual([])
  },
}

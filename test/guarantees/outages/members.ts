import { instrument } from '../../../packages/toolkit/src/adapters/opentelemetry.ts'
import {
  allowing,
  differing,
  expectSame,
  perProcess,
  type Scene,
  type Use,
  type Uses,
} from './scene.ts'

const KEYS = Array.from({ length: 16 }, (_, index) => `key ${index}`)

/** The list of members and its events agree, and every process answers. */
function members(scene: Scene): Use {
  const { all } = scene
  const names = all.map(({ name }) => name)
  const toldAt = perProcess(all, ({ cluster }) => {
    const told = new Set(names)
    cluster.on('join', ({ member }) => told.add(member.name))
    cluster.on('fail', ({ member }) => told.delete(member.name))
    return told
  })
  return {
    unsettled: () =>
      differing(
        all,
        'the members',
        (each) => each.cluster.members.map(({ name }) => name),
        names,
      ) ?? differing(all, 'events for', (each) => [...toldAt(each)].sort(), names),
    probe: async () => {
      for (const { cluster, name } of all) {
        expectSame(scene, `silent for ${name}`, (await cluster.overview()).silent, [])
      }
    },
  }
}

function health({ all }: Scene): Use {
  const reasonsAt = ({ cluster }: Scene['victim']) => cluster.health().reasons
  return { unsettled: () => differing(all, 'the reasons', reasonsAt, []) }
}

/** Keys return to their owners, and `rebalance` has told every process so. */
function ownership({ all }: Scene): Use {
  const ownersAt = ({ cluster }: Scene['victim']) => KEYS.map((key) => cluster.owner(key)?.name)
  const before = ownersAt(all[0])
  const toldAt = perProcess(all, (process) => {
    const told = { owners: before }
    process.cluster.on('rebalance', () => (told.owners = ownersAt(process)))
    return told
  })
  return {
    unsettled: () =>
      differing(all, 'the owners', ownersAt, before) ??
      differing(all, 'been told the owners', (each) => toldAt(each).owners, before),
  }
}

/** No request runs twice, and a handler that was added during the outage is found. */
function requests(scene: Scene, name: string): Use {
  const { all, victim, fail } = scene
  const handled = new Set<number>()
  let count = 0
  for (const { cluster } of all) {
    cluster.handle(name, (number: number) => {
      if (handled.has(number)) fail(`request ${number} ran twice`)
      handled.add(number)
    })
  }
  const failed = allowing('ERR_TIMEOUT', 'ERR_MEMBER_GONE', 'ERR_NO_HANDLER')
  return {
    step: ({ cluster }) =>
      Promise.all(
        [victim.name, { any: true as const }, { owner: `key ${count}` }].map(async (target) => {
          const ask = async () => await cluster.ask(target, name, ++count)
          await ask().catch(failed)
        }),
      ),
    once: (process) => process.cluster.handle(`${name} at ${process.name}`, () => process.name),
    probe: async () => {
      for (const { cluster } of all) {
        for (const to of all) {
          const answer = await cluster.ask({ any: true }, `${name} at ${to.name}`)
          expectSame(scene, 'the answer', answer, to.name)
        }
      }
    },
  }
}

/** Every process lists the tracked keys with their metadata, and its events agree. */
function presence({ all, world }: Scene, onDemand: boolean): Use {
  const online = new Map<string, number>()
  let count = 0
  const roomAt = perProcess(all, ({ cluster, name }) => {
    const room = cluster.presence<number>(`room ${onDemand}`, { onDemand, graceMs: 500 })
    const told = new Set<string>()
    room.on('change', ({ joined, left }) => {
      for (const key of left) told.delete(key)
      for (const key of joined) told.add(key)
    })
    online.set(name, 0)
    return { room, told, resident: room.track(name, 0), leave: (): unknown => undefined }
  })
  const step: Use['step'] = (process) => {
    const here = roomAt(process)
    const key = `guest ${++count}`
    const untrack = here.room.track(key, count)
    here.resident.update(count)
    here.leave()
    here.leave = () => online.delete(key) && untrack()
    online.set(key, count).set(process.name, count)
  }
  for (const process of all) step(process)
  const listAt = (process: Scene['victim']) =>
    roomAt(process)
      .room.list()
      .map(({ key, metas }) => [key, ...metas].join())
      .sort()
  return {
    step,
    unsettled: () =>
      differing(all, 'the list', listAt, Array.from(online, (entry) => entry.join()).sort()) ??
      differing(
        all,
        'events for',
        (each) => [...roomAt(each).told].sort(),
        [...online.keys()].sort(),
      ),
    probe: async () => {
      for (const process of all) step(process)
      await world.advance(1_000)
    },
  }
}

export const memberUses: Uses = {
  members: { covers: [], start: members },
  health: { covers: [], start: health },
  ownership: { covers: [], start: ownership },
  requests: { covers: ['handle', 'ask'], start: (scene) => requests(scene, 'echo') },
  opentelemetry: {
    covers: ['opentelemetry'],
    start: (scene) => {
      const stops = scene.all.map(({ cluster }) => instrument(cluster))
      const use = requests(scene, 'traced')
      const probe = async (): Promise<void> => {
        await use.probe?.()
        for (const stop of stops) stop()
      }
      return { ...use, probe }
    },
  },
  presence: { covers: ['presence'], start: (scene) => presence(scene, false) },
  'presence with onDemand': { covers: [], start: (scene) => presence(scene, true) },
}

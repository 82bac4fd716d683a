import { tasksNamed } from '../../../packages/toolkit/src/adapters/node-cron/tasks.ts'
import { createCoordinator } from '../../../packages/toolkit/src/adapters/node-cron.ts'
import type { VirtualProcess } from '../../../packages/toolkit/src/testing/virtual-process.ts'
import {
  allowing,
  expectSame,
  perProcess,
  type Scene,
  sleepAt,
  type Use,
  type Uses,
} from './scene.ts'

const TTL_MS = 600_000

// The adapter loads node-cron at its first call, and virtual time does not wait for that.
await tasksNamed('')

type Claim = (process: VirtualProcess, number: number) => Promise<boolean>

/** A job has one winner, and no job that was won can be won afterwards. */
async function claims(scene: Scene, claim: Claim): Promise<Use> {
  const { all, fail } = scene
  const won = new Set<number>()
  const stepsAt = perProcess(all, () => ({ count: 0 }))
  const contend = async (number: number): Promise<number> =>
    (await Promise.all(all.map((each) => claim(each, number)))).filter(Boolean).length
  expectSame(scene, 'the winners before the outage', await contend(0), 1)
  won.add(0)
  return {
    step: async (process) => {
      const number = Math.ceil(++stepsAt(process).count / 4)
      if (!(await claim(process, number))) return
      if (won.has(number)) fail(`job ${number} was won twice`)
      won.add(number)
    },
    probe: async () => {
      for (const number of won)
        expectSame(scene, `the later winners of job ${number}`, await contend(number), 0)
      expectSame(scene, 'the winners of a new job', await contend(1_000), 1)
    },
  }
}

function cron(scene: Scene, noOverlap: boolean): Promise<Use> {
  const coordinatorAt = perProcess(scene.all, ({ cluster }) =>
    createCoordinator({ cluster, noOverlap }),
  )
  return claims(scene, async (process, number) => {
    const run = `job ${noOverlap}:${new Date(number).toISOString()}`
    const isOurs = await coordinatorAt(process).shouldRun(run, TTL_MS)
    if (isOurs) coordinatorAt(process).onComplete(run)
    return isOurs
  })
}

/** The work that runs under one name. A paused holder does no work, and is aborted as it resumes. */
class Holders {
  private readonly scene: Scene
  private readonly signals = new Map<AbortSignal, VirtualProcess>()

  constructor(scene: Scene) {
    this.scene = scene
  }

  get working(): string[] {
    return [...this.signals].flatMap(([{ aborted }, { name, runtime }]) =>
      aborted || !runtime.clock.isAwake ? [] : name,
    )
  }

  /** Returns the function that records the end of the work. */
  add(process: VirtualProcess, signal: AbortSignal): () => void {
    const { fail } = this.scene
    const { working } = this
    if (working.length > 0) fail(`${process.name} begins beside ${working.join()}`)
    this.signals.set(signal, process)
    return () => void this.signals.delete(signal)
  }
}

function singletons(scene: Scene): Use {
  const { all, victim } = scene
  // Only the victim registers the second singleton at first, so that it holds a lease in every run.
  const [any, held] = [new Holders(scene), new Holders(scene)]
  const register = (process: VirtualProcess, name: string, holders: Holders): unknown =>
    process.cluster.singleton(name, ({ signal }) => void holders.add(process, signal))
  for (const process of all) register(process, 'any', any)
  register(victim, 'held', held)
  return {
    begin: (process) => process === victim || register(process, 'held', held),
    unsettled: () => {
      const wrong = [any, held].find(({ working }) => working.length !== 1)
      return wrong && `a singleton runs at [${wrong.working.join()}]`
    },
  }
}

/** Every call that waits for a lock gets it, and the lock is free in the end. */
function locks(scene: Scene, ifAvailable: boolean): Use {
  const name = `stock ${ifAvailable}`
  const holders = new Holders(scene)
  const busy = new Set<VirtualProcess>()
  const lock = (process: VirtualProcess, workMs: number): Promise<unknown> =>
    process.cluster.lock(
      name,
      async ({ signal }) => {
        const end = holders.add(process, signal)
        await sleepAt(process, workMs)
        end()
        return true
      },
      { ifAvailable },
    )
  const lockUnlessBusy = async (process: VirtualProcess, workMs: number): Promise<void> => {
    if (busy.has(process)) return
    busy.add(process)
    await lock(process, workMs).catch(allowing('ERR_LEASE_LOST'))
    busy.delete(process)
  }
  return {
    begin: (process) => lockUnlessBusy(process, 700),
    step: (process) => lockUnlessBusy(process, 200),
    probe: async () => {
      for (const process of scene.all) {
        expectSame(scene, `${process.name} gets the free lock`, await lock(process, 0), true)
        await scene.world.advance(100)
      }
    },
  }
}

/** Each object has one instance again, which every process reaches. */
async function objects(scene: Scene, concurrent: boolean): Promise<Use> {
  const { all } = scene
  const ids = ['a', 'b', 'c', 'd']
  const holders = new Map(ids.map((id) => [id, new Holders(scene)]))
  const cartsAt = perProcess(all, (process) =>
    process.cluster.objects(`carts ${concurrent}`, {
      concurrent,
      idleMs: TTL_MS,
      timeoutMs: 10_000,
      open: (id, { signal }) => {
        holders.get(id)?.add(process, signal)
        return { where: () => process.name }
      },
    }),
  )
  await scene.world.advance(100)
  for (const id of ids) await cartsAt(all[0]).get(id).where()
  const failed = allowing('ERR_TIMEOUT', 'ERR_MEMBER_GONE', 'ERR_LEASE_LOST')
  let count = 0
  return {
    step: (process) =>
      cartsAt(process)
        .get(ids[++count % ids.length])
        .where()
        .catch(failed),
    probe: async () => {
      for (const id of ids) {
        for (const process of all) {
          const where = await cartsAt(process).get(id).where()
          expectSame(scene, `${process.name} reaches "${id}" at`, [where], holders.get(id)?.working)
        }
      }
    },
  }
}

export const leaseUses: Uses = {
  claims: {
    covers: ['claim'],
    start: (scene) =>
      claims(scene, ({ cluster }, number) => cluster.claim(`job ${number}`, { ttlMs: TTL_MS })),
  },
  'node-cron': { covers: ['node-cron'], start: (scene) => cron(scene, false) },
  'node-cron with noOverlap': { covers: [], start: (scene) => cron(scene, true) },
  singletons: { covers: ['singleton'], start: singletons },
  locks: { covers: ['lock'], start: (scene) => locks(scene, false) },
  'locks with ifAvailable': { covers: [], start: (scene) => locks(scene, true) },
  objects: { covers: ['objects'], start: (scene) => objects(scene, false) },
  'objects with concurrent': { covers: [], start: (scene) => objects(scene, true) },
}

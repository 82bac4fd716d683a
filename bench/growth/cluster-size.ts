// What a cluster sends on its links as it grows. It runs in virtual time, so the counts are exact.
import type { Cluster } from '../../packages/toolkit/src/index.ts'
import { Deployment } from '../../packages/toolkit/src/testing/deployment.ts'
import type { VirtualProcess } from '../../packages/toolkit/src/testing/virtual-process.ts'
import { whole } from '../support/report.mjs'

const LIMIT = { limit: 100, windowMs: 3_600_000 }
const IDLE_S = 10
const CHANGES = 20
/** A surge deploy starts a quarter more processes at a time, as Kubernetes does. */
const SURGE = 0.25

/** Returns the figures of one cluster size, by the name of their row. */
export async function measureSize(size: number, hasDeploy: boolean): Promise<Map<string, string>> {
  const world = new Deployment(1)
  const rows = new Map<string, string>()
  const count = async (row: string, per: number, work: () => Promise<unknown>): Promise<void> => {
    const before = sentBy(world)
    await world.during(work())
    const { frames, bytes } = sentBy(world)
    rows.set(
      row,
      `${whole((frames - before.frames) / per)} frames, ${whole((bytes - before.bytes) / per)} bytes`,
    )
  }
  const all = [await world.join()]
  while (all.length < size) all.push(...(await start(world, Math.min(10, size - all.length))))
  const [first, second] = all.map(({ cluster }) => cluster)
  for (let key = 0; key < 20 * size; key++) void first.limiter('logins', LIMIT).take(`${key}`)
  await world.advance(10_000)

  await count('idle, per process and second', size * IDLE_S, () => world.advance(IDLE_S * 1_000))
  for (const onDemand of [false, true]) {
    const room = first.presence(`room ${onDemand}`, { onDemand })
    second.presence(room.name).on('change', () => undefined)
    room.track('first', {})
    await world.settle()
    await count(
      `one \`track\`${onDemand ? ', `onDemand` with one reader' : ''}`,
      CHANGES,
      async () => {
        for (let user = 0; user < CHANGES; user++) {
          room.track(`user ${user}`, {})
          await world.advance(1.5)
        }
      },
    )
  }
  let slowestMs = 0
  await count('one map write', CHANGES, async () => {
    for (let key = 0; key < CHANGES; key++) {
      slowestMs = Math.max(slowestMs, await spreadMs(world, first, all, `${key}`))
    }
  })
  rows.set('slowest map write, ms', whole(slowestMs))
  await count('one process joins and leaves', 1, async () => {
    const [added] = await start(world, 1)
    await added.stop()
    await world.settle()
  })
  if (hasDeploy) await count('a rolling deploy, a quarter at a time', 1, () => deploy(world, all))
  await world[Symbol.asyncDispose]()
  return rows
}

function sentBy({ processes }: Deployment): { frames: number; bytes: number } {
  const sum = (key: 'frames' | 'bytes'): number =>
    processes.reduce((total, { traffic }) => total + traffic[key], 0)
  return { frames: sum('frames'), bytes: sum('bytes') }
}

/** Starts the processes a few milliseconds apart, and waits until they are ready. */
async function start(world: Deployment, count: number): Promise<VirtualProcess[]> {
  const started: VirtualProcess[] = []
  while (started.length < count) {
    started.push(world.start())
    await world.advance(20)
  }
  do await world.advance(250)
  while (!started.every(({ cluster }) => cluster.health().ready))
  return started
}

async function deploy(world: Deployment, all: readonly VirtualProcess[]): Promise<void> {
  const old = [...all]
  while (old.length > 0) {
    const batch = old.splice(0, Math.ceil(SURGE * all.length))
    await start(world, batch.length)
    await Promise.all(batch.map((each, index) => world.advance(20 * index).then(() => each.stop())))
  }
}

/** How long a write takes to reach the last process. */
async function spreadMs(
  world: Deployment,
  writer: Cluster,
  all: readonly VirtualProcess[],
  key: string,
): Promise<number> {
  const writtenAt = world.now
  void writer.map('flags').set(key, true)
  while (!all.every(({ cluster }) => cluster.map('flags').has(key))) await world.advance(1)
  return world.now - writtenAt
}

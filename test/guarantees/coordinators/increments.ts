import { expect } from 'vitest'
import { type Client, openApplicationClient } from './clients.ts'
import type { LocalServer } from './local-server.ts'
import type { Step } from './replica.ts'
import { type Replica, startReplica } from './replicas.ts'
import { patiently, unique } from './support.ts'

const HOUR = 3_600_000

/** Five processes with wrong clocks increment one row under a lock. */
async function startCounting(server: LocalServer, isFenced: boolean) {
  const url = await server.newDatabase()
  await server.limitTransactions?.()
  const once = async <Result>(work: (client: Client) => Promise<Result>) => {
    const client = await openApplicationClient(url)
    return await work(client).finally(() => client.close())
  }
  await once((client) => client.createCounter())
  const app = { HEARSAY_LABEL: unique() }
  const start = async (index: number) => {
    const replica = await startReplica(20 + index, app, {
      database: [url, { leaseMs: 1_500 }],
      clockOffsetMs: (index - 2) * HOUR,
    })
    await replica.call('increment', url, isFenced)
    return replica
  }
  const replicas = await Promise.all([0, 1, 2, 3, 4].map(start))
  const row = () => once((client) => client.read())
  const reach = (writes: number) =>
    expect
      .poll(async () => (await row()).writes, { ...patiently, interval: 500 })
      .toBeGreaterThanOrEqual(writes)
  const progress = async (by: number) => reach((await row()).writes + by)

  /** Strikes a holder in the middle of its work, and lets it go on once others have had the lock. */
  const overstay = async (victim: Replica, step: Step, strike: () => () => unknown) => {
    await victim.call('stayAt', step)
    const undo = strike()
    await progress(2).finally(undo)
    await victim.call('proceed')
    await progress(50)
  }
  const pause = (victim: Replica, step: Step) =>
    overstay(victim, step, () => {
      victim.signal('SIGSTOP')
      return () => victim.signal('SIGCONT')
    })
  return { replicas, start, row, reach, progress, overstay, pause }
}

export async function countUnderFaults(server: LocalServer, total: number) {
  const { replicas, start, row, reach, progress, overstay, pause } = await startCounting(
    server,
    true,
  )
  const [a, b, c, d, e] = replicas
  await pause(a, 'before the write')
  await pause(b, 'before the fence')
  await overstay(c, 'before the write', () => c.cut(`tcp dport ${server.port}`))
  await overstay(d, 'before the fence', () => d.cut())

  await e.call('stayAt', 'before the write')
  await e.kill()
  await Promise.all([start(5), progress(50)])

  // Both sides of this split reach the database, and each thinks that the other has failed.
  const heal = a.cut(`th dport != ${server.port}`)
  await expect.poll(() => b.call('members')).not.toContain(a.name)
  await progress(50)
  heal()

  for (const offsetMs of [24 * HOUR, -24 * HOUR]) {
    await b.call('setClock', offsetMs)
    await server.crash()
    await server.start()
    await server.limitTransactions?.()
    await progress(50)
  }
  for (let writes = 500; writes <= total; writes += 500) await reach(writes)
  const { value, writes } = await row()
  expect(value).toBe(writes)
}

/** It shows that the faults are enough to lose increments. */
export async function countWithoutFence(server: LocalServer) {
  const { replicas, row, pause } = await startCounting(server, false)
  await pause(replicas[0], 'before the write')
  await expect.poll(() => row().then(({ value, writes }) => writes - value)).toBeGreaterThan(0)
}

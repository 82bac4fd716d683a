import { expect, it } from 'vitest'
import { startPostgres } from '../support/index.ts'
import type { Step } from './replica.ts'
import { type Replica, startReplica, urlOf } from './replicas.ts'
import { patiently, sql, unique } from './support.ts'

const HOUR = 3_600_000

/** Five processes with wrong clocks increment one row under a lock. */
async function startCounting(isFenced: boolean) {
  const server = await startPostgres()
  await sql(server.url, 'CREATE TABLE counter AS SELECT 0 AS value, 0 AS writes')
  const app = { HEARSAY_LABEL: unique() }
  const start = async (index: number) => {
    const replica = await startReplica(20 + index, app, {
      postgres: [urlOf(server), { leaseMs: 1_500 }],
      clockOffsetMs: (index - 2) * HOUR,
    })
    await replica.call('increment', urlOf(server), isFenced)
    return replica
  }
  const replicas = await Promise.all([0, 1, 2, 3, 4].map(start))
  const row = async () =>
    (await sql(server.url, 'SELECT * FROM counter'))[0] as { value: number; writes: number }
  const reach = (writes: number) =>
    expect.poll(async () => (await row()).writes, patiently).toBeGreaterThanOrEqual(writes)
  const progress = async (by: number) => reach((await row()).writes + by)

  /** Strikes a holder in the middle of its work, and lets it go on once others have had the lock. */
  const overstay = async (victim: Replica, step: Step, strike: () => () => unknown) => {
    await victim.call('stayAt', step)
    const undo = strike()
    await progress(2).finally(undo)
    await victim.call('proceed')
    await progress(200)
  }
  const pause = (victim: Replica, step: Step) =>
    overstay(victim, step, () => {
      victim.signal('SIGSTOP')
      return () => victim.signal('SIGCONT')
    })
  return { server, replicas, start, row, reach, progress, overstay, pause }
}

it('loses none of 10,000 fenced increments under faults', async () => {
  const { server, replicas, start, row, reach, progress, overstay, pause } =
    await startCounting(true)
  const [a, b, c, d, e] = replicas
  await pause(a, 'before the write')
  await pause(b, 'before the fence')
  await overstay(c, 'before the write', () => c.cut(`tcp dport ${server.port}`))
  await overstay(d, 'before the fence', () => d.cut())

  await e.call('stayAt', 'before the write')
  await e.kill()
  await Promise.all([start(5), progress(200)])

  // Both sides of this split reach the database, and each thinks that the other has failed.
  const heal = a.cut(`th dport != ${server.port}`)
  await expect.poll(() => b.call('members')).not.toContain(a.name)
  await progress(200)
  heal()

  for (const offsetMs of [24 * HOUR, -24 * HOUR]) {
    await b.call('setClock', offsetMs)
    await server.crash()
    await server.start()
    await progress(500)
  }
  for (let writes = 1_000; writes <= 10_000; writes += 1_000) await reach(writes)
  const { value, writes } = await row()
  expect(value).toBe(writes)
})

it('loses increments at the first of these faults without the fence', async () => {
  const { replicas, row, pause } = await startCounting(false)
  await pause(replicas[0], 'before the write')
  await expect.poll(() => row().then(({ value, writes }) => writes - value)).toBeGreaterThan(0)
})

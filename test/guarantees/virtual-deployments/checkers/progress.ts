import { ids, type Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

/** Jobs run this soon after the faults have ended, and joins and leases have timed out. */
const LIMIT_MS = 30_000
const LOOK_MS = 500

/** Once the faults have ended, every process gets to run a job again, with no help from an operator. */
export function progress(context: Context): Checker {
  const { fleet, fail } = context
  let count = 0

  /** Calls give up after a while, so the application tries again, as it does with its next job. */
  const runJob = async (replica: Replica): Promise<void> => {
    const { cluster } = replica
    const job = `progress ${++count}`
    const hasWon = await cluster.claim(job, { ttlMs: 100_000 })
    const hasRun =
      hasWon && (await cluster.lock(job, () => true).catch(allowing(context, 'ERR_LEASE_LOST')))
    if (hasRun === true) return
    await fleet.world.advance(LOOK_MS)
    if (replica.state === 'running') await runJob(replica)
  }

  const resume = async (): Promise<void> => {
    await fleet.untilReady(fleet.alive)
    const waiting = new Set(fleet.running)
    for (const each of waiting) runJob(each).then(() => waiting.delete(each), allowing(context))
    const dueAt = Math.max(fleet.now, fleet.quietAt) + LIMIT_MS + fleet.longestLeaseMs
    while (waiting.size > 0 && fleet.now < dueAt) await fleet.world.advance(LOOK_MS)
    if (waiting.size > 0) fail(`no job runs at ${ids([...waiting])}`)
  }

  return { resume }
}

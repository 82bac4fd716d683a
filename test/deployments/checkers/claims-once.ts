import type { Deed } from '../excuses.ts'
import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

const JOB_INTERVAL_MS = 2_000
/** Longer than any run, so that no claim may be won again. */
const TTL_MS = 3_600_000

/** At most one call wins a claim, whether the others come at the same moment or much later. */
export function claimsOnce(context: Context): Checker {
  const { fleet, excuses, draws, fail } = context
  const wins = new Map<number, Deed[]>()

  const claim = async (replica: Replica, job: number): Promise<void> => {
    const askedAt = fleet.now
    if (!(await replica.cluster.claim(`job ${job}`, { ttlMs: TTL_MS }))) return
    const win = { replica, askedAt, doneAt: fleet.now }
    fleet.log(replica.id, `wins job ${job} after ${Math.round(fleet.now - win.askedAt)} ms`)
    const earlier = wins.get(job) ?? []
    const rival = earlier.find((first) => !excuses.use(excuses.forClaim(first, win)))
    if (rival) fail(`job ${job} was won by ${rival.replica.id} and again by ${replica.id}`)
    wins.set(job, [...earlier, win])
  }

  const attach = (replica: Replica): void => {
    if (replica.state !== 'running') return
    const job = Math.round(fleet.now / JOB_INTERVAL_MS)
    if (fleet.isUnderLoad) {
      claim(replica, draws.chance(0.8) ? job : draws.whole(0, job)).catch(allowing(context))
    }
    const delayMs = (job + 1) * JOB_INTERVAL_MS - fleet.now
    replica.process.runtime.clock.after(delayMs, () => attach(replica))
  }
  fleet.on('woke', (replica, stalledAt) => {
    if (replica.state === 'running') claim(replica, stalledAt).catch(allowing(context))
  })
  return { attach }
}

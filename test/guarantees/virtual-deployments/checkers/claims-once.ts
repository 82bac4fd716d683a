import { areVoters, type Deed } from '../excuses.ts'
import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

const JOB_INTERVAL_MS = 2_000
/** Longer than any run, so that no claim may be won again. */
const TTL_MS = 3_600_000
/** After a heal, a process repeats the latest jobs, as a queue does with its redeliveries. */
const REDELIVERY = { count: 40, intervalMs: 25, latest: 10 }

/** At most one call wins a claim, whether the others come at the same moment or much later. */
export function claimsOnce(context: Context): Checker {
  const { fleet, excuses, draws, fail } = context
  const wins = new Map<number, Deed[]>()
  /** The jobs that only one process was given, during an outage. */
  const deliveries: number[] = []

  /** A move loses the claims of the former store, but only once none of its processes runs. */
  const isLostInMove = ({ replica: { store }, doneAt }: Deed, second: Deed): boolean => {
    const since = Math.max(doneAt, second.replica.startedAt)
    const former = fleet.replicas.filter((each) => each.store === store && each.startedAt <= since)
    return store !== second.replica.store && former.every(({ state }) => state !== 'running')
  }

  const isAllowed = (first: Deed, second: Deed): boolean =>
    areVoters(first.replica, second.replica) ||
    isLostInMove(first, second) ||
    excuses.use(excuses.forClaim(first, second))

  const redeliver = (replica: Replica, left: number): void => {
    if (left === 0 || deliveries.length === 0 || replica.state !== 'running') return
    claim(replica, draws.pick(deliveries.slice(-REDELIVERY.latest))).catch(allowing(context))
    replica.process.runtime.clock.after(REDELIVERY.intervalMs, () => redeliver(replica, left - 1))
  }

  const claim = async (replica: Replica, job: number): Promise<void> => {
    const askedAt = fleet.now
    if (!(await replica.cluster.claim(`job ${job}`, { ttlMs: TTL_MS }))) return
    const win = { replica, askedAt, doneAt: fleet.now }
    fleet.log(replica.id, `wins job ${job} after ${Math.round(fleet.now - win.askedAt)} ms`)
    const earlier = wins.get(job) ?? []
    const rival = earlier.find((first) => !isAllowed(first, win))
    if (rival) fail(`job ${job} was won by ${rival.replica.id} and again by ${replica.id}`)
    wins.set(job, [...earlier, win])
  }

  const attach = (replica: Replica): void => {
    if (replica.state !== 'running') return
    const job = Math.round(fleet.now / JOB_INTERVAL_MS)
    if (fleet.isUnderLoad) {
      claim(replica, draws.chance(0.8) ? job : draws.whole(0, job)).catch(allowing(context))
      if (excuses.outages.open?.isLongSplit && draws.chance(0.3)) {
        deliveries.push(-deliveries.length - 1)
        claim(replica, -deliveries.length).catch(allowing(context))
      }
    }
    const delayMs = (job + 1) * JOB_INTERVAL_MS - fleet.now
    replica.process.runtime.clock.after(delayMs, () => attach(replica))
  }
  fleet.on('woke', (replica, stalledAt) => {
    if (replica.state === 'running') claim(replica, stalledAt).catch(allowing(context))
  })
  fleet.on('running', (replica) => {
    let redeliveredAt = -Infinity
    replica.cluster.on('join', () => {
      if (!excuses.outages.open?.isLongSplit || fleet.now < redeliveredAt + 5_000) return
      redeliveredAt = fleet.now
      redeliver(replica, REDELIVERY.count)
    })
  })
  return { attach }
}

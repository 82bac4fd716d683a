import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

const JOB_INTERVAL_MS = 5_000
/** How long a claim waits by default, on the fastest clock. */
const TIMEOUT_MS = 88_000
const WARNING = /^The claim ".*" could not be decided/
/** It is logged at most this often. */
const WARN_INTERVAL_MS = 10_000

interface Call {
  readonly replica: Replica
  /** A call gives up at its timeout, when its process leaves or in a move, and that is counted and logged. */
  result?: 'won' | 'refused' | 'gave up' | 'barred'
}

/** Somebody wins each claim. If all give up, there is a warning: no job is skipped in silence. */
export function claimsNotLost(context: Context): Checker {
  const { fleet, excuses } = context
  const jobs = new Map<number, Call[]>()
  const warnedAt = new Map<Replica, number>()
  fleet.on('warning', (replica, text) => {
    if (WARNING.test(text)) warnedAt.set(replica, replica.process.runtime.clock.now())
  })

  const claim = async (replica: Replica, job: number): Promise<void> => {
    const call: Call = { replica }
    const askedAt = fleet.now
    jobs.set(job, [...(jobs.get(job) ?? []), call])
    const before = undecidedAt(replica)
    const hasWon = await replica.cluster.claim(`report ${job}`, { ttlMs: 3_600_000 })
    const mayGiveUp =
      replica.state !== 'running' || fleet.isMoving || fleet.now - askedAt >= TIMEOUT_MS
    const silentMs = replica.process.runtime.clock.now() - (warnedAt.get(replica) ?? -Infinity)
    const hasGivenUp = mayGiveUp && silentMs <= WARN_INTERVAL_MS && undecidedAt(replica) > before
    const givenUp = fleet.isMoving ? 'barred' : 'gave up'
    call.result = hasWon ? 'won' : hasGivenUp ? givenUp : 'refused'
  }

  const attach = (replica: Replica): void => {
    if (replica.state !== 'running') return
    const job = Math.round(fleet.now / JOB_INTERVAL_MS)
    if (fleet.isUnderLoad) claim(replica, job).catch(allowing(context))
    const delayMs = (job + 1) * JOB_INTERVAL_MS - fleet.now
    replica.process.runtime.clock.after(delayMs, () => attach(replica))
  }

  const countExcuse = (job: number, calls: readonly Call[]): void => {
    const results = calls.map(({ result }) => result)
    // A move has a moment in which the old processes are leaving, and the new ones are still barred.
    if (results.includes('won') || results.includes('barred')) return
    excuses.useOnce(results.includes('gave up') ? 'claimGivenUp' : 'claimOfCrashedCaller', job)
  }

  const unsettled = (): string | undefined => {
    for (const [job, calls] of jobs) {
      if (calls.some(isAccountedFor) && !calls.some(isWaiting)) {
        countExcuse(job, calls)
        continue
      }
      const results = calls.map(({ replica, result }) => `${replica.id} ${result ?? 'waits'}`)
      return `the job of second ${(job * JOB_INTERVAL_MS) / 1_000} is lost or open: ${results.join(', ')}`
    }
    return undefined
  }
  return { attach, unsettled }
}

function isWaiting({ replica, result }: Call): boolean {
  return result === undefined && replica.state === 'running'
}

function isAccountedFor({ replica, result }: Call): boolean {
  // A process that crashes during its call may have won.
  if (result === undefined) return replica.state === 'crashed'
  return result !== 'refused'
}

function undecidedAt({ cluster }: Replica): number {
  return cluster.stats().claims.undecided
}

import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

const JOB_INTERVAL_MS = 5_000
/** How long a claim waits by default, on the fastest clock. */
const TIMEOUT_MS = 88_000

interface Call {
  readonly replica: Replica
  /** A call may give up at its timeout, or because its process leaves. */
  result?: 'won' | 'refused' | 'may have given up'
}

/** Somebody wins each claim. If all give up, there is a warning: no job is skipped in silence. */
export function claimsNotLost(context: Context): Checker {
  const { fleet } = context
  const jobs = new Map<number, Call[]>()

  const claim = async (replica: Replica, job: number): Promise<void> => {
    const call: Call = { replica }
    const askedAt = fleet.now
    jobs.set(job, [...(jobs.get(job) ?? []), call])
    const hasWon = await replica.cluster.claim(`report ${job}`, { ttlMs: 3_600_000 })
    const mayGiveUp = replica.state !== 'running' || fleet.now - askedAt >= TIMEOUT_MS
    call.result = hasWon ? 'won' : mayGiveUp ? 'may have given up' : 'refused'
  }

  const attach = (replica: Replica): void => {
    if (replica.state !== 'running') return
    const job = Math.round(fleet.now / JOB_INTERVAL_MS)
    if (fleet.isUnderLoad) claim(replica, job).catch(allowing(context))
    const delayMs = (job + 1) * JOB_INTERVAL_MS - fleet.now
    replica.process.runtime.clock.after(delayMs, () => attach(replica))
  }

  const unsettled = (): string | undefined => {
    for (const [job, calls] of jobs) {
      if (calls.some(isAccountedFor) && !calls.some(isWaiting)) continue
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
  if (result === 'may have given up')
    return replica.process.warnings.some((text) => /claim/i.test(text))
  return result === 'won'
}

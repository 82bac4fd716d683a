import { checkName, checkOptionsOf } from '../common/checks.ts'
import { HearsayError, messageOf } from '../common/errors.ts'
import { Condition } from '../common/timing.ts'
import type { Feature } from '../node/feature.ts'
import type { ClusterNode } from '../node/node.ts'
import type { CancelTimer } from '../runtime/runtime.ts'
import { Backend } from './backend.ts'
import { CLAIM_RETENTION_MS } from './lease-store.ts'
import { ClaimsFullError, UnconfirmedClaimError } from './peers/peer-store.ts'
import { Semaphore } from './semaphore.ts'

export interface ClaimOptions {
  /** How long the key stays taken, counted from the call that gets it. */
  readonly ttlMs: number
  /**
   * How long to wait while the cluster cannot decide. After that the result is false, with a warning.
   * Default: `ttlMs`, but from 1 s to 90 s. It never waits for longer than `ttlMs` plus 90 s.
   */
  readonly timeoutMs?: number
}

export interface ClaimStats {
  readonly won: number
  /** Another call had the key, or this process was leaving and another stayed. */
  readonly lost: number
  /** There was no decision in time, so the job may not have run anywhere. */
  readonly undecided: number
  /** The number of calls that are waiting now. */
  readonly waiting: number
}

const SHORTEST_WAIT_MS = 1_000
/** An older call could miss a claim that was won for the same moment and is forgotten by now. */
const LONGEST_WAIT_MS = CLAIM_RETENTION_MS - 10_000
/** A burst of claims must not delay the renewal of leases, or time itself out. */
const MAX_IN_FLIGHT = 256
const SHORTEST_ATTEMPT_MS = 250
const FIRST_RETRY_MS = 10
const LONGEST_RETRY_MS = 500
const WARN_INTERVAL_MS = 10_000

/** The application's claims. Each waits until the store can decide, and none is skipped silently. */
export class Claims implements Feature {
  private readonly node: ClusterNode
  private readonly backend: Backend
  private readonly inFlight = new Semaphore(MAX_IN_FLIGHT)
  private readonly settled: Condition
  private readonly counts = { won: 0, lost: 0, undecided: 0, waiting: 0 }
  private warnedAt = Number.NEGATIVE_INFINITY

  constructor(node: ClusterNode) {
    this.node = node
    this.backend = node.use(Backend)
    this.settled = new Condition(node.clock)
  }

  async claim(key: string, options: ClaimOptions): Promise<boolean> {
    const { node, counts } = this
    checkName(key)
    const { ttlMs, timeoutMs } = checked({ ...options })
    counts.waiting++
    try {
      const isWon =
        node.phase === 'leaving'
          ? this.leaveToOthers()
          : await node.keepAlive.during(this.decide(key, ttlMs, timeoutMs))
      counts[isWon ? 'won' : 'lost']++
      return isWon
    } catch (error) {
      counts.undecided++
      this.warn(key, error)
      return false
    } finally {
      counts.waiting--
      this.settled.notify()
    }
  }

  stats(): ClaimStats {
    return { ...this.counts }
  }

  drain(graceMs: number): Promise<unknown> {
    return this.settled.until(() => this.counts.waiting === 0, graceMs)
  }

  /** A process that is about to end wins nothing. It throws if the job is then left to nobody. */
  private leaveToOthers(): false {
    const { view, self } = this.node
    if (view.active.some(({ name, isLeaving }) => name !== self.name && !isLeaving)) return false
    throw new Error('This process is leaving, and no other is ready to run it.')
  }

  /**
   * Rejects with the reason if there is no decision in time. A call keeps its place through its
   * retries, so that a backlog costs nothing while the store cannot decide.
   */
  private async decide(name: string, ttlMs: number, timeoutMs: number): Promise<boolean> {
    const { clock } = this.node
    const calledAt = clock.now()
    let cancel: CancelTimer | undefined
    const timedOut = new Promise<void>((resolve) => {
      if (this.inFlight.inUse === MAX_IN_FLIGHT) cancel = clock.after(timeoutMs, resolve)
    })
    const isAdmitted = await this.inFlight.enter(timedOut)
    cancel?.()
    if (!isAdmitted) throw new Error(this.backend.obstacle ?? 'Too many earlier claims wait.')
    try {
      return await this.retry(name, calledAt, { ttlMs, timeoutMs })
    } finally {
      this.inFlight.leave()
    }
  }

  private async retry(
    name: string,
    calledAt: number,
    { ttlMs, timeoutMs }: Required<ClaimOptions>,
  ): Promise<boolean> {
    const { node, backend } = this
    const holder = backend.newHolder()
    const leftMs = (): number => calledAt + timeoutMs - node.clock.now()
    const attempt = async (): Promise<boolean> => {
      const ageMs = Math.floor(node.clock.now() - calledAt)
      const obstacle =
        ageMs > timeoutMs + SHORTEST_WAIT_MS ? 'This process is overloaded.' : backend.obstacle
      if (obstacle !== undefined) throw new Error(obstacle)
      const request = {
        name,
        holder,
        ageMs: Math.min(ageMs, CLAIM_RETENTION_MS),
        ttlMs: Math.max(1, ttlMs - ageMs),
      }
      // An attempt that is cut short may take the key without anyone running the job.
      const attemptMs = Math.max(leftMs(), SHORTEST_ATTEMPT_MS)
      return await backend.decide((store, signal) => store.claim(request, signal), attemptMs)
    }
    let problem: unknown
    let doubt: UnconfirmedClaimError | undefined
    for (let retryMs = FIRST_RETRY_MS; ; retryMs = Math.min(2 * retryMs, LONGEST_RETRY_MS)) {
      const isWon = await attempt().catch((error: unknown) => {
        if (error instanceof ClaimsFullError) throw error
        if (error instanceof UnconfirmedClaimError) doubt = error
        if (leftMs() > 0 || problem === undefined) problem = error
        return undefined
      })
      if (isWon === false && doubt !== undefined) throw doubt
      if (isWon !== undefined) return isWon
      if (node.phase !== 'leaving') await node.changed.wait(Math.min(retryMs, Math.ceil(leftMs())))
      if (leftMs() <= 0 || node.phase === 'leaving') throw problem
    }
  }

  private warn(key: string, error: unknown): void {
    const { clock, logger } = this.node
    if (clock.now() - this.warnedAt < WARN_INTERVAL_MS) return
    this.warnedAt = clock.now()
    logger.warn(
      `The claim "${key}" could not be decided, so its job does not run here (${this.counts.undecided} so far). ${messageOf(error)}`,
    )
  }
}

function checked(options: ClaimOptions): Required<ClaimOptions> {
  checkOptionsOf('claim', options, 'ttlMs', 'timeoutMs')
  const { ttlMs, timeoutMs = Math.min(Math.max(ttlMs, SHORTEST_WAIT_MS), LONGEST_WAIT_MS) } =
    options
  if (ttlMs > 0 && Number.isFinite(ttlMs)) {
    return { ttlMs, timeoutMs: Math.min(timeoutMs, ttlMs + LONGEST_WAIT_MS) }
  }
  throw new HearsayError(
    'ERR_CONFIG',
    `A claim needs { ttlMs: 60_000 } or another number above 0, not: ${ttlMs}`,
  )
}

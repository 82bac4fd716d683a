import type { HearsayError } from '../common/errors.ts'
import { Condition } from '../common/timing.ts'
import type { Clock } from '../runtime/runtime.ts'
import { NoAnswerError } from './deadline.ts'
import { SetupError } from './engine.ts'
import { FailureLog } from './failure-log.ts'

/**
 * How long a call waits during an outage before it fails. Failing at once would only make its
 * caller retry sooner.
 */
const WAIT_MS = 250

/**
 * The pause between attempts during an outage. It grows with the outage, but starts short: a lease
 * survives a brief outage only if we notice the recovery quickly.
 */
const outagePauseMs = (lastedMs: number): number => Math.min(Math.max(50, lastedMs / 20), 2_000)

/**
 * The pause between attempts after a refused login. It doubles each time, up to a minute, because
 * MySQL bans a host after 100 aborted logins in a row.
 */
export const refusalPauseMs = (lastedMs: number): number =>
  Math.min(Math.max(500, lastedMs), 60_000)

interface Parts {
  readonly clock: Clock
  explain(error: unknown): HearsayError
  /** Whether the error affects only the call that failed, so that other calls may still succeed. */
  isHarmless(error: unknown): boolean
  /**
   * Whether credentials are replaced while the process runs. If so, a refused login is treated as
   * an outage.
   */
  readonly rotatesCredentials?: boolean
  warn(text: string): void
}

interface Outage {
  readonly error: HearsayError
  /** Whether the server is reachable but refuses our login or settings. */
  readonly isRefusal: boolean
  readonly since: number
  readonly retryAt: number
}

/**
 * Limits calls to a failing coordinator. After each pause, one call is let through as a trial.
 * Other calls wait briefly, and then fail with the last error. Urgent calls can skip the pause (see
 * `run`).
 */
export class CircuitBreaker {
  private readonly parts: Parts
  private readonly log: FailureLog
  private readonly recovery: Condition
  private outage: Outage | undefined

  constructor(parts: Parts) {
    this.parts = parts
    this.log = new FailureLog(parts.clock, (text) => parts.warn(text))
    this.recovery = new Condition(parts.clock)
  }

  /**
   * Runs a call. Unless it has to wait, the call starts before this method returns.
   * @param isUrgent True for renewals and other calls that cannot wait. They are few, so they skip
   * the pause unless the server refuses our login or settings.
   */
  async run<Result>(
    call: () => Promise<Result>,
    signal: AbortSignal,
    isUrgent = false,
  ): Promise<Result> {
    const { parts, outage } = this
    if (outage !== undefined && (outage.isRefusal || !isUrgent)) await this.waitForTurn(signal)
    try {
      const result = await call()
      this.outage = undefined
      this.recovery.notify()
      return result
    } catch (error) {
      const explained = parts.explain(error)
      this.log.add(explained.message)
      // Do not pause after a timeout. Either the call has already waited long enough, or its caller
      // set a short time limit.
      if (!(error instanceof NoAnswerError) && !parts.isHarmless(error)) this.pause(explained)
      throw explained
    }
  }

  private async waitForTurn(signal: AbortSignal): Promise<void> {
    const { clock } = this.parts
    const deadline = clock.now() + WAIT_MS
    while (this.outage !== undefined) {
      const [now, { error, retryAt }] = [clock.now(), this.outage]
      if (signal.aborted) throw error
      if (now >= retryAt) return this.pause(error)
      if (now >= deadline) throw error
      await this.recovery.wait(Math.ceil(Math.min(retryAt, deadline) - now), signal)
    }
  }

  private pause(error: HearsayError): void {
    const now = this.parts.clock.now()
    const isRefusal = error instanceof SetupError && this.parts.rotatesCredentials !== true
    const since = this.outage?.isRefusal === isRefusal ? this.outage.since : now
    const retryAt = now + (isRefusal ? refusalPauseMs : outagePauseMs)(now - since)
    this.outage = { error, isRefusal, since, retryAt }
  }
}

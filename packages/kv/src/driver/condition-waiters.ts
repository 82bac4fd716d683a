import { isError, onAbort } from '@hearsay/memberlist/internal'
import { abortedError } from '../checks.ts'
import { KvError } from '../errors.ts'
import { kvLimits } from '../limits.ts'
import type { Attempt } from '../replica/conditions.ts'
import { namesText } from '../stores/names-text.ts'
import type { ReplicaDriver } from './replica-driver.ts'

/** A timer that fires this late shows that the event loop was blocked, or the process paused. */
const LATE_MS = 100

export interface WaitingWrite extends Omit<Attempt, 'isMet' | 'run' | 'refuse'> {
  /** Throws unless the condition holds now. */
  readonly check: () => void
  readonly bytes: number
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
}

/** Tracks the callers whose writes wait until the other stores have answered. */
export class ConditionWaiters {
  private readonly driver: ReplicaDriver
  /** For each waiting write, the function that gives it up. */
  private readonly waiting = new Set<(error: KvError) => void>()
  private bytes = 0
  /** The conditional writes without an outcome, including those that wait for confirmations. */
  private unfinished = 0
  private readonly onIdle: (() => void)[] = []

  constructor(driver: ReplicaDriver) {
    this.driver = driver
  }

  get size(): number {
    return this.waiting.size
  }

  get isFull(): boolean {
    return this.size >= kvLimits.askedWrites || this.bytes > kvLimits.waitingBytes
  }

  /** @param write changes the key before it returns, or throws */
  wait<Result>(call: WaitingWrite, write: () => Promise<Result>): Promise<Result> {
    const { driver } = this
    const { key, ifVersion, isPlain, isOrdered, check, bytes, timeoutMs, signal } = call
    const outcome = new Promise<Result>((resolve, reject) => {
      let [cancelTimeout, unwatch] = [nothing, nothing]
      const end = (): void => {
        cancelTimeout()
        unwatch()
        this.waiting.delete(giveUp)
        this.bytes -= bytes
      }
      const fail = (error: KvError): void => {
        end()
        reject(error)
      }
      const run = (): void => {
        end()
        try {
          check()
          resolve(write())
        } catch (error) {
          reject(isError(error) ? error : new Error(String(error)))
        }
      }
      const refuse: Attempt['refuse'] = (reason) => fail(this.refusal(key, reason))
      const isMet = (): boolean => passes(check)
      const attempt = { key, ifVersion, isPlain, isOrdered, isMet, run, refuse }
      const withdraw = (): string[] => driver.replica.withdraw(driver.instant(), attempt)
      const giveUp = (error: KvError): void => {
        withdraw()
        fail(error)
      }
      this.waiting.add(giveUp)
      this.bytes += bytes
      driver.replica.attempt(driver.instant(), attempt)
      if (!this.waiting.has(giveUp)) return
      unwatch = onAbort(signal, () => giveUp(abortedError(key, undefined)))
      if (isPlain) return
      cancelTimeout = this.after(timeoutMs, () => fail(timeoutError(key, withdraw(), timeoutMs)))
    })
    if (isPlain) return outcome
    this.unfinished++
    outcome.then(this.finished, this.finished)
    return outcome
  }

  /** Resolves when every conditional write has its outcome. A plain write waits only for those. */
  idle(): Promise<void> {
    return this.unfinished === 0 ? Promise.resolve() : new Promise((done) => this.onIdle.push(done))
  }

  private readonly finished = (): void => {
    if (--this.unfinished === 0) for (const notify of this.onIdle.splice(0)) notify()
  }

  close(): void {
    const text = 'The store was closed before the other members had answered. Nothing was written.'
    // The latest write ends first. One without a condition would otherwise be made when the write
    // before it ends, which is too late to hand it over.
    for (const giveUp of [...this.waiting].reverse()) giveUp(new KvError('ERR_KV_CLOSED', text))
  }

  /** A timeout that starts again, once, if this process itself was too busy to get the answers. */
  private after(timeoutMs: number, timedOut: () => void): () => void {
    const { clock } = this.driver.runtime
    const dueAt = clock.now() + timeoutMs
    const fired = (): void => {
      if (clock.now() - dueAt < LATE_MS) timedOut()
      else cancel = clock.after(timeoutMs, timedOut, true)
    }
    let cancel = clock.after(timeoutMs, fired, true)
    return () => cancel()
  }

  private refusal(key: string, reason: 'full' | 'overtaken'): KvError {
    if (reason === 'overtaken') {
      const text = `"${key}" was written by a later call while its condition was being checked. Read the key again before you retry.`
      return new KvError('ERR_KV_CONDITION', text, { key })
    }
    const { maxBytes } = this.driver.replica.state.settings
    return new KvError(
      'ERR_KV_FULL',
      `Another member has a newer value of "${key}", and this store has no room for it. Nothing was written. ` +
        'Write at another member, delete large keys, or raise the size limit (--kv-max-bytes).',
      { key, maxBytes },
    )
  }
}

function passes(check: () => void): boolean {
  try {
    check()
    return true
  } catch {
    return false
  }
}

function nothing(): void {
  // There is no timer or listener to remove yet.
}

function timeoutError(key: string, awaited: readonly string[], timeoutMs: number): KvError {
  const who = awaited.length > 0 ? namesText(awaited) : 'the other members'
  return new KvError(
    'ERR_KV_TIMEOUT',
    `The condition on "${key}" could not be checked with ${who} within ${timeoutMs} ms. Nothing was written. Try again: ` +
      'a member that is down is no longer asked once it is declared failed. If it is running, open its link port to this member, or stop it.',
    { key, awaited },
  )
}

import { createHash } from 'node:crypto'
import { HearsayError } from '../common/errors.ts'
import type { Clock } from '../runtime/runtime.ts'
import { type Counted, type Operation, type Take, type Taken, takenOf } from './counts.ts'
import type { Refusals } from './refusals.ts'

export interface LimiterOptions {
  /** How much each key may take in one window. */
  readonly limit: number
  /** The length of a window. It starts with the first take of a key. */
  readonly windowMs: number
}

/** What a limiter needs of its process. */
export interface LimiterHost {
  readonly clock: Pick<Clock, 'now'>
  readonly totals: { allowed: number; refused: number }
  /** One for all limiters, so that their number does not multiply its size. */
  readonly refusals: Refusals
  /** @throws HearsayError ERR_CLOSED */
  checkOpen(): void
  /** Has the take counted by the owner of its key, or here if the owner does not answer in time. */
  count(take: Take, done: (counted: Counted, isFromOwner: boolean) => void): void
  /** Drops what this process has counted alone for the key of a take. */
  forgetFallback(key: string): void
  /** Calls `lift` at every other process. It never rejects. */
  liftElsewhere(limiter: string, key: string): Promise<unknown>
}

const LONGEST_KEY = 128

/**
 * A rate limit for each key, counted over all processes. The owner of a key counts for it. While
 * the owner does not answer, each process allows its own share: the limit divided by the number of
 * processes, but at least 1.
 */
export class Limiter {
  readonly name: string
  /** @internal Whoever counts is another object, so nothing is lost with this one. */
  readonly isInUse = false
  private readonly host: LimiterHost
  private options: LimiterOptions

  /** @throws HearsayError ERR_CONFIG */
  constructor(name: string, options: LimiterOptions, host: LimiterHost) {
    this.name = name
    this.options = checked(name, options)
    this.host = host
  }

  /** @internal Sets new rules, when the same limiter is requested again. */
  change(options: LimiterOptions): void {
    this.options = checked(this.name, options)
  }

  /**
   * Takes `cost` for this key, if that much is left.
   * @throws HearsayError ERR_CONFIG: the key is not a string, or the cost is above the limit;
   * ERR_CLOSED
   */
  take(key: string, cost = 1): Promise<Taken> {
    const { host } = this
    const { refusals } = host
    return new Promise((resolve) => {
      this.check(key, cost)
      host.checkOpen()
      const take = this.takeOf(key, 'add', cost, this.options.limit)
      const finish = (taken: Taken): void => {
        host.totals[taken.allowed ? 'allowed' : 'refused']++
        resolve(taken)
      }
      const refused = refusals.isEmpty ? undefined : refusals.find(host.clock.now(), take)
      if (refused !== undefined) {
        finish(refused)
        return
      }
      const { lifts } = refusals
      host.count(take, ({ allowed, count, resetAfterMs }, isFromOwner) => {
        const taken = takenOf(allowed, Math.max(0, take.limit - count), resetAfterMs)
        if (isFromOwner && !allowed && lifts === refusals.lifts)
          refusals.add(host.clock.now(), take, taken)
        finish(taken)
      })
    })
  }

  /**
   * What is left for this key, and whether a `take` would be allowed. It consumes nothing.
   * @throws HearsayError ERR_CONFIG: the key is not a string; ERR_CLOSED
   */
  async peek(key: string): Promise<Taken> {
    const { limit } = this.options
    const cost = Math.min(1, limit)
    this.check(key, cost)
    this.host.checkOpen()
    const { count, resetAfterMs } = await new Promise<Counted>((resolve) => {
      this.host.count(this.takeOf(key, 'add', 0, limit), resolve)
    })
    return takenOf(count + cost <= limit, Math.max(0, limit - count), resetAfterMs)
  }

  /**
   * Gives this key its whole limit back, at every process. It waits up to a second for those that
   * do not answer.
   * @throws HearsayError ERR_CONFIG: the key is not a string; ERR_CLOSED
   */
  async reset(key: string): Promise<void> {
    await this.resetHere(key)
    await this.host.liftElsewhere(this.name, key)
  }

  /** @internal */
  get limit(): number {
    return this.options.limit
  }

  /** @internal Deletes the count at its owner. Other processes may still have cached a refusal. */
  async resetHere(key: string): Promise<void> {
    this.check(key, this.options.limit)
    await this.count(key, 'delete', 0)
    this.lift(key)
  }

  /** @internal Forgets what this process knows of the key without asking its owner. */
  lift(key: string): void {
    const whole = this.takeOf(key, 'delete', 0, 0).key
    this.host.refusals.lift(whole)
    this.host.forgetFallback(whole)
  }

  /** @internal For adapters, whose hosts compare the count with their own limit. */
  count(key: string, operation: Operation, cost: number): Promise<Counted> {
    return new Promise((resolve) => {
      this.host.checkOpen()
      this.host.count(this.takeOf(key, operation, cost, Number.POSITIVE_INFINITY), resolve)
    })
  }

  private takeOf(key: string, operation: Operation, cost: number, limit: number): Take {
    // Half a character would not reach another process as it is.
    const whole = `${this.name}\n${shortened(key)}`.toWellFormed()
    return { key: whole, operation, cost, limit, windowMs: this.options.windowMs }
  }

  private check(key: unknown, cost: number): void {
    const refuse = (why: string): never => {
      throw new HearsayError('ERR_CONFIG', `"${this.name}" ${why}`)
    }
    const { limit } = this.options
    if (typeof key !== 'string') refuse(`counts by a key, which must be text, not ${typeof key}.`)
    if (typeof cost === 'number' && cost > 0 && cost <= limit) return
    refuse(`lets ${limit} through in a window, so a cost of ${cost} cannot be taken.`)
  }
}

/**
 * Keys often come from outside, such as the name in a login. Long ones are hashed, so none takes
 * much memory.
 */
function shortened(key: string): string {
  return key.length <= LONGEST_KEY ? key : createHash('sha256').update(key).digest('base64')
}

function checked(name: string, options: LimiterOptions | undefined): LimiterOptions {
  const { limit = 0, windowMs = 0 } = options ?? {}
  if (limit > 0 && windowMs > 0 && Number.isFinite(limit) && Number.isFinite(windowMs)) {
    return { limit, windowMs }
  }
  throw new HearsayError(
    'ERR_CONFIG',
    `The limiter "${name}" needs a limit and a windowMs above 0, such as { limit: 5, windowMs: 60_000 }.`,
  )
}

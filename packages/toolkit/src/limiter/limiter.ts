import { createHash } from 'node:crypto'
import { calls } from '../common/calls.generated.ts'
import { HearsayError } from '../common/errors.ts'
import type { Logger } from '../config/settings.ts'
import {
  type Counted,
  type Operation,
  overwrites,
  type Take,
  type Taken,
  takenOf,
} from './counts.ts'
import type { Refusals } from './refusals.ts'
import type { Reserves } from './reserves.ts'

export interface LimiterOptions {
  /** How much each key may take in one window. */
  readonly limit: number
  /** The length of a window. It starts with the first take of a key. */
  readonly windowMs: number
  /**
   * With `false`, each process reserves part of what a key has left, and spends it without asking
   * the others. The limit still holds, but `remaining` is an estimate, and a key may be refused with
   * up to a quarter of its limit unused. Default: true.
   */
  readonly exact?: boolean | undefined
}

/** Gets the count, and whether it is the owner's. */
export type Done = (counted: Counted, isFromOwner: boolean) => void

/** What a limiter needs of its process. */
export interface LimiterHost {
  readonly logger: Logger
  readonly totals: { allowed: number; refused: number }
  /** One for all limiters, so that their number does not multiply its size. */
  readonly refusals: Refusals
  readonly reserves: Reserves
  /** @throws HearsayError ERR_CLOSED */
  checkOpen(): void
  /** Has the take counted by the owner of its key, or here if the owner does not answer in time. */
  count(take: Take, done: Done): void
  /** Like `count`, and takes a reserve with it if that stays within the limit. */
  countAndReserve(take: Take, limit: number, done: Done): void
  /** Forgets what this process knows of the key without asking its owner. */
  lift(limiter: string, key: string): void
  /** Calls `lift` at every other process. It never rejects. */
  liftElsewhere(limiter: string, key: string): Promise<unknown>
}

const LONGEST_KEY = 128

/**
 * A rate limit for each key, counted over all processes. The owner of a key counts for it. While
 * the owner does not answer, each process goes on from the last count that it saw, and allows no more
 * than its own share: the limit divided by the number of processes, but at least 1.
 */
export class Limiter {
  readonly name: string
  /** @internal The counts are kept elsewhere, so this object can be dropped at any time. */
  readonly isInUse = false
  private readonly host: LimiterHost
  private options: LimiterOptions

  static {
    calls.guard('Limiter', Limiter.prototype, ({ host }) => host.logger)
  }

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
    return new Promise((resolve) => {
      this.check(key, cost)
      this.host.checkOpen()
      this.decide(this.takeOf(key, 'add', cost, this.options.limit), resolve, true)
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
    const take = this.takeOf(key, 'add', 0, limit)
    const counted = await new Promise<Counted>((resolve) => this.read(take, resolve))
    const count = Math.max(0, counted.count - this.host.reserves.left(take.key))
    return takenOf(count + cost <= limit, Math.max(0, limit - count), counted.resetAfterMs)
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

  /** @internal Deletes the count at its owner. Other processes may still have a refusal or a reserve. */
  async resetHere(key: string): Promise<void> {
    this.check(key, this.options.limit)
    await this.count(key, 'delete', 0)
    this.host.lift(this.name, key)
  }

  /** @internal For adapters, whose hosts compare the count with their own limit. */
  count(key: string, operation: Operation, cost: number, hostLimit?: number): Promise<Counted> {
    return new Promise((resolve) => {
      this.host.checkOpen()
      this.host.count(
        this.takeOf(key, operation, cost, Number.POSITIVE_INFINITY, hostLimit),
        resolve,
      )
    })
  }

  /** @internal Like `count`, with reserves below the host's limit if that is known. */
  async countInexactly(
    key: string,
    operation: Operation,
    cost: number,
    limit: number | undefined,
  ): Promise<Counted> {
    const { host } = this
    const take = this.takeOf(key, operation, cost, Number.POSITIVE_INFINITY, limit)
    host.checkOpen()
    if (limit !== undefined && cost > 0 && !overwrites(take)) {
      const spent = host.reserves.spend({ ...take, limit })
      return spent ?? (await new Promise((resolve) => host.countAndReserve(take, limit, resolve)))
    }
    const counted = await this.count(key, operation, cost, limit)
    if (overwrites(take)) {
      // A block or a deletion ends the window that the reserves belong to.
      host.reserves.lift(take.key)
      await host.liftElsewhere(this.name, key)
    }
    return counted
  }

  private decide(take: Take, resolve: (taken: Taken) => void, mayCheck: boolean): void {
    const { host } = this
    const { refusals } = host
    const { key, limit } = take
    const { exact } = this.options
    const spent = exact ? undefined : host.reserves.spend(take)
    const known = spent
      ? takenOf(true, limit - spent.count, spent.resetAfterMs)
      : refusals.find(take)
    if (known === undefined) {
      const { lifts } = refusals
      const done: Done = (counted, isFromOwner) => {
        const { allowed, count, resetAfterMs } = counted
        if (isFromOwner && !allowed && lifts === refusals.lifts) refusals.add(take, counted)
        resolve(this.withStats(takenOf(allowed, Math.max(0, limit - count), resetAfterMs)))
      }
      if (exact) host.count(take, done)
      else host.countAndReserve(take, limit, done)
    } else if (mayCheck && !known.allowed && refusals.beginCheck(key)) {
      this.read({ ...take, cost: 0 }, () => this.decide(take, resolve, false))
    } else resolve(this.withStats(known))
  }

  private read(take: Take, done: (counted: Counted) => void): void {
    this.host.count(take, (counted, isFromOwner) => {
      if (isFromOwner) this.host.refusals.checked(take.key, counted)
      done(counted)
    })
  }

  private withStats(taken: Taken): Taken {
    if (taken.allowed) this.host.totals.allowed++
    else this.host.totals.refused++
    return taken
  }

  private takeOf(
    key: string,
    operation: Operation,
    cost: number,
    limit: number,
    hostLimit?: number,
  ): Take {
    const { windowMs } = this.options
    return {
      key: wholeKey(this.name, key),
      operation,
      cost,
      limit,
      hostLimit,
      windowMs,
      at: undefined,
    }
  }

  private check(key: unknown, cost: number): void {
    const { limit } = this.options
    if (typeof key === 'string' && typeof cost === 'number' && cost > 0 && cost <= limit) return
    const why =
      typeof key === 'string'
        ? `lets ${limit} through in a window, so a cost of ${cost} cannot be taken.`
        : `counts by a key, which must be text, not ${typeof key}.`
    throw new HearsayError('ERR_CONFIG', `"${this.name}" ${why}`)
  }
}

/** The key of a take. Half a character would not reach another process as it is. */
export function wholeKey(limiter: string, key: string): string {
  // V8 keeps a concatenation in pieces, which are slower to hash and to compare than a joined string.
  return [limiter, shortened(key)].join('\n').toWellFormed()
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
    return { limit, windowMs, exact: options?.exact !== false }
  }
  throw new HearsayError(
    'ERR_CONFIG',
    `The limiter "${name}" needs a limit and a windowMs above 0, such as { limit: 5, windowMs: 60_000 }.`,
  )
}

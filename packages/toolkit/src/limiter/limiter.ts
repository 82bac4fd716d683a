import { hash } from 'node:crypto'
import { calls } from '../common/calls.generated.ts'
import { HearsayError } from '../common/errors.ts'
import type { LateCalls } from '../node/lifecycle/late-calls.ts'
import {
  type Counted,
  type Operation,
  outlasts,
  overwrites,
  type Take,
  type Taken,
  takenOf,
} from './counts.ts'
import type { Refusals } from './refusals.ts'
import type { Reserves } from './reserves.ts'

export interface LimiterOptions {
  /** The total cost that each key may use in one window. */
  readonly limit: number
  /** The length of a window. A key's window starts with its first `take`. */
  readonly windowMs: number
  /**
   * With `false`, each process reserves part of a key's remaining limit, and spends that reserve
   * without asking the other processes. Reserves never cause the limit to be exceeded, but
   * `remaining` is an estimate, and a key may be refused with up to a quarter of its limit unused.
   * More can go unused if processes join, leave or crash during a window. Default: true.
   */
  readonly exact?: boolean | undefined
}

/**
 * A callback that receives the result of a rate limit operation, and whether that result came from
 * the process that owns the key.
 */
export type Done = (counted: Counted, isFromOwner: boolean) => void

/** The services that all limiters of a process share. */
export interface LimiterHost {
  readonly totals: { allowed: number; refused: number }
  /**
   * The cache of refused keys. All limiters share one cache, so that its size does not grow with
   * the number of limiters.
   */
  readonly refusals: Refusals
  readonly reserves: Reserves
  readonly lateCalls: LateCalls
  /** @throws HearsayError ERR_CLOSED */
  checkOpen(): void
  /**
   * Sends the operation to the process that owns its key, or counts it locally if that process does
   * not answer in time.
   */
  count(take: Take, done: Done): void
  /**
   * Like `count`, but if another process owns the key and the limit has room, may also reserve part
   * of the limit for this process to spend later without asking that owner.
   */
  countAndReserve(take: Take, limit: number, done: Done): void
  /**
   * Clears this process's cached refusal and reserve for a key. It also clears the last count that
   * this process saw, unless the key's owner has yet to confirm a `set` or `delete` that was
   * applied here.
   */
  lift(limiter: string, key: string): void
  /**
   * Asks every other process to clear what it has cached about the key, and waits up to a second
   * for the replies. Never rejects.
   */
  liftElsewhere(limiter: string, key: string): Promise<unknown>
}

const LONGEST_KEY = 128

/**
 * A rate limit for each key, counted across all processes. One process, the key's owner, keeps the
 * count. While the owner does not answer, each process continues from the last count that it saw,
 * and allows no more than its own share: the limit divided by the number of processes. As an
 * exception, the first `take` that a process allows without the owner in a window may cost more
 * than that share.
 */
export class Limiter {
  readonly name: string
  /**
   * @internal Always false: the counts are stored elsewhere, so this object can be dropped at any
   * time.
   */
  readonly isInUse = false
  private readonly host: LimiterHost
  private options: LimiterOptions

  static {
    calls.guard('Limiter', Limiter.prototype)
  }

  /** @throws HearsayError ERR_CONFIG */
  constructor(name: string, options: LimiterOptions, host: LimiterHost) {
    this.name = name
    this.options = checked(name, options)
    this.host = host
  }

  /**
   * @internal Replaces the options. Called when the application requests the same limiter again.
   */
  change(options: LimiterOptions): void {
    this.options = checked(this.name, options)
  }

  /**
   * Uses `cost` of this key's limit, if that much is left.
   * @throws HearsayError ERR_CONFIG: the key is not a string, or the cost is not positive or is
   * above the limit; ERR_CLOSED
   */
  take(key: string, cost = 1): Promise<Taken> {
    const taking = new Promise<Taken>((resolve) => {
      this.checkCost(cost)
      this.host.checkOpen()
      this.decide(this.takeOf(key, 'add', cost, this.options.limit), resolve, true)
    })
    return this.host.lateCalls.paced(taking)
  }

  /**
   * Returns how much of this key's limit is left, and whether a `take` would be allowed. It
   * consumes nothing.
   * @throws HearsayError ERR_CONFIG: the key is not a string; ERR_CLOSED
   */
  async peek(key: string): Promise<Taken> {
    const { limit } = this.options
    const cost = Math.min(1, limit)
    const take = this.takeOf(key, 'add', 0, limit)
    const reading = new Promise<Counted>((resolve) => {
      this.host.checkOpen()
      this.read(take, resolve)
    })
    const counted = this.shorten(take, await this.host.lateCalls.paced(reading))
    const count = Math.max(0, counted.count - this.host.reserves.left(take.key))
    return takenOf(count + cost <= limit, Math.max(0, limit - count), counted.resetAfterMs)
  }

  /**
   * Gives this key its whole limit back, in every process. It first resets the count at the process
   * that owns the key, and then waits up to a second for the other processes to confirm.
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

  /**
   * @internal Deletes the count at the key's owner. Other processes may still refuse the key from
   * their caches, or hold a reserved part of its limit.
   */
  async resetHere(key: string): Promise<void> {
    await this.count(key, 'delete', 0)
    this.host.lift(this.name, key)
  }

  /**
   * @internal Applies an operation without enforcing a limit. It is meant for adapters, whose host
   * library compares the count with its own limit.
   */
  count(key: string, operation: Operation, cost: number, hostLimit?: number): Promise<Counted> {
    const counting = new Promise<Counted>((resolve) => {
      this.host.checkOpen()
      this.host.count(
        this.takeOf(key, operation, cost, Number.POSITIVE_INFINITY, hostLimit),
        resolve,
      )
    })
    return this.host.lateCalls.paced(counting)
  }

  /**
   * @internal Like `count`, but tries to spend from this process's reserve instead of asking the
   * key's owner. Reserves are only used if the adapter passes its library's `limit`.
   */
  countInexactly(
    key: string,
    operation: Operation,
    cost: number,
    limit: number | undefined,
  ): Promise<Counted> {
    return this.host.lateCalls.paced(this.spendOrCount(key, operation, cost, limit))
  }

  private async spendOrCount(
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
      // A `set` or `delete` ends the key's window, so every process must discard the part of the
      // limit that it has reserved.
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
    const known =
      spent && !outlasts(spent, take.windowMs)
        ? takenOf(true, limit - spent.count, spent.resetAfterMs)
        : refusals.find(take)
    if (known === undefined) {
      const { lifts } = refusals
      const done: Done = (answer, isFromOwner) => {
        const counted = this.shorten(take, answer)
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

  /**
   * Cuts a window down to the current `windowMs`, and keeps its count. After a deploy that shortens
   * the window, a client could otherwise be refused until the old window has ended.
   */
  private shorten(take: Take, counted: Counted): Counted {
    if (!outlasts(counted, take.windowMs)) return counted
    this.host.reserves.lift(take.key)
    this.host.count({ ...take, operation: 'extend', cost: 0, at: undefined }, () => undefined)
    return { ...counted, resetAfterMs: Math.ceil(take.windowMs) }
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

  private checkCost(cost: number): void {
    const { limit } = this.options
    if (cost > 0 && cost <= limit) return
    const text = `"${this.name}" lets ${limit} through in a window, so a cost of ${cost} cannot be taken.`
    throw new HearsayError('ERR_CONFIG', text)
  }
}

/**
 * Combines a limiter's name and the application's key into the key under which operations are
 * counted. Lone surrogates are replaced, because they would not survive being sent to another
 * process.
 */
export function wholeKey(limiter: string, key: string): string {
  // Use `join`, because V8 keeps the result of `+` in pieces, which are slower to hash and compare.
  return [limiter, shortened(key)].join('\n').toWellFormed()
}

/**
 * Hashes a long key, so that no key uses much memory. Keys often come from untrusted input, such as
 * the user name in a login.
 */
function shortened(key: string): string {
  return key.length <= LONGEST_KEY ? key : hash('sha256', key, 'base64')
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

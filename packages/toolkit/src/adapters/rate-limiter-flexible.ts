import { withInherited } from '@hearsay/memberlist/internal'
import { RateLimiterRes, type RateLimiterStoreAbstract } from 'rate-limiter-flexible'
import StoreAbstract from 'rate-limiter-flexible/lib/RateLimiterStoreAbstract.js'
import type { Counted, Operation } from '../limiter/counts.ts'
import { count, type RateLimitOptions } from './rate-limit/count.ts'

type Options = Omit<ConstructorParameters<typeof RateLimiterStoreAbstract>[0], 'storeClient'> &
  RateLimitOptions

/**
 * The base class of our limiter. The annotation makes our generated declarations take its type from
 * the main entry point of rate-limiter-flexible, which has type declarations.
 */
const Store: typeof RateLimiterStoreAbstract = StoreAbstract
const HOST_OPTIONS = [
  'keyPrefix',
  'points',
  'duration',
  'blockDuration',
  'execEvenly',
  'execEvenlyMinDelayMs',
  'inMemoryBlockDuration',
  'inMemoryBlockOnConsumed',
  'insuranceLimiter',
]
/** The window to use for a duration of 0, which means that the count never expires. */
const FOREVER_MS = Number.MAX_SAFE_INTEGER

/**
 * A limiter for rate-limiter-flexible that counts points across all processes. Limiters with the
 * same `keyPrefix` share their counts.
 *
 * ```ts
 * const logins = new RateLimiterHearsay({ keyPrefix: 'logins', points: 5, duration: 60 })
 * await logins.consume(ip)
 * ```
 */
export class RateLimiterHearsay extends Store {
  private readonly cluster: RateLimitOptions['cluster']
  private readonly exact: boolean | undefined

  constructor(options: Options) {
    super({ ...withInherited(options, HOST_OPTIONS), storeClient: undefined })
    this.cluster = options.cluster
    this.exact = options.exact
  }

  // rate-limiter-flexible calls the following methods, although its types do not declare them.

  /** @param anew if true, replaces the consumed points instead of adding to them */
  protected _upsert(key: string, points: number, ms: number, anew: boolean): Promise<Counted> {
    return this.count(key, anew ? 'set' : 'adjust', points, ms)
  }

  protected async _get(key: string): Promise<Counted | null> {
    const counted = await this.count(key, 'add', 0, 0)
    return counted.existed ? counted : null
  }

  protected async _delete(key: string): Promise<boolean> {
    return (await this.count(key, 'delete', 0, 0)).existed
  }

  protected _getRateLimiterRes(_key: string, _points: number, counted: Counted): RateLimiterRes {
    const { count: consumed, resetAfterMs, existed } = counted
    const msBeforeNext = resetAfterMs > FOREVER_MS / 2 ? -1 : resetAfterMs
    return new RateLimiterRes(Math.max(0, this.points - consumed), msBeforeNext, consumed, !existed)
  }

  private count(key: string, operation: Operation, points: number, ms: number): Promise<Counted> {
    const windowMs = ms > 0 ? Math.min(ms, FOREVER_MS) : FOREVER_MS
    const rule = {
      name: this.keyPrefix || 'flexible',
      limit: this.points,
      keyPrefix: this.getKey(''),
    }
    return count(
      { cluster: this.cluster, exact: this.exact, name: 'flexible', key, windowMs, rule },
      operation,
      points,
    )
  }
}

// Exported because the generated declarations of a subclass refer to this type.
export type { Counted }

import { RateLimiterRes, type RateLimiterStoreAbstract } from 'rate-limiter-flexible'
import StoreAbstract from 'rate-limiter-flexible/lib/RateLimiterStoreAbstract.js'
import { type Counted, count } from './rate-limit/count.ts'

type Options = Omit<ConstructorParameters<typeof RateLimiterStoreAbstract>[0], 'storeClient'>

/** So that the types of this one name a module that has types. */
const Store: typeof RateLimiterStoreAbstract = StoreAbstract
/** What a duration of 0 means. */
const FOREVER_MS = Number.MAX_SAFE_INTEGER

/**
 * Counts for rate-limiter-flexible over all processes. Limiters of one `keyPrefix` count together.
 *
 * ```ts
 * const logins = new RateLimiterHearsay({ keyPrefix: 'logins', points: 5, duration: 60 })
 * await logins.consume(ip)
 * ```
 */
export class RateLimiterHearsay extends Store {
  constructor(options: Options) {
    super({ ...options, storeClient: undefined })
  }

  // The host calls what follows; its types do not tell of it.

  /** @param anew sets the points, and does not add them */
  protected _upsert(key: string, points: number, ms: number, anew: boolean): Promise<Counted> {
    return count({ name: 'flexible', key, windowMs: ms > 0 ? ms : FOREVER_MS }, points, anew)
  }

  protected async _get(key: string): Promise<Counted | null> {
    const counted = await this._upsert(key, 0, this.duration * 1_000, false)
    return counted.hits > 0 ? counted : null
  }

  protected async _delete(key: string): Promise<boolean> {
    const counted = await this._get(key)
    await this._upsert(key, 0, this.duration * 1_000, true)
    return counted !== null
  }

  protected _getRateLimiterRes(_key: string, points: number, counted: Counted): RateLimiterRes {
    const { hits, resetAfterMs } = counted
    const msBeforeNext = resetAfterMs > FOREVER_MS / 2 ? -1 : resetAfterMs
    return new RateLimiterRes(
      Math.max(0, this.points - hits),
      msBeforeNext,
      hits,
      hits === Number(points),
    )
  }
}

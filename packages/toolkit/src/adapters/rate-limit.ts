import { calls } from '../common/calls.generated.ts'
import { HearsayError } from '../common/errors.ts'
import type { Operation } from '../limiter/counts.ts'
import { count, type RateLimitOptions } from './rate-limit/count.ts'
import { checkHost } from './support/check-host.ts'

export type { RateLimitOptions } from './rate-limit/count.ts'
export { FastifyStore, type FastifyStoreOptions } from './rate-limit/fastify-store.ts'

interface Client {
  readonly totalHits: number
  readonly resetTime: Date
}

/**
 * A store for express-rate-limit that counts requests across all processes.
 *
 * ```ts
 * app.use(rateLimit({ windowMs: 60_000, limit: 100, store: new ExpressStore('api') }))
 * ```
 */
export class ExpressStore {
  /** express-rate-limit reads this prefix to detect a store that counts one request twice. */
  readonly prefix: string
  private readonly name: string
  private readonly options: RateLimitOptions
  private windowMs = 60_000
  private limit: unknown

  /** @param name stores with the same name share their counts, across all processes */
  constructor(name: string, options: RateLimitOptions = {}) {
    checkHost('express-rate-limit')
    if (typeof name !== 'string') {
      const text =
        "A store needs a name, such as new ExpressStore('api'). Stores with the same name share their counts."
      throw new HearsayError('ERR_CONFIG', text)
    }
    this.prefix = name
    calls.check('new ExpressStore', arguments)
    // Quote the name if it could collide with a counter name of the other rate-limit adapters. Also
    // quote it if it contains a line break, which is the separator between a name and a key.
    this.name = /^(flexible$|fastify($|[ :])|["#])|\n/.test(name) ? JSON.stringify(name) : name
    this.options = options ?? {}
  }

  /** Called by express-rate-limit with its options. Version 6 calls the limit `max`. */
  init({
    windowMs,
    limit,
    max,
  }: {
    readonly windowMs: number
    readonly limit?: unknown
    readonly max?: unknown
  }): void {
    this.windowMs = windowMs
    this.limit = limit ?? max
  }

  async increment(key: string): Promise<Client> {
    return await this.count(key, 1)
  }

  async get(key: string): Promise<Client> {
    return await this.count(key, 0)
  }

  async decrement(key: string): Promise<void> {
    await this.count(key, -1)
  }

  async resetKey(key: string): Promise<void> {
    await this.count(key, 0, 'delete')
  }

  private async count(key: string, cost: number, operation: Operation = 'add'): Promise<Client> {
    const { name, windowMs } = this
    const rule = { name: this.prefix, limit: this.limit }
    const { cluster, exact } = this.options
    const counter = { cluster, exact, name, key, windowMs, rule, hasNoBans: true }
    const { count: totalHits, resetAfterMs } = await count(counter, operation, cost)
    return { totalHits, resetTime: new Date(Date.now() + resetAfterMs) }
  }
}

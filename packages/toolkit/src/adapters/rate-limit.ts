import { HearsayError } from '../common/errors.ts'
import { count } from './rate-limit/count.ts'

interface Client {
  readonly totalHits: number
  readonly resetTime: Date
}

/**
 * Counts for express-rate-limit over all processes.
 *
 * ```ts
 * app.use(rateLimit({ windowMs: 60_000, limit: 100, store: new ExpressStore('api') }))
 * ```
 */
export class ExpressStore {
  /** express-rate-limit looks at it to find a store that counts one request twice. */
  readonly prefix: string
  private windowMs = 60_000

  /** @param name stores with the same name count together, at all processes */
  constructor(name: string) {
    if (typeof name !== 'string') {
      const text =
        "A store needs a name, such as new ExpressStore('api'): those with one name count together."
      throw new HearsayError('ERR_CONFIG', text)
    }
    this.prefix = name
  }

  init({ windowMs }: { readonly windowMs: number }): void {
    this.windowMs = windowMs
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
    await this.count(key, 0, true)
  }

  private async count(key: string, cost: number, anew = false): Promise<Client> {
    const what = { name: this.prefix, key, windowMs: this.windowMs }
    const { hits, resetAfterMs } = await count(what, cost, anew)
    return { totalHits: hits, resetTime: new Date(Date.now() + resetAfterMs) }
  }
}

type Told = (
  error: Error | null,
  result?: { readonly current: number; readonly ttl: number },
) => void

/**
 * Counts for @fastify/rate-limit over all processes.
 *
 * ```ts
 * await app.register(rateLimit, { max: 100, timeWindow: '1 minute', store: FastifyStore })
 * ```
 */
export class FastifyStore {
  private route = ''

  incr(key: string, told: Told, windowMs: number): void {
    this.count(key, 1, told, windowMs)
  }

  read(key: string, told: Told, windowMs: number): void {
    this.count(key, 0, told, windowMs)
  }

  decr(key: string, told: Told, windowMs: number): void {
    this.count(key, -1, told, windowMs)
  }

  /** A route with a limit of its own counts by itself. */
  child(options: object): FastifyStore {
    // Its types do not tell of it.
    const { routeInfo } = options as { routeInfo?: { method: unknown; url: string } }
    const store = new FastifyStore()
    store.route = `${this.route} ${String(routeInfo?.method)} ${String(routeInfo?.url)}`
    return store
  }

  private count(key: string, cost: number, told: Told, windowMs: number): void {
    count({ name: `fastify${this.route}`, key, windowMs }, cost).then(
      ({ hits, resetAfterMs }) => {
        told(null, { current: hits, ttl: resetAfterMs })
      },
      (error: unknown) => {
        told(error instanceof Error ? error : new Error(String(error)))
      },
    )
  }
}

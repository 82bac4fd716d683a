import { isError } from '@hearsay/memberlist/internal'
import { calls } from '../../common/calls.generated.ts'
import { count, type RateLimitOptions } from './count.ts'
import { Serving } from './serving.ts'

export interface FastifyStoreOptions extends RateLimitOptions {
  /**
   * Registrations of the plugin with the same name share their counts, across all processes.
   * Default: a name that is derived from the registration's limit and time window.
   */
  readonly name?: string | undefined
}

/** The settings that @fastify/rate-limit passes to a store. Its types do not declare them. */
interface Settings {
  readonly max?: unknown
  readonly timeWindow?: unknown
  readonly continueExceeding?: boolean
  readonly exponentialBackoff?: boolean
  readonly routeInfo?: { readonly method?: unknown; readonly url?: string }
}

interface Hits {
  readonly current: number
  readonly ttl: number
}

type Callback = (error: Error | null, hits?: Hits) => void

/**
 * A child store shares its parent's `Serving`, which tracks whether the application has begun to
 * serve requests. This map passes it to the child, so that the public constructor needs no extra
 * parameter. The key is the child's options object.
 */
const servingByOptions = new WeakMap<FastifyStoreOptions, Serving>()

/**
 * The limit and window of the plugin's first unnamed registration. Unnamed registrations with these
 * values use the counter name `fastify`. Processes must agree on that name to share their counts.
 */
let firstRule: string | undefined

/**
 * A store for @fastify/rate-limit that counts requests across all processes.
 *
 * ```ts
 * await app.register(rateLimit, { max: 100, timeWindow: '1 minute', store: FastifyStore })
 * ```
 */
export class FastifyStore {
  private readonly settings: Settings
  private readonly cluster: RateLimitOptions['cluster']
  private readonly exact: boolean | undefined
  private readonly name: string
  /** The name for the command `hearsay limit`, such as `api` for the counter `fastify:"api"`. */
  private readonly label: string
  /** The number of child stores created so far for each route or rule. */
  private readonly children = new Map<string, number>()
  /**
   * Tracks whether the application has begun to serve requests. A store shares it with all its
   * child stores.
   */
  private readonly serving: Serving

  /** Returns a store class with these options, since the plugin calls the constructor itself. */
  static with(options: FastifyStoreOptions): new (settings?: object) => FastifyStore {
    calls.check('FastifyStore.with', arguments)
    const { name, cluster, exact } = options
    const chosen = {
      cluster,
      exact,
      ...(name !== undefined && { name: `fastify:${JSON.stringify(name)}` }),
    }
    return class extends FastifyStore {
      constructor(settings?: object) {
        super(settings, chosen)
      }
    }
  }

  constructor(settings: object = {}, options?: FastifyStoreOptions) {
    this.settings = settings
    this.serving = (options && servingByOptions.get(options)) ?? new Serving()
    this.cluster = options?.cluster
    this.exact = options?.exact
    this.name = options?.name ?? registrationName(ruleOf(settings))
    this.label = this.name.replace(/^fastify:"([^"\\]*)"/, '$1')
  }

  /**
   * Counts one request. Version 9 of the plugin passes `max` and `ban` as the last two arguments,
   * whereas later versions pass `timeWindow` and `max`.
   */
  incr(key: string, callback: Callback, third: number, fourth?: number): void {
    const { timeWindow, max } = this.settings
    const windowMs = typeof timeWindow === 'number' ? timeWindow : third
    const passedMax = third === windowMs && fourth !== -1 ? fourth : third
    report(this.hit(key, windowMs, typeof max === 'number' ? max : passedMax), callback)
  }

  read(key: string, callback: Callback, windowMs: number): void {
    report(this.count(key, 'add', 0, windowMs), callback)
  }

  decr(key: string, callback: Callback, windowMs: number): void {
    report(this.count(key, 'add', -1, windowMs), callback)
  }

  /**
   * Creates a store with its own counters, for a route or a call of `app.rateLimit()`. The store
   * must get the same name in every process. We derive the name from the route or, if there is
   * none, from the limit and window. Duplicate names are numbered in order of creation.
   *
   * An application may also call `app.rateLimit()` while it serves requests, in a different order
   * in each process. Those stores get no number, so they share their counters if their limit and
   * window match.
   */
  child(settings: object): FastifyStore {
    const { method, url } = (settings as Settings).routeInfo ?? {}
    const base = url === undefined ? ruleOf(settings) : `${String(method)} ${url}`
    const isNumbered = url !== undefined || !this.serving.hasBegun
    const earlier = isNumbered ? (this.children.get(base) ?? 0) : 0
    if (isNumbered) this.children.set(base, earlier + 1)
    const name = `${this.name} ${earlier === 0 ? '' : `#${earlier} `}${base}`
    const options = { cluster: this.cluster, exact: this.exact, name }
    servingByOptions.set(options, this.serving)
    return new FastifyStore(settings, options)
  }

  private async hit(key: string, windowMs: number, max: number | undefined): Promise<Hits> {
    const { continueExceeding = false, exponentialBackoff = false } = this.settings
    const hits = await this.count(key, 'add', 1, windowMs, max)
    const excess = hits.current - (max ?? hits.current)
    if (excess <= 0 || !(continueExceeding || exponentialBackoff)) return hits
    const factor = continueExceeding ? 1 : 2 ** (excess - 1)
    const ttl = Math.min(windowMs * factor, Number.MAX_SAFE_INTEGER)
    await this.count(key, 'extend', 0, ttl)
    return { current: hits.current, ttl }
  }

  private async count(
    key: string,
    operation: 'add' | 'extend',
    cost: number,
    windowMs: number,
    limit?: number,
  ): Promise<Hits> {
    const { cluster, exact, name } = this
    this.serving.counted()
    const rule = { name: this.label, limit: this.settings.max }
    // A window that is computed for each request may be long on purpose.
    const { exponentialBackoff, timeWindow } = this.settings
    const hasNoBans = exponentialBackoff !== true && timeWindow === windowMs
    const counter = { cluster, exact, name, key, windowMs, rule, limit, hasNoBans }
    const counted = await count(counter, operation, cost)
    return { current: counted.count, ttl: counted.existed || cost > 0 ? counted.resetAfterMs : 0 }
  }
}

function registrationName(rule: string): string {
  firstRule ??= rule
  return rule === firstRule ? 'fastify' : `fastify:${rule}`
}

function ruleOf({ max, timeWindow }: Settings): string {
  return [max, timeWindow].map((each) => (typeof each === 'number' ? each : 'computed')).join('/')
}

function report(counting: Promise<Hits>, callback: Callback): void {
  counting.then(
    (hits) => callback(null, hits),
    (error: unknown) => callback(isError(error) ? error : new Error(String(error))),
  )
}

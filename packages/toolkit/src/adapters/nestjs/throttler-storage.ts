import { shown } from '@hearsay/memberlist/internal'
import { calls } from '../../common/calls.generated.ts'
import { HearsayError } from '../../common/errors.ts'
import type { RateLimitOptions } from '../rate-limit/count.ts'
import { checkHost } from '../support/check-host.ts'
import { internalsOf } from '../support/internals.ts'
import { clusterOf } from '../support/options.ts'
import type { ThrottlerRecord } from './hit-log.ts'
import { hitKey, modulesByCluster } from './throttler-access.ts'
import { type Throttling, throttlingOf } from './throttling.ts'

/**
 * A storage for @nestjs/throttler that counts requests across all processes. It follows the same
 * rules as the built-in storage.
 *
 * ```ts
 * ThrottlerModule.forRoot({ throttlers, storage: new HearsayThrottlerStorage() })
 * ```
 */
export class HearsayThrottlerStorage {
  private readonly options: RateLimitOptions
  private throttling: Throttling | undefined

  constructor(options: RateLimitOptions = {}) {
    checkHost('@nestjs/throttler')
    calls.check('new HearsayThrottlerStorage', arguments)
    this.options = options ?? {}
  }

  /**
   * Nest calls this once `HearsayModule` has joined. From then on, this process also counts hits
   * for other processes.
   */
  async onModuleInit(): Promise<void> {
    await this.open()
  }

  /** @throws HearsayError ERR_CONFIG, ERR_CLOSED */
  async increment(
    key: string,
    ttl: number,
    limit: number,
    blockDuration: number,
    throttlerName: string,
  ): Promise<ThrottlerRecord> {
    const hit = {
      key: hitKey(throttlerName, key),
      ttlMs: finite('ttl', ttl),
      limit: finite('limit', limit),
      blockMs: finite('blockDuration', blockDuration),
      reserve: 0,
    }
    const throttling = this.throttling ?? (await this.open())
    throttling.access.add(throttlerName)
    return await throttling.hit(hit, this.options.exact !== false)
  }

  private async open(): Promise<Throttling> {
    const cluster = await clusterOf(this.options)
    this.throttling = throttlingOf(internalsOf(cluster))
    this.throttling.access.modules = modulesByCluster.get(cluster)
    return this.throttling
  }
}

/**
 * Converts an option to a finite number. Like Nest's own storage, it accepts numeric strings, such
 * as environment variables, and Infinity.
 */
function finite(option: string, given: number): number {
  const number = Math.min(Math.max(0, Number(given)), Number.MAX_SAFE_INTEGER)
  if (!Number.isNaN(number)) return number
  throw new HearsayError(
    'ERR_CONFIG',
    `The ${option} of a throttler must be a number, not: ${shown(given)}`,
  )
}

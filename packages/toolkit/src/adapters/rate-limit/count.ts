import { shown } from '@hearsay/memberlist'
import { HearsayError } from '../../common/errors.ts'
import { type LimitSource, type LimitState, windowState } from '../../diagnostics/limit-access.ts'
import type { Counted, Operation } from '../../limiter/counts.ts'
import type { Limiter } from '../../limiter/limiter.ts'
import { internalsOf } from '../support/internals.ts'
import { fitName } from '../support/names.ts'
import { type AdapterOptions, clusterOf } from '../support/options.ts'

/** A name travels with each of the takes that share a request. */
const MAX_NAME_BYTES = 1_024

export interface RateLimitOptions extends AdapterOptions {
  /**
   * With `false`, each process reserves part of what a client has left, and spends it without asking
   * the others. The limit still holds, but a client may be refused early. Default: true.
   */
  readonly exact?: boolean | undefined
}

/** What is counted over all processes. */
export interface What extends RateLimitOptions {
  readonly name: string
  readonly key: string
  readonly windowMs: number
  readonly rule: Rule
  /** The limit for this request, if the host tells it. Default: that of the rule. */
  readonly limit?: unknown
}

/** What `hearsay limit` has to know of a host's limiter. */
export interface Rule {
  /** The name that the application gave it. */
  readonly name: string
  /** It is no number if the host computes it for each request. */
  readonly limit: unknown
  /** What the host puts before each key. */
  readonly keyPrefix?: string
}

/** The host package decides what is too much, so refused requests count, too. */
export async function count(what: What, operation: Operation, cost: number): Promise<Counted> {
  // Hosts pass on what the application gave them. Redis takes the key 42 and the cost '2', so we do.
  const key = String(what.key)
  const amount = Number(cost)
  if (!Number.isFinite(amount)) {
    const text = `A rate limit counts numbers, not: ${shown(cost)}. Nothing was counted.`
    throw new HearsayError('ERR_CONFIG', text)
  }
  const name = `rate-limit:${fitName(what.name, MAX_NAME_BYTES)}`
  const rules = { limit: Number.MAX_SAFE_INTEGER, windowMs: Math.max(1, what.windowMs) }
  const internals = internalsOf(await clusterOf(what))
  const limiter = internals.limiter(name, rules)
  internals.limits.add(name + (what.rule.keyPrefix ?? ''), new HostLimit(limiter, what.rule))
  const { limit = what.rule.limit } = what
  const known = typeof limit === 'number' && limit > 0 ? limit : undefined
  if (what.exact !== false) return await limiter.count(key, operation, amount, known)
  return await limiter.countInexactly(key, operation, amount, known)
}

class HostLimit implements LimitSource {
  readonly name: string
  private readonly limiter: Limiter
  private readonly rule: Rule

  constructor(limiter: Limiter, rule: Rule) {
    this.name = rule.name
    this.limiter = limiter
    this.rule = rule
  }

  async read(key: string): Promise<LimitState> {
    const { limit, keyPrefix = '' } = this.rule
    const { count, existed, resetAfterMs } = await this.limiter.count(keyPrefix + key, 'add', 0)
    const isKnown = typeof limit === 'number' && limit >= 0 && Number.isFinite(limit)
    return windowState(count, isKnown ? limit : undefined, existed ? resetAfterMs : 0)
  }

  reset(key: string): Promise<void> {
    return this.limiter.resetHere((this.rule.keyPrefix ?? '') + key)
  }
}

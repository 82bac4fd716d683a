import { shown } from '@hearsay/memberlist/internal'
import { HearsayError } from '../../common/errors.ts'
import { type LimitSource, type LimitState, windowState } from '../../diagnostics/limit-access.ts'
import { type Counted, type Operation, outlasts } from '../../limiter/counts.ts'
import type { Limiter } from '../../limiter/limiter.ts'
import { internalsOf } from '../support/internals.ts'
import { fitName } from '../support/names.ts'
import { type AdapterOptions, clusterOf } from '../support/options.ts'

/**
 * Limiter names above this size are hashed. A batched request repeats the name for every call, so a
 * long name would make it large.
 */
const MAX_NAME_BYTES = 1_024

export interface RateLimitOptions extends AdapterOptions {
  /**
   * With `false`, each process reserves part of a client's remaining allowance, and uses it without
   * asking the other processes. The limit still holds, but a client may be refused early. Default:
   * true.
   */
  readonly exact?: boolean | undefined
}

/** Identifies the counter to update, which all processes share. */
export interface Counter extends RateLimitOptions {
  readonly name: string
  readonly key: string
  readonly windowMs: number
  readonly rule: Rule
  /** The limit for this request, if the library passes it. Default: the rule's limit. */
  readonly limit?: unknown
  /**
   * True if the library never makes a window longer than `windowMs`, as a ban would. A longer window
   * then stems from an earlier deploy's rule, and is shortened.
   */
  readonly hasNoBans?: boolean
}

/** The details of a library's limiter that the command `hearsay limit` needs. */
export interface Rule {
  /** The name that the application gave the limiter, or a default such as `flexible`. */
  readonly name: string
  /** The limit. It is not a number if the library computes it for each request. */
  readonly limit: unknown
  /** The prefix that the library adds to each key. */
  readonly keyPrefix?: string
}

/**
 * Updates a counter, even beyond its limit. The adapted library compares the count with the limit
 * itself, so refused requests are counted too.
 */
export async function count(
  counter: Counter,
  operation: Operation,
  cost: number,
): Promise<Counted> {
  // Libraries pass on the application's values unchecked. Their Redis stores accept the key 42 and
  // the cost '2', so we accept them too.
  const key = String(counter.key)
  const amount = Number(cost)
  if (!Number.isFinite(amount)) {
    const text = `The points for a rate limit must be a finite number, not: ${shown(cost)}. Nothing was counted.`
    throw new HearsayError('ERR_CONFIG', text)
  }
  const name = `rate-limit:${fitName(counter.name, MAX_NAME_BYTES)}`
  const rules = { limit: Number.MAX_SAFE_INTEGER, windowMs: Math.max(1, counter.windowMs) }
  const internals = internalsOf(await clusterOf(counter))
  const limiter = internals.limiter(name, rules)
  internals.limits.add(name + (counter.rule.keyPrefix ?? ''), new HostLimit(limiter, counter.rule))
  const { limit = counter.rule.limit } = counter
  const known = typeof limit === 'number' && limit > 0 ? limit : undefined
  const counted = await (counter.exact === false
    ? limiter.countInexactly(key, operation, amount, known)
    : limiter.count(key, operation, amount, known))
  if (counter.hasNoBans !== true || operation === 'extend' || !outlasts(counted, rules.windowMs))
    return counted
  await count(counter, 'extend', 0)
  return { ...counted, resetAfterMs: rules.windowMs }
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

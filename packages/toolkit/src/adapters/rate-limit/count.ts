import { HearsayError } from '../../common/errors.ts'
import type { Counted, Operation } from '../../limiter/counts.ts'
import { internalsOf } from '../support/internals.ts'
import { fitName } from '../support/names.ts'
import { type AdapterOptions, clusterOf } from '../support/options.ts'

/** A name travels with each of the takes that share a request. */
const MAX_NAME_BYTES = 1_024

/** What is counted over all processes. */
export interface What extends AdapterOptions {
  readonly name: string
  readonly key: string
  readonly windowMs: number
}

/** The host package decides what is too much, so refused requests count, too. */
export async function count(what: What, operation: Operation, cost: number): Promise<Counted> {
  // Hosts pass on what the application gave them. Redis takes the key 42 and the cost '2', so we do.
  const key = String(what.key)
  const amount = Number(cost)
  if (!Number.isFinite(amount)) {
    const text = `A rate limit counts numbers, not: ${String(cost).slice(0, 50)}. Nothing was counted.`
    throw new HearsayError('ERR_CONFIG', text)
  }
  const name = `rate-limit:${fitName(what.name, MAX_NAME_BYTES)}`
  const rules = { limit: Number.MAX_SAFE_INTEGER, windowMs: Math.max(1, what.windowMs) }
  return await internalsOf(await clusterOf(what))
    .limiter(name, rules)
    .count(key, operation, amount)
}

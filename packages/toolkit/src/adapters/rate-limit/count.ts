import { HearsayError } from '../../common/errors.ts'
import { joinCluster } from '../../join-cluster.ts'
import { internalsOf } from '../support/internals.ts'

/** The host package decides what is too much, so refused requests count, too. */
const NO_LIMIT = Number.MAX_SAFE_INTEGER

export interface Counted {
  readonly hits: number
  readonly resetAfterMs: number
}

/** What is counted over all processes. */
export interface What {
  readonly name: string
  readonly key: string
  readonly windowMs: number
}

/**
 * @param cost 0 only looks; below 0 gives back
 * @param anew forgets what was counted before
 */
export async function count(
  { name, key, windowMs }: What,
  cost: number,
  anew = false,
): Promise<Counted> {
  // Hosts pass on what the application gave them. Redis takes the key 42 and the cost '2', so we do.
  const amount = Number(cost)
  if (!Number.isFinite(amount)) {
    const text = `A rate limit counts numbers, not: ${String(cost).slice(0, 50)}. Nothing was counted.`
    throw new HearsayError('ERR_CONFIG', text)
  }
  const cluster = await joinCluster()
  const limiter = internalsOf(cluster).limiter(`rate-limit:${name}`, { limit: NO_LIMIT, windowMs })
  const { allowed, remaining, resetAfterMs } = await limiter.count(String(key), amount, anew)
  // More than can be counted takes all that is left.
  if (!allowed) await limiter.count(String(key), remaining)
  return { hits: allowed ? NO_LIMIT - remaining : NO_LIMIT, resetAfterMs }
}

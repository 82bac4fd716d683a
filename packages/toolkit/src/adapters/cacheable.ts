import type { Cacheable } from 'cacheable'
import { calls } from '../common/calls.generated.ts'
import { HearsayError } from '../common/errors.ts'
import { attach, checkMethods } from './cacheable/attach.ts'
import { CacheSync } from './cacheable/sync.ts'
import { reportAllChanges } from './cacheable/unreported.ts'
import { checkHost } from './support/check-host.ts'
import type { AdapterOptions } from './support/options.ts'

checkHost('cacheable')

/**
 * Keeps the in-memory caches of all processes in sync. A process that may have missed a change
 * clears its own cache.
 *
 * ```ts
 * const cache = inStep(new Cacheable({ namespace: 'prices' }))
 * ```
 */
export function inStep<Cache extends { readonly sync: unknown }>(
  cache: Cache,
  options: AdapterOptions = {},
): Cache {
  calls.check('inStep', arguments)
  if (!('sync' in cache)) {
    throw new HearsayError('ERR_CONFIG', 'inStep needs a cache: `inStep(new Cacheable())`.')
  }
  const host = cache as unknown as Cacheable
  checkMethods(host)
  const sync = new CacheSync(host, options ?? {})
  attach(host, sync)
  reportAllChanges(host, sync)
  return cache
}

import type { Cacheable, CacheableSync } from 'cacheable'
import { HearsayError } from '../../common/errors.ts'
import type { CacheSync } from './sync.ts'

const TAG_METHODS = ['getTags', 'invalidateTags', 'removeKey', 'setKeyTags'] as const

/**
 * Throws unless the cache has the methods that we call. Some of those calls run in the background,
 * where a missing method would go unnoticed.
 * @throws HearsayError ERR_CONFIG
 */
export function checkMethods({ tags }: Partial<Cacheable>): void {
  const missing = TAG_METHODS.find((name) => typeof tags?.[name] !== 'function')
  if (missing === undefined) return
  throw new HearsayError(
    'ERR_CONFIG',
    `inStep needs cache.tags.${missing}, which this release of cacheable does not have.`,
  )
}

/**
 * Makes the cache report its changes to `sync`. cacheable keeps private state for each instance of
 * its class `CacheableSync`, so we give the cache a real instance that has no message provider. We
 * do not import that class, because an application may load it twice: with `import` and `require`.
 */
export function attach(cache: Cacheable, sync: CacheSync): void {
  const Host = hostClassOf(cache)
  const own = new Host({ sync: { qified: [] } }).sync as CacheableSync
  own.publish = (event, item) => sync.publish(event, item)
  own.qified.disconnect = () => Promise.resolve(sync.close())
  cache.sync = own
}

/** Returns the class `Cacheable`. A subclass's constructor may take other arguments. */
function hostClassOf(object: object): typeof Cacheable {
  const parent = Object.getPrototypeOf(object) as object
  return 'sync' in parent ? hostClassOf(parent) : (object.constructor as typeof Cacheable)
}

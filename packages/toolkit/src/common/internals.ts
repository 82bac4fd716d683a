const key = Symbol.for('hearsay.internals')
const shared = globalThis as { [key]?: WeakMap<object, unknown> }
shared[key] ??= new WeakMap()

/**
 * The internal API that adapters use, by cluster. The map is stored on `globalThis`, because with
 * Next.js or hot reload an adapter may get a cluster that another copy of this package created.
 */
export const internalsByCluster: WeakMap<object, unknown> = shared[key]

const key = Symbol.for('hearsay.internals')
const shared = globalThis as { [key]?: WeakMap<object, unknown> }
shared[key] ??= new WeakMap()

/**
 * What adapters use of each cluster. It is kept on the process, because Next.js and hot reload give an
 * adapter a cluster that another copy of this package has created.
 */
export const internalsByCluster: WeakMap<object, unknown> = shared[key]

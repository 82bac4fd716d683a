// Turns on Node's compile cache. Without it, each process of a test would strip and compile
// the same files again.
//   node --import ./scripts/compile-cache.mjs program.ts
import { enableCompileCache, flushCompileCache } from 'node:module'

enableCompileCache(`${import.meta.dirname}/../node_modules/.cache/compiled`)
// Node writes the cache at exit, but tests kill most of their processes.
setImmediate(flushCompileCache)

import { getHeapStatistics } from 'node:v8'
import { isMainThread, resourceLimits } from 'node:worker_threads'

const MIB = 1024 * 1024

let limitBytes: number | undefined

/** Returns the maximum size of the old generation of this thread's heap, in bytes. */
export function heapLimit(): number {
  limitBytes ??= Math.min(getHeapStatistics().heap_size_limit, configuredMiB() * MIB)
  return limitBytes
}

/**
 * Returns the configured size of the old generation. V8's `heap_size_limit` is too high, because it
 * includes the young generation: up to 192 MiB that cannot hold long-lived data.
 */
function configuredMiB(): number {
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')
  const flag = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]
  const ofThread = isMainThread ? undefined : resourceLimits.maxOldGenerationSizeMb
  return Number(flag ?? ofThread) || Number.POSITIVE_INFINITY
}

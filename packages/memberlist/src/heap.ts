import { getHeapStatistics } from 'node:v8'
import { isMainThread, resourceLimits } from 'node:worker_threads'

const MIB = 1024 * 1024

let limitBytes: number | undefined

/** What the old generation of this thread's heap may grow to. */
export function heapLimit(): number {
  limitBytes ??= Math.min(getHeapStatistics().heap_size_limit, configuredMiB() * MIB)
  return limitBytes
}

/** V8's figure includes the young generation, up to 192 MiB in which nothing can stay. */
function configuredMiB(): number {
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')
  const flag = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]
  const ofThread = isMainThread ? undefined : resourceLimits.maxOldGenerationSizeMb
  return Number(flag ?? ofThread) || Number.POSITIVE_INFINITY
}

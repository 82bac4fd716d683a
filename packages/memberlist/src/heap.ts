import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { isMainThread, resourceLimits } from 'node:worker_threads'

const MIB = 1024 * 1024
const PERCENTAGE = /--max[-_]old[-_]space[-_]size[-_]percentage[= ]+"?([\d.]+)/g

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
  // The percentage overrides a size, whichever flag comes first.
  const percentage = [...flags.matchAll(PERCENTAGE)].at(-1)?.[1]
  if (percentage !== undefined) return Math.floor((machineMiB() * Number(percentage)) / 100)
  const flag = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]
  const ofThread = isMainThread ? undefined : resourceLimits.maxOldGenerationSizeMb
  return Number(flag ?? ofThread) || Number.POSITIVE_INFINITY
}

/** The memory of the container, or of the machine if there is no limit. */
function machineMiB(): number {
  // Without a limit, `constrainedMemory` is 0 or 2^64 - 1.
  const limit = process.constrainedMemory()
  return Math.floor((limit > 0 && limit < 2 ** 64 ? limit : totalmem()) / MIB)
}

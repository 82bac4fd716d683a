import { randomFillSync } from 'node:crypto'
import { heapLimit, LONGEST_TIMEOUT_MS, realTimers } from '@hearsay/memberlist/internal'
import { LinkNode } from '@hearsay/memberlist/links'
import { applicationClock } from './application-clock.ts'
import type { Runtime } from './runtime.ts'

const { setInterval, clearInterval, nextTick } = realTimers
const resolved = Promise.resolve()

/** The runtime of a real process. */
export function nodeRuntime(startMember: Runtime['startMember']): Runtime {
  // The timer does nothing. Calling its `ref` and `unref` is the cheapest way to control whether
  // the process stays alive.
  const timer = setInterval(() => undefined, LONGEST_TIMEOUT_MS).unref()
  return {
    clock: applicationClock(),
    heapBytes: heapLimit(),
    random,
    afterPromises,
    startMember,
    openLinks: (options) => LinkNode.open(options),
    setActivity: (activity) => {
      if (activity === 'stopped') clearInterval(timer)
      else if (activity === 'idle') timer.unref()
      else timer.ref()
    },
  }
}

/**
 * Runs the task after all pending microtasks. This works because a `nextTick` requested from a
 * microtask runs only when the microtask queue is empty.
 */
export function afterPromises(task: () => void): void {
  void resolved.then(() => nextTick(task))
}

const pool = new Uint32Array(256)
let unused = 0

/**
 * A replacement for `Math.random`, which applications may seed or mock. Instance ids come from this
 * function, and must be unique.
 */
function random(): number {
  if (unused === 0) unused = randomFillSync(pool).length
  return pool[--unused] / 2 ** 32
}

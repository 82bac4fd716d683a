import { Memory } from '../../src/node/load/memory.ts'
import { Slices } from '../../src/node/load/slices.ts'
import { afterPromises } from '../../src/runtime/node-runtime.ts'

/** The mechanisms that a node shares with its parts, for a test of one part. */
export function nodeParts(clock, heapBytes = 2 ** 32, logger = { warn: () => undefined }) {
  return {
    clock,
    memory: new Memory(heapBytes, clock, logger),
    slices: new Slices(clock, clock.afterPromises ?? afterPromises),
  }
}

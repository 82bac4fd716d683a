import { randomInt } from 'node:crypto'
import { type Clock, systemClock } from '@hearsay/memberlist/internal'

/** Where a store gets time, timers and randomness: from the machine, or from a simulation. */
export interface KvRuntime {
  readonly clock: Clock
  /** Returns a number from 0 up to, but not including, 1. */
  random(): number
}

export const systemRuntime: KvRuntime = {
  clock: systemClock,
  random: () => randomInt(2 ** 47) / 2 ** 47,
}

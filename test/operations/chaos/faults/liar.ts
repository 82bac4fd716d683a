import { setTimeout as sleep } from 'node:timers/promises'
import type { Fault } from './fault.ts'
import { runOutside } from './program.ts'

/** What it said last may still go round. */
const AFTERMATH_MS = 3_000

/**
 * A member that has the key tells lies about the store. It can write what it likes, so what was
 * written until it is gone may be overwritten; everything after that must hold as ever.
 */
export const liar: Fault = {
  draw: () => ({ who: ['liar'], how: {} }),
  async strike(world, _step, over) {
    const { key, ledger, members, outsider } = world
    const seeds = members.map(({ gossip }) => gossip)
    const stop = runOutside(world, 'liar.mjs', outsider.address, key, ...seeds)
    await over
    await stop()
    await sleep(AFTERMATH_MS)
    ledger.liarWasHere()
  },
}

import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

const WORK_MS = 300

/** A lock with `ifAvailable` ends every call, and is free for every process once nobody uses it. */
export function freeLocks(context: Context): Checker {
  const { fleet, fail } = context
  const waiting = new Set<Replica>()

  const tryLock = ({ cluster, process }: Replica): Promise<true | undefined> => {
    const work = (): Promise<true> =>
      new Promise((resolve) => process.runtime.clock.after(WORK_MS, () => resolve(true)))
    return cluster.lock('if available', work, { ifAvailable: true })
  }

  const failed = allowing(context, 'ERR_TIMEOUT', 'ERR_CLOSED', 'ERR_LEASE_LOST')
  const load = async (replica: Replica): Promise<void> => {
    if (waiting.has(replica)) return
    waiting.add(replica)
    await tryLock(replica).catch(failed)
    waiting.delete(replica)
  }

  return {
    attach: (replica) => fleet.repeat(replica, 4_000, () => load(replica)),
    unsettled: () => {
      const caller = fleet.running.find((each) => waiting.has(each))
      return caller && `a call of ${caller.id} has not ended`
    },
    // A holder that crashed, or whose release was lost, keeps the lock until its lease has run out.
    probe: async () => {
      const { running, world, plan } = fleet
      const deadline = fleet.now + 2 * fleet.longestLeaseMs + 10_000
      for (const replica of running) {
        while ((await tryLock(replica)) !== true) {
          if (fleet.now > deadline) return fail(`${replica.id} does not get the free lock`)
          await world.advance(500 + plan.roundTripMs)
        }
      }
    },
  }
}

import { ids, type Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'
import { Holders } from './holders.ts'

/** One process holds a lock at a time, and no waiter starves. */
export function locks(context: Context): Checker {
  const { fleet, draws } = context
  const holders = new Holders(context, 'lock')
  const waiting = new Set<Replica>()
  return {
    attach: (replica) => {
      fleet.repeat(replica, 5_000, async () => {
        if (waiting.has(replica)) return
        waiting.add(replica)
        const durationMs = draws.pick([10, 300, 3_000])
        await replica.cluster
          .lock('invoice', ({ signal }) => holders.hold(replica, signal, durationMs))
          .catch(allowing(context, 'ERR_LEASE_LOST', 'ERR_CLOSED'))
        waiting.delete(replica)
      })
    },
    tick: () => holders.check(),
    unsettled: () => {
      const starving = fleet.running.filter((each) => waiting.has(each))
      return starving.length === 0 ? undefined : `${ids(starving)} still waits for the lock`
    },
  }
}

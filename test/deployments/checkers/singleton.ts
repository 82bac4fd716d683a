import type { Checker, Context } from './checker.ts'
import { Holders } from './holders.ts'

/** A singleton never runs twice at once, and runs once in a cluster that has recovered. */
export function singleton(context: Context): Checker {
  const holders = new Holders(context, 'singleton')
  return {
    attach: (replica) => {
      replica.cluster.singleton('outbox', ({ signal }) => {
        context.fleet.emit('singleton', replica, signal)
        return holders.hold(replica, signal)
      })
    },
    tick: () => holders.check(),
    unsettled: () => {
      const { length } = holders.active
      return length === 1 ? undefined : `the singleton runs ${length} times`
    },
  }
}

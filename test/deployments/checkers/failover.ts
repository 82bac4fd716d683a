import { ids } from '../fleet.ts'
import type { Checker, Context } from './checker.ts'
import { Holders } from './holders.ts'

/** After a crash, a power loss or a split with `minimum`, a singleton moves in the promised time. */
export function failover(context: Context): Checker {
  const { fleet, fail } = context
  // The singleton checker reports overlaps.
  const holders = new Holders({ ...context, fail: () => undefined }, 'timed singleton')
  let expected: (() => boolean) | undefined
  fleet.on('failover', (gone, withinMs) => {
    const hasMoved = (): boolean => holders.active.some((each) => !gone.includes(each))
    expected = hasMoved
    fleet.world.after(withinMs, () => {
      if (expected !== hasMoved || hasMoved()) return
      fail(`the singleton did not move from ${ids(gone)} within ${withinMs} ms`)
    })
  })
  return {
    attach: (replica) => {
      replica.cluster.singleton('timed', ({ signal }) => holders.hold(replica, signal))
    },
    tick: () => {
      if (expected?.()) expected = undefined
    },
    unsettled: () => (holders.active.length === 0 ? 'the singleton does not run' : undefined),
  }
}

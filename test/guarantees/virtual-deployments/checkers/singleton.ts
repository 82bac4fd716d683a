import type { Lease } from '../../../../packages/toolkit/src/index.ts'
import type { Replica } from '../fleet.ts'
import type { Checker, Context } from './checker.ts'
import { Holders } from './holders.ts'

const NAME = 'outbox'

/**
 * A singleton never runs twice at once, and runs once in a cluster that has
 * recovered. An abort that the application did not ask for is logged.
 */
export function singleton(context: Context): Checker {
  const { fleet, fail } = context
  const holders = new Holders(context, 'singleton')

  const run = async (replica: Replica, lease: Lease): Promise<void> => {
    const { warnings, runtime } = replica.process
    const before = warnings.length
    fleet.emit('singleton', replica, lease.signal)
    if (!(await holders.hold(replica, lease))) return
    runtime.clock.after(100, () => {
      if (warnings.slice(before).some((text) => text.includes(`"${NAME}"`))) return
      fail(`the singleton was aborted at ${replica.id} without a warning`)
    })
  }

  return {
    attach: (replica) => void replica.cluster.singleton(NAME, (lease) => run(replica, lease)),
    tick: () => {
      holders.check()
      for (const each of fleet.running) holders.checkVacancy(each, 0)
    },
    unsettled: () => {
      const { length } = holders.active
      return length === 1 ? undefined : `the singleton runs ${length} times`
    },
  }
}

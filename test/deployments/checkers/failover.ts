import { ids, isAlive, type Replica } from '../fleet.ts'
import type { Checker, Context } from './checker.ts'

/** After a crash, a power loss or a split with `minimum`, the singleton moves in the promised time. */
export function failover({ fleet, fail }: Context): Checker {
  const runs: { readonly replica: Replica; readonly signal: AbortSignal }[] = []
  fleet.on('singleton', (replica, signal) => runs.push({ replica, signal }))
  fleet.on('failover', (gone, withinMs) => {
    const before = runs.length
    const holder = runs.findLast(({ replica, signal }) => isAlive(replica) && !signal.aborted)
    if (holder !== undefined && !gone.includes(holder.replica)) return
    fleet.world.after(withinMs, () => {
      if (runs.slice(before).some(({ replica }) => !gone.includes(replica))) return
      fail(`the singleton did not move from ${ids(gone)} within ${withinMs} ms`)
    })
  })
  return {}
}

import { ids, isAlive, type Replica } from '../fleet.ts'
import type { Checker, Context } from './checker.ts'

/** The steps of a take-over, on a slow network. */
const ROUND_TRIPS = 10

/**
 * After a crash, a power loss or a split with `minimum`, the singleton moves in the promised time.
 * It does not keep going to a process that keeps crashing.
 */
export function failover({ fleet, excuses, fail }: Context): Checker {
  const runs: { readonly replica: Replica; readonly signal: AbortSignal }[] = []
  fleet.on('singleton', (replica, signal) => runs.push({ replica, signal }))
  fleet.on('failover', (gone, promisedMs) => {
    const before = runs.length
    const withinMs = promisedMs + ROUND_TRIPS * fleet.plan.roundTripMs
    const holder = runs.findLast(({ replica, signal }) => isAlive(replica) && !signal.aborted)
    if (holder !== undefined && !gone.includes(holder.replica)) return
    const { troubles } = fleet
    fleet.world.after(withinMs, () => {
      if (runs.slice(before).some(({ replica }) => !gone.includes(replica))) return
      if (troubles.length > 1) excuses.use('failoverInFaults')
      else fail(`the singleton did not move from ${ids(gone)} within ${withinMs} ms`)
    })
  })
  fleet.on('looped', (restarts) => {
    const { episode, running, plan } = fleet
    const chosen = restarts.filter((each) => runs.some(({ replica }) => replica === each))
    if (chosen.length <= 1) return
    const hasTooFew = running.length < Math.max(2, plan.minimum)
    if (episode.faults.length > 0 || hasTooFew) excuses.use('crashLoopChosen')
    else fail(`the singleton went to ${ids(chosen)} of a crash loop`)
  })
  return {}
}

import type { Taken } from '../../../../packages/toolkit/src/index.ts'
import { Limiters } from '../../../../packages/toolkit/src/limiter/limiters.ts'
import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'
import { limitBound } from './limit-bound.ts'
import { reserves } from './reserves.ts'

const LIMIT = 3
/** A take waits for 50 ms and three measured round trips, here on a slow clock. */
const LONGEST_TAKE_MS = 55
const ROUND_TRIPS = 3.1

/** A limit holds over all processes, counts survive a graceful deploy, and a take never waits long. */
export function limiter(context: Context): Checker {
  const { fleet, excuses, draws, fail } = context
  const inexact = reserves(context)
  const bound = limitBound(context)
  let counted: string[] = []
  let countedAt = 0
  fleet.on('ended', ([{ state }]) => {
    if (state === 'crashed') counted = []
  })

  const take = async (replica: Replica, key: string): Promise<Taken> => {
    const askedAt = fleet.now
    const { node } = replica.process
    const beforeMs = node.use(Limiters).longestRoundTripMs
    const { joined } = node.view
    const logins = replica.cluster.limiter('logins', { limit: LIMIT, windowMs: 3_600_000 })
    const taken = await logins.take(key)
    const tookMs = Math.round(fleet.now - Math.max(askedAt, replica.stall.until))
    const measuredMs = Math.max(beforeMs, node.use(Limiters).longestRoundTripMs)
    const longestMs = LONGEST_TAKE_MS + ROUND_TRIPS * Math.max(measuredMs, fleet.plan.roundTripMs)
    // While its key moves, a take may wait for the former owner and then for the next.
    const hasMoved = replica.state !== 'running' || joined !== node.view.joined
    if (tookMs > (hasMoved ? 2 : 1) * longestMs) fail(`a take at ${replica.id} took ${tookMs} ms`)
    else if (tookMs > longestMs) excuses.use('takeOfMovingKey')
    return taken
  }

  const expectAllowed = async (key: string, expected: number): Promise<void> => {
    let allowed = 0
    for (let tries = 0; tries <= expected; tries++) {
      if ((await take(draws.pick(fleet.running), key)).allowed) allowed++
    }
    if (allowed !== expected) fail(`"${key}" was allowed ${allowed} times, not ${expected}`)
  }

  return {
    attach: (replica) => {
      const failed = allowing(context)
      fleet.repeat(replica, 4_000, () => {
        take(replica, `client ${draws.below(50)}`).catch(failed)
        bound.load(replica).catch(failed)
      })
      inexact.attach(replica)
    },
    tick: bound.tick,
    unsettled: () => {
      const views = fleet.running.map(({ process }) => process.node.use(Limiters).peers.view)
      return new Set(views).size > 1 ? 'the owners differ' : undefined
    },
    probe: async () => {
      await bound.probe()
      // Over a slow network, each caller counts for itself.
      if (fleet.plan.roundTripMs > 10) return
      if (fleet.troubles.length === 0 && !excuses.wereAllLost(countedAt)) {
        for (const key of counted) await expectAllowed(key, LIMIT - 1)
      }
      countedAt = Math.floor(fleet.now)
      await expectAllowed(`new at ${countedAt}`, LIMIT)
      counted = Array.from({ length: 6 }, (_, index) => `counted at ${countedAt} #${index}`)
      for (const key of counted) await take(draws.pick(fleet.running), key)
      await inexact.probe()
    },
  }
}

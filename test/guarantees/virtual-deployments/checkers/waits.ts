import type { Fleet, Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

/** One blocked process holds up the others for 10 s, and for the time until they hear of it. */
const BLOCKED_MS = 11_000
/** Without any fault, a call may have to wait for its process to compare stores with another. */
const CALM_MS = 2_000
const ROUND_TRIPS = 10
/** The first process waits this long if stale DNS lists addresses that refuse. */
const REFUSED_MS = 6_000
/** A joining process repeats its lookup this often. */
const LOOKUP_MS = 1_000

/** How long a call of this replica may wait for a decision in the present episode. */
export function longestWaitMs(fleet: Fleet, caller: Replica): number {
  const { troubles, plan, episode, running, sizeBefore } = fleet
  const travelMs = ROUND_TRIPS * plan.roundTripMs
  if (fleet.isMoving || (episode.change !== undefined && plan.minimum > 1)) return Infinity
  if (troubles.length === 0) {
    if (episode.change === 'rolling deploy' && sizeBefore === 1) return Infinity
    const isFirst = episode.change === 'one restart' && sizeBefore === 1 && fleet.store !== 'named'
    // At a new address, the first process waits until DNS lists it.
    const staleMs = Math.max(REFUSED_MS, plan.dnsLagMs + LOOKUP_MS)
    return CALM_MS + travelMs + (isFirst && plan.dnsLagMs > 0 ? staleMs : 0)
  }
  const blocked = fleet.onlyBlocked
  const isPromised = blocked !== undefined && blocked !== caller && running.length > plan.minimum
  return isPromised ? BLOCKED_MS + travelMs : Infinity
}

/** A claim or a free lock is decided soon, also while one other process is blocked or cut off. */
export function waits(context: Context): Checker {
  const { fleet, excuses, draws, fail } = context
  let count = 0

  const call = async (replica: Replica): Promise<void> => {
    const { id, cluster } = replica
    if (fleet.convergedAt === 0 || !cluster.health().ready) return
    const askedAt = fleet.now
    const { troubles } = fleet
    const name = `free ${++count}`
    const isClaim = draws.chance(0.5)
    await (isClaim ? cluster.claim(name, { ttlMs: 100_000 }) : cluster.lock(name, () => undefined))
    const copiedAt = isClaim ? askedAt : (fleet.bulk.copyingAt.get(id) ?? askedAt)
    const tookMs = Math.round(fleet.now - Math.max(askedAt, copiedAt))
    if (replica.state !== 'running' || troubles !== fleet.troubles || fleet.isMoving) return
    const waitedMs = tookMs - ROUND_TRIPS * fleet.plan.roundTripMs
    if (tookMs > longestWaitMs(fleet, replica)) {
      fail(`a ${isClaim ? 'claim' : 'free lock'} at ${id} took ${tookMs} ms`)
    } else if (troubles.length === 0 && waitedMs > CALM_MS) excuses.use('slowWithTooFew')
    else if (waitedMs > BLOCKED_MS) excuses.use('slowInFault')
  }

  const failed = allowing(context, 'ERR_LEASE_LOST', 'ERR_CLOSED')
  fleet.on('decides', (caller, withinMs) => {
    const options = { ttlMs: 100_000, timeoutMs: withinMs }
    caller.cluster.claim(`free ${++count}`, options).then((isWon) => {
      if (!isWon) fail(`${caller.id} could not decide a claim within ${withinMs} ms`)
    }, failed)
  })

  /** After a move, new locks may wait for one lease. */
  const probe = async (): Promise<void> => {
    const limitMs = fleet.longestLeaseMs + CALM_MS + ROUND_TRIPS * fleet.plan.roundTripMs
    const locks = fleet.running.map(({ cluster }) =>
      cluster.lock(`free ${++count}`, () => undefined).catch(allowing(context)),
    )
    const late = new Promise((resolve) => fleet.world.after(limitMs, () => resolve('late')))
    if ((await Promise.race([Promise.all(locks), late])) === 'late') {
      fail(`afterwards, a free lock took more than ${limitMs} ms`)
    }
  }

  return {
    attach: (replica) => fleet.repeat(replica, 6_000, () => call(replica).catch(failed)),
    probe,
  }
}

import type { Lease } from '../../../../packages/toolkit/src/index.ts'
import { Leasing } from '../../../../packages/toolkit/src/leases/leasing.ts'
import { SharedWrites } from '../../../../packages/toolkit/src/node/shared-writes.ts'
import type { Excuse } from '../excuse-names.ts'
import { type Fleet, ids, type Replica } from '../fleet.ts'
import { STUCK_MS } from '../outages.ts'
import type { Plan } from '../plan.ts'
import { allowing, type Checker, type Context } from './checker.ts'
import { Holders } from './holders.ts'

export const LOCK = 'invoice'
/** Calls that are closer together than this and two round trips may arrive in either order. */
const SAME_TIME_MS = 20
/** A link has the data of two round trips and this time in flight, give or take a few packets. */
const IN_FLIGHT_MS = 250
const FEW_PACKETS_BYTES = 4_096
/** A holder needs this many of its steps to fetch writes, unless they make it count as lost. */
const FETCH_STEPS = 4

interface Call {
  readonly at: number
  /** The backlog on the caller's lines at that time. */
  readonly backlogMs: number
}

/** How much longer a call travels on a full line, behind the bytes that have already been sent. */
function queueingMs({ line, roundTripMs }: Plan): number {
  if (line === undefined) return 0
  return line.queueMs + 2 * roundTripMs + IN_FLIGHT_MS + (8 * FEW_PACKETS_BYTES) / line.kbitPerPeer
}

/** By how much the first call is ahead of the second, beyond the usual time that a request travels. */
function leadMs({ plan, bulk }: Fleet, firstAt: number, secondAt: number): number {
  const travelMs = 2 * plan.roundTripMs + (firstAt <= bulk.drainedAt ? queueingMs(plan) : 0)
  return secondAt - firstAt - SAME_TIME_MS - travelMs
}

/** How long the fullest line from the caller to a peer needs for the bytes that it already has. */
function backlogMs({ world, running }: Fleet, caller: Replica): number {
  const times = running.map(({ process }) => {
    const line = world.network.lineOf(caller.process.machine.index, process.machine.index)
    if (line?.hasBacklog !== true) return 0
    return (8 * [...line.flows].reduce((sum, { bytes }) => sum + bytes, 0)) / line.kbitPerSecond
  })
  return Math.max(0, ...times)
}

export function excuseForVacancy(
  { onlyBlocked, troubles }: Fleet,
  vacantMs: number,
): Excuse | undefined {
  if (onlyBlocked === undefined) return undefined
  const { stepMs = 0 } = troubles[0]
  if (stepMs < STUCK_MS && vacantMs > FETCH_STEPS * stepMs) return undefined
  const { node } = onlyBlocked.process
  const { leases } = node.use(Leasing)
  const isHolder = [...leases.held].some(({ held }) => held.name.endsWith(LOCK))
  return isHolder && node.use(SharedWrites).isBehind ? 'lockHeldWhileFetching' : undefined
}

/** One process holds a lock at a time, no waiter starves, and without faults none is overtaken. */
export function locks(context: Context): Checker {
  const { fleet, excuses, draws, fail } = context
  const holders = new Holders(context, 'lock')
  const batches = new Holders(context, 'lock')
  const waiting = new Map<Replica, Call>()
  const busy = new Set<Replica>()

  const checkOrder = (replica: Replica, askedAt: number): void => {
    const { troubles, episode, convergedAt } = fleet
    const overtaken = [...waiting].filter(
      ([{ state }, { at }]) => state === 'running' && leadMs(fleet, at, askedAt) > 0,
    )
    if (overtaken.length === 0) return
    const arrived = overtaken.find(([, call]) => leadMs(fleet, call.at, askedAt) > call.backlogMs)
    if (troubles.length > 0) excuses.use('overtakenInFault')
    else if (episode.change !== undefined || convergedAt === 0) excuses.use('overtakenInChange')
    else if (arrived === undefined) excuses.use('overtakenOnFullLine')
    else {
      const [{ id }, { at }] = arrived
      fail(`${replica.id} overtook ${id}, which had asked ${Math.round(askedAt - at)} ms before`)
    }
  }

  const lock = async (replica: Replica): Promise<void> => {
    if (busy.has(replica)) return
    const askedAt = fleet.now
    // The queue of a large cluster has to drain in time too.
    const durationMs = draws.pick([10, 10, 300, fleet.plan.size > 10 ? 300 : 3_000])
    busy.add(replica)
    waiting.set(replica, { at: askedAt, backlogMs: backlogMs(fleet, replica) })
    await replica.cluster
      .lock(LOCK, (lease) => {
        waiting.delete(replica)
        checkOrder(replica, askedAt)
        return holders.hold(replica, lease, durationMs)
      })
      .catch(allowing(context, 'ERR_LEASE_LOST', 'ERR_CLOSED'))
    waiting.delete(replica)
    busy.delete(replica)
    if (fleet.bulk.holder === replica.id) fleet.bulk.holder = undefined
  }

  fleet.on('woke', (replica) => {
    if (replica.state === 'running') void lock(replica)
  })
  fleet.on('wroteBulk', (writer) => {
    fleet.bulk.isLocked = holders.active.some(({ replica }) => replica === writer)
    fleet.bulk.holder = fleet.bulk.isLocked ? writer.id : undefined
  })
  fleet.on('batch', (first, durationMs) => {
    const batch = ({ cluster }: Replica, work: (lease: Lease) => unknown): void =>
      void cluster.lock('batch', work).catch(allowing(context, 'ERR_LEASE_LOST', 'ERR_CLOSED'))
    const next = fleet.running.find((each) => each !== first)
    const until = fleet.now + durationMs
    batch(first, (lease) => {
      if (next) batch(next, (own) => batches.hold(next, own, Math.max(0, until - fleet.now)))
      return batches.hold(first, lease, Math.max(0, until - fleet.now))
    })
  })
  return {
    attach: (replica) => fleet.repeat(replica, 4_000, () => lock(replica)),
    tick: () => {
      holders.check()
      const { lockedAt, copyingAt } = fleet.bulk
      for (const [each, { at }] of waiting) {
        const since = Math.max(at, lockedAt, copyingAt.get(each.id) ?? at)
        if (each.state === 'running')
          holders.checkVacancy(each, since, (vacantMs) => excuseForVacancy(fleet, vacantMs))
      }
    },
    unsettled: () => {
      const starving = fleet.running.filter((each) => busy.has(each))
      return starving.length === 0 ? undefined : `${ids(starving)} still waits for the lock`
    },
  }
}

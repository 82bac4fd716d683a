import { ExpressStore } from '../../../../packages/toolkit/src/adapters/rate-limit.ts'
import { RESERVED } from '../../../../packages/toolkit/src/common/checks.ts'
import { wholeKey } from '../../../../packages/toolkit/src/limiter/limiter.ts'
import type { Replica } from '../fleet.ts'
import { allowing, type Context } from './checker.ts'

const LIMIT = 5
const HOUR_MS = 3_600_000
/** During a stall, a new client begins so often. */
const CLIENT_MS = 2_000
const KINDS = ['cluster.limiter', 'an adapter'] as const

type Kind = (typeof KINDS)[number]

/** A client that tries at every process, and how many of its tries have passed. */
interface Client {
  readonly key: string
  readonly since: number
  readonly passed: Record<Kind, number>
  /** The processes at which the adapter has let the client in, other than the key's owner. */
  readonly callers: Set<Replica>
  /** The part of `passed` that was let in while TCP held up the news from the earlier callers. */
  readonly unheard: Record<Kind, number>
}

function adapterOwner({ process }: Replica, key: string): string | undefined {
  return process.node.view.owner(wholeKey(`${RESERVED}rate-limit:bound`, key))
}

/** TCP backs off while a machine is suspended, so a connection can stay silent after it wakes. */
function isHeldUp(one: Replica, other: Replica): boolean {
  return [...one.process.machine.sockets].some(
    ({ isRetrying, peer }) =>
      peer.machine === other.process.machine && (isRetrying || peer.isRetrying),
  )
}

/**
 * An adapter does not divide its limit, so each process that counts alone without news of the others
 * lets a whole limit through. `cluster.limiter` divides its limit, and has no such excuse.
 */
function noteUnheard({ key, callers, unheard }: Client, replica: Replica, count: number): void {
  if (count === 0 || adapterOwner(replica, key) === replica.process.name) return
  const isUnheard = callers.size > 0 && [...callers].every((each) => isHeldUp(each, replica))
  if (isUnheard && !callers.has(replica)) unheard['an adapter'] += count
  callers.add(replica)
}

/** If possible, a key that the adapter has counted by a process that stalls. */
function keyOfStalled(awake: readonly Replica[], now: number): string {
  const keys = Array.from({ length: 20 }, (_, index) => `burst at ${Math.floor(now)} #${index}`)
  const isStalled = (key: string): boolean => {
    const owner = adapterOwner(awake[0], key)
    return awake.every(({ process }) => process.name !== owner)
  }
  return keys.find(isStalled) ?? keys[0]
}

/**
 * The part of the limiter's checker for the two bounds of the manual. A process that knows a key to be
 * used up lets nothing through, whatever happens. Stalls let at most one more limit through.
 */
export function limitBound(context: Context) {
  const { fleet, excuses, draws, fail } = context
  let usedUp: string[] = []
  let knowing = new Set<Replica>()
  let client: Client | undefined
  /** The last time at which the processes did not all count on each other. */
  let dividedAt = 0

  const passes = async ({ cluster }: Replica, kind: Kind, key: string): Promise<boolean> => {
    const rule = { limit: LIMIT, windowMs: HOUR_MS }
    if (kind === 'cluster.limiter') return (await cluster.limiter('bound', rule).take(key)).allowed
    const store = new ExpressStore('bound', { cluster })
    store.init(rule)
    return (await store.increment(key)).totalHits <= LIMIT
  }

  const tryUsedUp = async (replica: Replica, kind: Kind): Promise<void> => {
    if (!knowing.has(replica)) return
    const key = draws.pick(usedUp)
    if (await passes(replica, kind, key)) fail(`${kind} at ${replica.id} let "${key}" in again`)
  }

  const burst = async (replica: Replica, kind: Kind): Promise<void> => {
    if (client === undefined) return
    const askedAt = fleet.now
    const asking = client
    const { key, since, passed, unheard } = asking
    const all = await Promise.all(Array.from({ length: LIMIT }, () => passes(replica, kind, key)))
    // Processes that wake together have had no time to hear of each other's takes.
    const wokeAt = replica.stall.until
    const wokeToo = (other: Replica): boolean =>
      other !== replica && Math.abs(other.stall.until - wokeAt) <= fleet.plan.roundTripMs + 1
    const allResumed = fleet.alive.length > 1 && fleet.alive.every(hasJustResumed)
    if ((wokeAt > askedAt && fleet.alive.some(wokeToo)) || allResumed) {
      if (all.includes(true)) excuses.useOnce('limitOnWakingTogether', key)
      return
    }
    const count = all.filter(Boolean).length
    passed[kind] += count
    if (kind === 'an adapter') noteUnheard(asking, replica, count)
    noteDivision()
    if (passed[kind] <= 2 * LIMIT) return
    if (dividedAt >= since) excuses.useOnce('limitWhileDivided', key)
    else if (passed[kind] - unheard[kind] <= 2 * LIMIT)
      excuses.useOnce('limitWhileRetransmitting', key)
    else fail(`${kind} let "${key}" in ${passed[kind]} times, with a limit of ${LIMIT}`)
  }

  /** After a long stall a process leaves its keys to the others. If all do so, nobody counts them. */
  const hasJustResumed = ({ stall, process }: Replica): boolean =>
    stall.until <= fleet.now && process.node.lag.isStuck

  const noteDivision = (): void => {
    const { alive, troubles, now } = fleet
    const isStall = ({ kind }: (typeof troubles)[number]): boolean =>
      ['block', 'steps', 'pause', 'suspend'].includes(kind)
    const seesAll = ({ state, process: { node } }: Replica): boolean =>
      state === 'running' && node.view.active.length === alive.length
    if (!troubles.every(isStall) || !alive.every(seesAll)) dividedAt = now
  }

  return {
    /** A new client tries everywhere at once, while some processes stall and others do not. */
    tick: (): void => {
      const { running, now } = fleet
      noteDivision()
      if (!fleet.isUnderLoad || dividedAt === now || now < (client?.since ?? 0) + CLIENT_MS) return
      const awake = running.filter(({ stall }) => stall.until < now)
      if (awake.length === 0 || awake.length === running.length) return
      const passed = { 'cluster.limiter': 0, 'an adapter': 0 }
      const key = keyOfStalled(awake, now)
      client = { key, since: now, passed, callers: new Set(), unheard: { ...passed } }
      for (const each of awake) for (const kind of KINDS) burst(each, kind).catch(allowing(context))
    },
    /** One round of the load at this process. */
    load: (replica: Replica): Promise<unknown> =>
      Promise.all(KINDS.flatMap((kind) => [tryUsedUp(replica, kind), burst(replica, kind)])),
    /** Uses up some keys, each at a single process. */
    probe: async (): Promise<void> => {
      const keys = [1, 2, 3].map((each) => `used up at ${Math.floor(fleet.now)} #${each}`)
      for (const key of keys) {
        const replica = draws.pick(fleet.running)
        const tries = KINDS.flatMap((kind) => Array.from({ length: LIMIT }, () => kind))
        await Promise.all(tries.map((kind) => passes(replica, kind, key)))
      }
      await fleet.world.advance(200 + fleet.plan.roundTripMs)
      usedUp = keys
      knowing = new Set(fleet.running)
    },
  }
}

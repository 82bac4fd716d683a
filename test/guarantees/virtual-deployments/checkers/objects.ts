import type { HearsayError, Lease, ObjectLife } from '../../../../packages/toolkit/src/index.ts'
import type { Excuse } from '../excuse-names.ts'
import { areVoters, type Tenure } from '../excuses.ts'
import { isAlive, type Replica } from '../fleet.ts'
import type { Checker, Context } from './checker.ts'

const IDS = ['a', 'b']
const STUCK_MS = 3_000

/** What a call does before it counts as a move. */
type Deed = 'quick' | 'slow' | 'end' | 'poll' | 'deaf poll' | 'relay' | 'throw' | 'hang'

interface Kind {
  readonly deeds: readonly Deed[]
  readonly isInMap?: boolean
  readonly isConcurrent?: boolean
  /** Its `open`, calls and `close` may throw or hang, which loses what was not saved. */
  readonly isFaulty?: boolean
}

const KINDS: Readonly<Record<string, Kind>> = {
  room: { deeds: ['quick', 'quick', 'slow', 'throw'] },
  board: { deeds: ['quick', 'quick', 'slow', 'end'], isInMap: true },
  hub: {
    deeds: ['quick', 'poll', 'relay', 'relay', 'deaf poll'],
    isInMap: true,
    isConcurrent: true,
  },
  faulty: { deeds: ['quick', 'quick', 'quick', 'quick', 'throw', 'hang'], isFaulty: true },
}

interface Instance extends Tenure {
  /** The type and the id. */
  readonly key: string
  readonly lease: Lease
  readonly moves: number[]
  move(number: number, deed: Deed): Promise<number>
  callBack(id: string, number: number): Promise<number>
}

/**
 * An object is open at one process where a lock has one holder, and a call runs at most once. Without
 * a fault no call fails, and none that was confirmed is lost: not if the state is saved in a map, and
 * not if calls wait for each other. An object whose callbacks throw or hang comes back.
 */
export function objects({ fleet, excuses, draws, fail }: Context): Checker {
  const open = new Set<Instance>()
  const excused = new WeakMap<Instance, Instance>()
  const database = new Map<string, number[]>()
  const ran = new Set<number>()
  const denied = new Set<number>()
  const pending = new Map<number, Replica>()
  /** The calls that were confirmed since the last fault, with their object. */
  const confirmed = new Map<number, { readonly key: string; readonly at: number }>()
  let count = 0

  const isGraceful = (): boolean => fleet.convergedAt > 0 && fleet.troubles.length === 0
  const pause = ({ process }: Replica, durationMs: number): Promise<void> =>
    new Promise((resolve) => process.runtime.clock.after(durationMs, resolve))
  const stubOf = ({ cluster }: Replica, type: string, id: string) =>
    cluster.objects<Instance>(type).get(id)
  const hang = (): Promise<never> => new Promise(() => undefined)
  const broken = (): Error => Object.assign(new Error('It is broken.'), { code: 'BROKEN' })

  const misbehave = async ({ isFaulty }: Kind): Promise<void> => {
    if (isFaulty !== true || !fleet.isUnderLoad || !draws.chance(0.3)) return
    if (draws.chance(0.5)) await hang()
    throw broken()
  }

  const check = (): void => {
    if (!isGraceful()) confirmed.clear()
    for (const each of open) if (!isAlive(each.replica)) open.delete(each)
    const active = [...open].filter(
      ({ replica, lease }) => replica.stall.until < fleet.now && !lease.signal.aborted,
    )
    for (const [index, one] of active.entries()) {
      const other = active.slice(index + 1).find(({ key }) => key === one.key)
      if (other === undefined || areVoters(one.replica, other.replica)) continue
      const excuse = excuses.forHolders(one, other)
      if (excuse === undefined)
        fail(`${one.key} is open at ${one.replica.id} and ${other.replica.id}`)
      else if (excused.get(one) !== other) excuses.use(excuse)
      excused.set(one, other)
    }
  }

  const create = (replica: Replica, type: string, id: string, lease: Lease, life: ObjectLife) => {
    const { isInMap, isConcurrent } = KINDS[type]
    const key = `${type} ${id}`
    const store = isInMap === true ? replica.cluster.map<number[]>('objects') : database
    const moves = [...(store.get(key) ?? [])]
    const polls: (() => void)[] = []
    const wake = (): void => {
      for (const resolve of polls.splice(0)) resolve()
    }
    // A poll ends with the next move, which a closing object does not take.
    const poll = (durationMs: number): Promise<void> =>
      Promise.race([
        new Promise<void>((resolve) => polls.push(resolve)),
        pause(replica, durationMs),
      ])
    const deeds: Record<Deed, () => unknown> = {
      quick: () => pause(replica, 0),
      slow: () => pause(replica, 100),
      end: () => life.close(),
      poll: () => {
        life.signal.addEventListener('abort', wake)
        return poll(5_000)
      },
      'deaf poll': () => poll(draws.chance(0.2) ? 25_000 : 1_000),
      relay: () => stubOf(replica, 'room', draws.pick(IDS)).callBack(id, ++count),
      throw: () => Promise.reject(broken()),
      hang,
    }
    let isBusy = false
    const move = async (number: number, deed: Deed): Promise<number> => {
      if (isBusy && isConcurrent !== true) fail(`call ${number} began during another`)
      if (ran.has(number)) fail(`call ${number} ran twice`)
      if (denied.has(number)) fail(`call ${number} ran, although its error denied that`)
      ran.add(number)
      isBusy = true
      try {
        await deeds[deed]()
      } finally {
        isBusy = false
      }
      moves.push(number)
      if (deed === 'quick') wake()
      return number
    }
    const callBack = async (hub: string, number: number): Promise<number> => {
      await pause(replica, 50)
      return await stubOf(replica, 'hub', hub).move(number, 'quick')
    }
    return { key, replica, grantedAt: fleet.now, lease, moves, move, callBack }
  }

  const load = async (instance: Instance, kind: Kind): Promise<Instance> => {
    const { key, replica, lease, moves } = instance
    fleet.log(replica.id, `opens ${key}`)
    open.add(instance)
    lease.signal.addEventListener('abort', () => {
      if (open.delete(instance)) fleet.log(replica.id, `no longer has ${key}`)
    })
    check()
    for (const [number, of] of confirmed) {
      if (of.key !== key || moves.includes(number)) continue
      // A map ends with the last process.
      if (kind.isInMap === true && excuses.wereAllLost(of.at)) {
        excuses.useOnce('objectAfterTotalLoss', `${key} ${lease.token}`)
        confirmed.delete(number)
      } else fail(`${key} opened without confirmed call ${number}`)
    }
    await pause(replica, 20)
    await misbehave(kind)
    return instance
  }

  const save = async ({ key, replica, lease, moves }: Instance, kind: Kind): Promise<void> => {
    if (lease.signal.aborted) fail(`${replica.id} closes ${key} without its lease`)
    await pause(replica, draws.pick([5, 300]))
    await misbehave(kind)
    if (lease.signal.aborted) return
    if (kind.isInMap === true) await replica.cluster.map('objects').set(key, moves, { acks: 0 })
    else database.set(key, [...moves])
    fleet.log(replica.id, `has closed ${key}`)
  }

  /** A relay waits for an object that cannot open, and its own object may have to close meanwhile. */
  const hasWaited = ({ code }: HearsayError, deed: Deed): boolean =>
    code === 'ERR_TIMEOUT' || (code === 'ERR_ABORTED' && deed === 'relay')

  /** The errors that the manual allows without a fault. */
  const isExpected = (error: HearsayError, { isFaulty }: Kind, deed: Deed): boolean => {
    const { code, cause } = error
    if (fleet.isMoving && hasWaited(error, deed)) return true
    const isBroken = (cause as { code?: string } | undefined)?.code === 'BROKEN'
    if (isFaulty === true) return isBroken || (deed === 'hang' && code === 'ERR_LEASE_LOST')
    if (deed === 'deaf poll') return code === 'ERR_ABORTED' || code === 'ERR_TIMEOUT'
    return deed === 'throw' && isBroken
  }

  const excuseForError = (error: HearsayError, deed: Deed): Excuse | undefined => {
    if (fleet.convergedAt === 0 || fleet.troubles.length > 0) return 'objectCallInFault'
    // Below the minimum, and for a lease afterwards, no object opens.
    if (hasWaited(error, deed) && fleet.fewestReady < fleet.plan.minimum)
      return 'objectBelowMinimum'
    return undefined
  }

  const call = async (replica: Replica, type: string, id: string): Promise<void> => {
    const kind = KINDS[type]
    const number = ++count
    const deed = draws.pick(kind.deeds)
    pending.set(number, replica)
    try {
      const answer = await stubOf(replica, type, id).move(number, deed)
      if (answer !== number) fail(`call ${number} got the answer ${answer}`)
      if (isGraceful() && kind.isFaulty !== true)
        confirmed.set(number, { key: `${type} ${id}`, at: fleet.now })
    } catch (error) {
      const { mayHaveRun, message } = error as HearsayError
      if (mayHaveRun !== true) denied.add(number)
      if (mayHaveRun !== true && ran.has(number)) fail(`call ${number} ran, but: ${message}`)
      if (replica.state === 'running' && !isExpected(error as HearsayError, kind, deed)) {
        const excuse = excuseForError(error as HearsayError, deed)
        if (excuse === undefined) fail(`${deed} at ${replica.id}: ${message}`)
        // One long outage fails hundreds of calls, so each caller counts once for each object.
        else excuses.useOnce(excuse, `${replica.id} ${type} ${id}`)
      }
    }
    pending.delete(number)
  }

  const types = Object.keys(KINDS)
  return {
    attach: (replica) => {
      for (const [type, kind] of Object.entries(KINDS)) {
        replica.cluster.objects<Instance>(type, {
          open: (id, lease, life) => load(create(replica, type, id, lease, life), kind),
          close: (instance) => save(instance, kind),
          idleMs: draws.pick([500, 30_000]),
          concurrent: kind.isConcurrent === true,
          ...(kind.isFaulty === true && { timeoutMs: STUCK_MS / 2, stuckMs: STUCK_MS }),
        })
      }
      const callAny = (): unknown => call(replica, draws.pick(types), draws.pick(IDS))
      fleet.repeat(replica, 200 * fleet.plan.size, callAny)
    },
    tick: check,
    unsettled: () => {
      const caller = [...pending.values()].find(({ state }) => state === 'running')
      return caller && `a call of ${caller.id} has not ended`
    },
    probe: async () => {
      const replica = draws.pick(fleet.running)
      const calls = types.flatMap((type) =>
        IDS.map((id) => stubOf(replica, type, id).move(++count, 'quick')),
      )
      await Promise.all(calls).catch((error: unknown) => fail(`afterwards: ${String(error)}`))
    },
  }
}

import type { HearsayError, Lease } from '../../../packages/toolkit/src/index.ts'
import { isAlive, type Replica } from '../fleet.ts'
import type { Checker, Context } from './checker.ts'

const IDS = ['a', 'b', 'c', 'd']

interface Instance {
  readonly id: string
  readonly replica: Replica
  readonly lease: Lease
  readonly moves: number[]
  move(number: number, durationMs: number): Promise<number>
}

/**
 * An object is open at one process where a lock has one holder, and a call runs at most once. Without
 * a fault no call fails, and none that was confirmed is lost.
 */
export function objects({ fleet, excuses, draws, fail }: Context): Checker {
  const open = new Set<Instance>()
  const excused = new WeakMap<Instance, Instance>()
  const saved = new Map<string, number[]>()
  const ran = new Set<number>()
  const denied = new Set<number>()
  const pending = new Map<number, Replica>()
  /** The calls that were confirmed since the last fault, with their object. */
  const confirmed = new Map<number, string>()
  let count = 0

  const isGraceful = (): boolean => fleet.convergedAt > 0 && fleet.troubles.length === 0
  const pause = ({ process }: Replica, durationMs: number): Promise<void> =>
    new Promise((resolve) => process.runtime.clock.after(durationMs, resolve))

  const check = (): void => {
    if (!isGraceful()) confirmed.clear()
    for (const each of open) if (!isAlive(each.replica)) open.delete(each)
    const active = [...open].filter(
      ({ replica, lease }) => replica.stall.until < fleet.now && !lease.signal.aborted,
    )
    for (const [index, one] of active.entries()) {
      const other = active.slice(index + 1).find(({ id }) => id === one.id)
      if (other === undefined) continue
      const row = excuses.forHolders(one.replica, other.replica)
      if (row === undefined) fail(`${one.id} is open at ${one.replica.id} and ${other.replica.id}`)
      else if (excused.get(one) !== other) excuses.use(row)
      excused.set(one, other)
    }
  }

  const load = async (replica: Replica, id: string, lease: Lease): Promise<Instance> => {
    const moves = [...(saved.get(id) ?? [])]
    let isBusy = false
    const move = async (number: number, durationMs: number): Promise<number> => {
      if (isBusy) fail(`call ${number} began during another`)
      if (ran.has(number)) fail(`call ${number} ran twice`)
      if (denied.has(number)) fail(`call ${number} ran, although its error denied that`)
      ran.add(number)
      isBusy = true
      await pause(replica, durationMs)
      isBusy = false
      moves.push(number)
      return number
    }
    const instance = { id, replica, lease, moves, move }
    fleet.log(replica.id, `opens ${id}`)
    open.add(instance)
    lease.signal.addEventListener('abort', () => {
      if (open.delete(instance)) fleet.log(replica.id, `loses ${id}`)
    })
    check()
    for (const [number, of] of confirmed) {
      if (of === id && !moves.includes(number))
        fail(`${id} opened without confirmed call ${number}`)
    }
    await pause(replica, 20)
    return instance
  }

  const save = async (instance: Instance): Promise<void> => {
    const { id, replica, lease, moves } = instance
    if (lease.signal.aborted) fail(`${replica.id} closes ${id} without its lease`)
    await pause(replica, draws.pick([5, 300]))
    if (!lease.signal.aborted) saved.set(id, [...moves])
    fleet.log(replica.id, `has closed ${id}`)
    open.delete(instance)
  }

  const call = async (replica: Replica, id: string): Promise<void> => {
    const number = ++count
    const room = replica.cluster.objects<Instance>('room').get(id)
    pending.set(number, replica)
    try {
      const answer = await room.move(number, draws.pick([0, 0, 0, 100]))
      if (answer !== number) fail(`call ${number} got the answer ${answer}`)
      if (isGraceful()) confirmed.set(number, id)
    } catch (error) {
      const { mayHaveRun, message } = error as HearsayError
      if (mayHaveRun !== true) denied.add(number)
      if (mayHaveRun !== true && ran.has(number)) fail(`call ${number} ran, but: ${message}`)
      if (isGraceful() && replica.state === 'running') fail(`at ${replica.id}: ${message}`)
    }
    pending.delete(number)
  }

  return {
    attach: (replica) => {
      replica.cluster.objects('room', {
        open: (id, lease) => load(replica, id, lease),
        close: save,
        idleMs: draws.pick([500, 30_000]),
      })
      fleet.repeat(replica, 200 * fleet.plan.size, () => call(replica, draws.pick(IDS)))
    },
    tick: check,
    unsettled: () => {
      const caller = [...pending.values()].find(({ state }) => state === 'running')
      return caller && `a call of ${caller.id} has not ended`
    },
    probe: async () => {
      const rooms = draws.pick(fleet.running).cluster.objects('room')
      const located = IDS.map(async (id) => (await rooms.locate(id))[Symbol.dispose]())
      await Promise.all(located).catch((error: unknown) => fail(`afterwards: ${String(error)}`))
    },
  }
}

// Plans that are written out, so that they stay the same when the generator changes.
import type { Excuse } from './checker.ts'
import { DAY_MS, FEW_ORIGINS, HOUR_MS, type Plan, type Step } from './plan.ts'

const [a, b, c] = [0, 1, 2]
const heal: Step = { do: 'heal' }
const wait = (ms = 3_000): Step => ({ do: 'wait', ms })
const skip = (ms = 2 * DAY_MS): Step[] => [wait(), { do: 'skip', ms }, wait()]
const skipAtOnce: Step = { do: 'skip', ms: 2 * DAY_MS }
const stop = (member: number): Step => ({ do: 'stop', member, how: 'kill' })
const cut = (member: number, ...from: number[]): Step => ({ do: 'cut', member, from })
const clock = (member: number, aheadMs: number): Step => ({ do: 'clock', member, aheadMs })
const limit = (member: number, bytes = 1e9): Step => ({ do: 'limit', member, tombstones: 0, bytes })
const remove = (member: number, key = 'k0'): Step => ({ do: 'write', member, writes: [{ key }] })

function put(member: number, key = 'k0', ttlMs?: number): Step {
  return { do: 'write', member, writes: [{ key, bytes: 8, ...(ttlMs !== undefined && { ttlMs }) }] }
}

function start(member: number, waitMs = 10_000): Step[] {
  return [
    { do: 'start', member, version: 'today', disk: 'own', isNoticed: true, diesAt: [] },
    wait(waitMs),
  ]
}

/** Two agents that hold `k0`, unless the setting says otherwise. */
function plan(steps: readonly (Step | Step[])[], setting: Partial<Plan> = {}): Plan {
  return {
    seed: 1,
    kinds: ['agent', 'agent'],
    versions: 'today',
    storedBy: 'today',
    faults: [],
    keys: 3,
    delayMs: 10,
    isInSmallParts: false,
    hasLargeValues: false,
    firstWrites: [wait(8_000), put(a)],
    steps: steps.flat(),
    ...setting,
  }
}

const three: Partial<Plan> = { kinds: ['agent', 'agent', 'memory'] }
const evict = [stop(b), remove(a), limit(a), ...skip(3 * HOUR_MS), put(a, 'k1'), wait()]
const stampInFuture = [clock(a, 365 * DAY_MS), put(a), wait()]
const expireFutureStamp = [...stampInFuture, stop(a), put(b, 'k0', 2_000), wait()]
const deploy = [stop(a), ...start(a), put(a, 'k1'), wait(600)]
const missDeletion: Step[] = [
  { do: 'lose', share: 1, ms: 4_000 },
  remove(a, 'k1'),
  ...skip(40 * DAY_MS),
]

/** A newcomer gets the history of a full member, and then the deleted value from a stale one. */
export const STALE_COPY = plan([stop(c), evict, start(c), start(b), wait(120_000)], {
  ...three,
  faults: ['eviction'],
})

const deploys = Array.from({ length: FEW_ORIGINS + 2 }, () => deploy).flat()
const twenty = Array.from({ length: 20 }, (_, index) => put(a, `k${index}`))
const empty = { disk: 'empty', version: 'today', isNoticed: false, diesAt: [], afterMs: 0 } as const

/** Situations that few seeds reach. Each fails without the guard that is there for it. */
// biome-ignore format: a line for each phase of a plan
export const GUARDED: Readonly<Record<string, Plan>> = {
  'a member restarts empty while another is copying from it': plan([
    twenty, skip(), stop(a), stop(c), wait(8_000),
    { do: 'stop', member: b, how: 'kill', at: { event: 'message', count: 10 }, back: empty },
    start(c), wait(20_000),
  ], { ...three, keys: 20, isInSmallParts: true }),
  'a member that doubts no peer misses a deletion just before 40 days pass': plan([
    put(a, 'k1'), wait(), missDeletion,
  ]),
  'a member without room misses an overwrite and a new key': plan([
    limit(b, 0), put(b, 'k1'), cut(b, a), put(a), put(a, 'k2'), wait(),
  ]),
  'a member without room misses only a new key': plan([
    put(a, 'k1'), wait(), limit(b, 0), stop(b), put(a, 'k2'), wait(),
  ], { isInSmallParts: true }),
  'the clock of one of two members is set back': plan([
    put(a, 'k0', 2_000), wait(), clock(a, -20_000), put(a),
  ]),
  'a value with a stamp in the future is replaced by a value that expires': plan([
    expireFutureStamp, skip(),
  ]),
  'a value with a stamp in the future is replaced in a full store': plan([
    expireFutureStamp, limit(b), skip(3 * HOUR_MS),
  ], { faults: ['eviction'] }),
  'a member loses a key while a value with a stamp in the future is overwritten many times': plan([
    put(b, 'k1'), stampInFuture,
  ], { faults: ['lost-entries'], seed: 3 }),
  'a member loses a value with a stamp in the future and keeps its history': plan([
    clock(a, 365 * DAY_MS), put(a, 'k1'), wait(),
  ], { faults: ['lost-entries'], seed: 3 }),
}

/** An excuse stays in the checker only while a plan needs it, here or by its seed in search.test.ts. */
// biome-ignore format: a line for each phase of a plan
export const EXCUSED: Readonly<Record<Exclude<Excuse, 'late fetch'>, Plan>> = {
  'own clock': plan([
    stop(a), clock(a, 3 * HOUR_MS), start(a), put(b, 'k0', 2_000), wait(),
    clock(a, -3 * HOUR_MS), remove(a),
  ]),
  'slow clock': plan([
    stop(b), put(a, 'k0', 2_000), wait(10_000),
    clock(a, -3 * HOUR_MS), put(a),
  ]),
  'unread clock': plan([
    stop(b), wait(8_000), { do: 'start', member: b, version: 'today', disk: 'own', isNoticed: false, diesAt: [] },
    put(a, 'k0', 2_000), wait(2_500), clock(b, -20_000), put(b),
  ], { seed: 9 }),
  'new history': plan([
    stop(b), remove(a), put(a, 'k1', 30 * DAY_MS), skip(),
    clock(a, 365 * DAY_MS), skip(70_000), clock(a, 0), wait(),
  ]),
  'deletion first': plan([
    cut(c, a, b), put(a), wait(50), stop(b),
    heal, remove(c), wait(20), cut(a, b, c), skip(), start(b), wait(20_000),
  ], three),
  // A value and its deletion cross on the way, and arrive when the tombstone has expired.
  'earlier doubt': plan([
    put(a, 'k1'), wait(), put(a), wait(20), remove(b), skipAtOnce, skipAtOnce,
    wait(15_000), put(a), wait(120_000), missDeletion,
  ], { delayMs: 500 }),
  // The deletion stays in the log, because the full disk takes no record that would undo it. By the
  // restart, `b` counts the deletion as seen.
  'refused deletion': plan([
    { do: 'fail', member: a, how: 'sync', after: 0, ms: 100 }, remove(a), wait(200),
    { do: 'fail', member: a, how: 'full', after: 0, ms: 14_000 }, wait(14_000),
    stop(a), stop(b), wait(), start(a), skip(),
  ], { kinds: ['agent', 'agent', 'agent'] }),
  // A full member drops the key, but cannot add the history that has the deletion.
  'second hand': plan([
    stop(a), stop(b), remove(c), put(c, 'k1'), skip(),
    limit(a, 0), start(a, 3_000), stop(c), start(b), wait(30_000),
  ], { kinds: ['agent', 'agent', 'agent'] }),
  'no witness': plan([
    stop(a), stop(b), remove(c), put(c, 'k1'), skip(),
    limit(a, 0), start(a), wait(60_000), stop(c),
  ], three),
  'earlier value': plan([
    cut(c, a, b), put(c), wait(), put(a), wait(),
    stop(b), remove(a), skip(), heal, wait(20_000),
  ], three),
  'evicted early': plan([evict], { faults: ['eviction'] }),
  'many origins': plan([
    stop(b), remove(a), skip(), deploys,
  ], { isInSmallParts: true }),
}

// What the guides promise of claims, singletons, locks and objects. Every store has to keep all of it:
// the test coordinator, named or by default, and each real engine.
// Time limits are checked in virtual time only.
import { expect } from 'vitest'
import { internalsOf } from '../../../packages/toolkit/src/adapters/support/internals.ts'
import type { Cluster, JoinClusterOptions, Lease } from '../../../packages/toolkit/src/index.ts'
import { Leasing } from '../../../packages/toolkit/src/leases/leasing.ts'
import { SINGLETON } from '../../../packages/toolkit/src/leases/singletons/singleton.ts'

/** One application on one store. */
export interface Setting {
  /** Starts the processes one after the other, and waits until they know each other. */
  start(count: number, options?: JoinClusterOptions): Promise<Cluster[]>
  sleep(durationMs: number): Promise<unknown>
  /** Waits until `other` would queue behind the calls that `caller` has made for this lock. */
  untilQueued(lock: string, caller: Cluster, other: Cluster): Promise<unknown>
  /** Keeps the process from reaching the store, and returns how to end that. */
  cutOff(cluster: Cluster): () => void
}

const anHour = { ttlMs: 3_600_000 }
const codeOf = (call: Promise<unknown>) => call.catch((error) => error.code)
const untilAborted = ({ signal }: Lease) =>
  new Promise((resolve) => signal.addEventListener('abort', resolve))

export async function until({ sleep }: Setting, holds: () => unknown) {
  for (let waitedMs = 0; !(await holds()); waitedMs += 50) {
    expect(waitedMs, `waiting for ${String(holds)}`).toBeLessThan(60_000)
    await sleep(50)
  }
}

/** Resolves once the process has the lock. `release` ends the work, and gives the call's outcome. */
export function hold(
  cluster: Cluster,
  name = 'x',
): Promise<{ lease: Lease; release(): Promise<unknown> }> {
  return new Promise((held) => {
    const outcome = codeOf(
      cluster.lock(name, (lease) => {
        return new Promise((end) => {
          const release = () => {
            end('released')
            return outcome
          }
          held({ lease, release })
        })
      }),
    )
  })
}

/** Runs one singleton on all, and records who ran it and whether two did at once. */
export function singletonOn(all: Cluster[]) {
  const runs: { cluster: Cluster; lease: Lease }[] = []
  const running = () => runs.filter(({ lease }) => !lease.signal.aborted)
  const seen = { overlaps: 0 }
  const stops = all.map((cluster) =>
    cluster.singleton('outbox', (lease) => {
      seen.overlaps += running().length
      runs.push({ cluster, lease })
      return untilAborted(lease)
    }),
  )
  return { runs, running, seen, stops }
}

/**
 * Processes that register a singleton at the same moment all ask the store for it. A request that
 * is still on its way when the winner leaves may be granted, whichever process sent it. So wait
 * until all have their answers, and know each other's roles.
 */
function untilElectionIsOver(setting: Setting, all: Cluster[]) {
  const nodes = all.map((cluster) => internalsOf(cluster).node)
  return until(setting, () =>
    nodes.every(
      (node) =>
        node.use(Leasing).leases.acquiring === 0 &&
        node.state.list(SINGLETON).length === all.length,
    ),
  )
}

export const promises: Record<string, (setting: Setting) => Promise<void>> = {
  'a claim has one winner, and a second attempt fails even for that winner': async ({ start }) => {
    const all = await start(3)
    const winners = async () =>
      (await Promise.all(all.map((each) => each.claim('job', anHour)))).filter(Boolean).length
    expect([await winners(), await winners()]).toEqual([1, 0])
  },

  'a claim can be won again after its ttlMs': async (setting) => {
    const [a, b] = await setting.start(2)
    expect(await a.claim('job', { ttlMs: 1_000 })).toBe(true)
    await until(setting, () => b.claim('job', anHour))
    expect(await a.claim('job', anHour)).toBe(false)
  },

  'a claim outlives its winner in a rolling deploy': async ({ start }) => {
    const [a, b] = await start(2)
    expect(await a.claim('job', anHour)).toBe(true)
    const [c] = await start(1)
    await a.leave()
    await b.leave()
    expect(await c.claim('job', anHour)).toBe(false)
  },

  'a claim that cannot be decided returns false, and is counted': async ({ start, cutOff }) => {
    const [, , c] = await start(3)
    cutOff(c)
    expect(await c.claim('job', { ...anHour, timeoutMs: 1_000 })).toBe(false)
    expect(c.stats().claims.undecided).toBe(1)
  },

  'claims, singletons and locks have separate namespaces': async (setting) => {
    const [a, b] = await setting.start(2)
    const { running } = singletonOn([a])
    await until(setting, () => running().length === 1)
    expect(await b.lock('outbox', () => b.claim('outbox', anHour))).toBe(true)
  },

  'each holder of a lock runs alone, gets a higher token, and sees earlier map writes': async ({
    start,
    sleep,
  }) => {
    const all = await start(3)
    const tokens: bigint[] = []
    const count = (cluster: Cluster) =>
      cluster.lock('x', async ({ token }) => {
        const map = cluster.map<number>('counts')
        const before = map.get('n') ?? 0
        tokens.push(token)
        await sleep(5)
        await map.set('n', before + 1, { acks: 0 })
        return before
      })
    const seen = await Promise.all([...all, ...all, ...all, ...all].map(count))
    expect(seen.sort((one, other) => one - other)).toEqual([...Array(12).keys()])
    expect(tokens.every((token, index) => index === 0 || token > tokens[index - 1])).toBe(true)
  },

  'a lock serves its callers in order, even several from the same process': async ({
    start,
    untilQueued,
  }) => {
    const [a, b] = await start(2)
    const { release } = await hold(a)
    const order: string[] = []
    const calls = []
    for (const name of ['a2', 'a3', 'b4', 'a5', 'b6']) {
      const [caller, other] = name.startsWith('a') ? [a, b] : [b, a]
      calls.push(caller.lock('x', () => order.push(name)))
      await untilQueued('x', caller, other)
    }
    await Promise.all([release(), ...calls])
    expect(order).toEqual(['a2', 'a3', 'b4', 'a5', 'b6'])
  },

  'a lock rejects with the error of its work, and is free afterwards': async ({ start }) => {
    const [a, b] = await start(2)
    const failing = a.lock('x', () => Promise.reject(new Error('broken')))
    await expect(failing).rejects.toThrow('broken')
    expect(await b.lock('x', () => 'ran')).toBe('ran')
  },

  'ifAvailable does not wait for a lock that is held': async (setting) => {
    const [a, b] = await setting.start(2)
    const tryAt = (cluster: Cluster) => cluster.lock('x', () => 'ran', { ifAvailable: true })
    const { release } = await hold(a)
    expect([await tryAt(a), await tryAt(b)]).toEqual([undefined, undefined])
    await release()
    await until(setting, () => tryAt(b))
  },

  'a waiter that times out or is aborted never runs, and delays no other waiter': async ({
    start,
  }) => {
    const [a, b, c] = await start(3)
    const { release } = await hold(a)
    const ran: string[] = []
    const controller = new AbortController()
    const aborted = codeOf(b.lock('x', () => ran.push('aborted'), { signal: controller.signal }))
    const late = await codeOf(c.lock('x', () => ran.push('late'), { timeoutMs: 500 }))
    controller.abort()
    expect([late, await aborted]).toEqual(['ERR_TIMEOUT', 'ERR_ABORTED'])
    await Promise.all([a.lock('x', () => ran.push('next')), release()])
    expect(ran).toEqual(['next'])
  },

  'a nested call for the same lock times out, and says that its own process holds the lock':
    async ({ start }) => {
      const [a] = await start(2)
      const nested = a.lock('x', () => a.lock('x', () => 'ran', { timeoutMs: 200 }))
      await expect(nested).rejects.toThrow('This process holds it. Locks are not reentrant')
    },

  'a lock is renewed for as long as its work takes': async ({ start, sleep }) => {
    const [a, b] = await start(2, { leaseMs: 6_000 })
    const { release } = await hold(a)
    await sleep(7_000)
    expect(await b.lock('x', () => 'ran', { ifAvailable: true })).toBeUndefined()
    expect(await release()).toBe('released')
  },

  'a holder that cannot renew is aborted before the next one starts': async ({ start, cutOff }) => {
    const [a, , c] = await start(3, { leaseMs: 6_000 })
    const { lease, release } = await hold(c)
    cutOff(c)
    const next = await a.lock('x', ({ token }) => [lease.signal.aborted, token > lease.token])
    expect([next, await release()]).toEqual([[true, true], 'ERR_LEASE_LOST'])
  },

  'a longer leaseMs lets a holder keep its lock through a longer outage': async ({
    start,
    cutOff,
    sleep,
  }) => {
    const [, , c] = await start(3, { leaseMs: 60_000 })
    const { release } = await hold(c)
    const heal = cutOff(c)
    await sleep(14_000)
    heal()
    expect(await release()).toBe('released')
  },

  'leave() waits for running lock work, and rejects the lock calls that are still waiting': async (
    setting,
  ) => {
    const [a, b] = await setting.start(2)
    const [own, other] = [await hold(a), await hold(b, 'y')]
    const waiting = codeOf(a.lock('y', () => 'ran'))
    const leaving = a.leave()
    await setting.sleep(500)
    expect([own.lease.signal.aborted, await own.release()]).toEqual([false, 'released'])
    await leaving
    expect([await waiting, await b.lock('x', () => 'ran')]).toEqual(['ERR_CLOSED', 'ran'])
    await other.release()
  },

  'a singleton runs once, and goes to the youngest process after a graceful exit': async (
    setting,
  ) => {
    const all = await setting.start(3)
    const { runs, running, seen } = singletonOn(all)
    await until(setting, () => running().length === 1)
    await untilElectionIsOver(setting, all)
    await setting.sleep(500)
    const [first] = runs
    await first.cluster.leave()
    await until(setting, () => running().length === 1)
    const youngest = all.findLast((each) => each !== first.cluster)
    const grew = runs[1].lease.token > first.lease.token
    expect([runs.length, runs[1].cluster === youngest, grew, seen.overlaps]).toEqual([
      2,
      true,
      true,
      0,
    ])
  },

  'a singleton moves when it is stopped, and when its process cannot renew': async (setting) => {
    const all = await setting.start(4, { leaseMs: 6_000 })
    const { runs, seen, stops } = singletonOn(all)
    await until(setting, () => runs.length === 1)
    await stops[all.indexOf(runs[0].cluster)]()
    await until(setting, () => runs.length === 2)
    setting.cutOff(runs[1].cluster)
    await until(setting, () => runs.length === 3)
    expect([new Set(runs.map(({ cluster }) => cluster)).size, seen.overlaps]).toEqual([3, 0])
  },

  'an object is open at one process, and closed there before it opens elsewhere': async ({
    start,
  }) => {
    const all = await start(3)
    const events: string[] = []
    const counters = all.map((cluster, index) =>
      cluster.objects('counter', {
        open: (id: string) => {
          events.push(`open ${index}`)
          const state = { count: cluster.map<number>('saved').get(id) ?? 0 }
          return { state, add: () => ++state.count }
        },
        close: ({ state }) => {
          events.push(`close ${index}`)
          return cluster.map('saved').set('a', state.count, { acks: 0 })
        },
      }),
    )
    const counts = await Promise.all(counters.map((each) => each.get('a').add()))
    const home = Number(events[0].slice('open '.length))
    await all[home].leave()
    expect([counts.sort(), await counters[(home + 1) % 3].get('a').add()]).toEqual([[1, 2, 3], 4])
    expect(events).toEqual([`open ${home}`, `close ${home}`, expect.stringMatching(/^open/)])
  },
}

import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster, Coordinator } from 'hearsay'
import { it } from 'vitest'
import { internalsOf } from '../../../packages/toolkit/src/adapters/support/internals.ts'
import { startOnNodejs } from '../../../packages/toolkit/src/start-on-nodejs.ts'
import { until } from '../../support/until.ts'
import { promises, type Setting } from './promises.ts'

/** Fails the calls for claims and leases while `isCut` says so. */
function cuttable(engine: Coordinator, isCut: () => boolean): Coordinator {
  const connect: Coordinator['connect'] = async (context) => {
    const connection = await engine.connect(context)
    const leases = new Proxy(connection.leases, {
      get: (store, name) => {
        const value = Reflect.get(store, name)
        if (typeof value !== 'function') return value
        return (...given: unknown[]) =>
          isCut() ? Promise.reject(new Error('It is cut off.')) : value.apply(store, given)
      },
    })
    return { ...connection, leases }
  }
  return { name: engine.name, connect }
}

/** On a coordinator, the processes announce their places in a lock's queue in the member state. */
const untilQueued: Setting['untilQueued'] = (lock, caller, other) => {
  const { state } = internalsOf(other).node
  const lastPlaceOf = ({ self }: Cluster) =>
    state.get(self.name, `lock-last:${lock}`) ?? state.get(self.name, `lock:${lock}`) ?? 0
  return until('the call has its place', () => lastPlaceOf(caller) > lastPlaceOf(other))
}

/** Runs the table with real members in this process. The engine must not have a `leaseMs` of its own. */
export function keepsPromises(engine: () => Coordinator) {
  for (const [name, check] of Object.entries(promises)) {
    it.concurrent(name, async () => {
      const app = `a${randomUUID().slice(0, 8)}`
      const all: Cluster[] = []
      const cut = new Set<Cluster>()
      const start: Setting['start'] = async (count, options) => {
        for (let left = count; left > 0; left--) {
          const index = all.length
          const coordinator = cuttable(engine(), () => cut.has(all[index]))
          const join = all.map(({ self }) => `${self.host}:${self.port}`)
          const local = { bind: { host: '127.0.0.1' }, thread: false, signals: false }
          const given = { ...options, ...local, app, coordinator, join, logger: false }
          // `joinCluster` would give this process only one member.
          all.push(await startOnNodejs(given, () => undefined))
          // With a coordinator, a start can resolve before the process has joined. The next process
          // could then overtake it, and count as the older one.
          const joined = { members: all.length, timeoutMs: 60_000 }
          await Promise.all(all.map((each) => each.ready(joined)))
        }
        return all.slice(-count)
      }
      const cutOff = (cluster: Cluster) => {
        cut.add(cluster)
        return () => void cut.delete(cluster)
      }
      try {
        await check({ start, sleep, untilQueued, cutOff })
      } finally {
        cut.clear()
        await Promise.all(all.map((each) => each.leave()))
      }
    })
  }
}

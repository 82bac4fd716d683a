// A replica of an application with work of every kind. Its first argument is JSON for `joinCluster`.
import { joinCluster } from 'hearsay'
import { internalsOf } from '../../toolkit/src/adapters/support/internals.ts'

const cluster = await joinCluster(JSON.parse(process.argv[2]))
const forever = () => new Promise(() => {})
const carts = cluster.objects('cart', {
  open: () => ({ add() {}, checkOut: forever }),
  timeoutMs: 1_000,
})

export const ready = (members) => cluster.ready({ members, timeoutMs: 60_000 })
export const leave = () => cluster.leave()
export const hold = (name) => new Promise((held) => void cluster.lock(name, () => forever(held())))
export const wait = (name) => void cluster.lock(name, forever)
export const singleton = (name) => void cluster.singleton(name, forever)
export const failingSingleton = (name) =>
  void cluster.singleton(name, () => Promise.reject(new Error('The index is missing.')))
export const callCart = (id, method) =>
  void carts
    .get(id)
    [method]()
    .catch(() => {})

/** Records runs as an adapter does, the oldest first. The last one is due now. */
export async function runs(job, periodMs, outcomes) {
  const now = Math.floor(Date.now() / periodMs) * periodMs
  for (const [index, outcome] of outcomes.entries()) {
    if (outcome === undefined) continue
    const scheduledAt = now - (outcomes.length - 1 - index) * periodMs
    const end = await internalsOf(cluster).jobs.begin({ job, scheduledAt })
    await new Promise((resolve) => setTimeout(resolve, 40))
    if (outcome !== 'running') end(outcome)
  }
}

export function publishSteadily(name) {
  const topic = cluster.topic(name)
  topic.subscribe(() => {})
  setInterval(() => topic.publish('paid').catch(() => {}), 200).unref()
}

// A process that takes claims and leases from a coordinator, with the toolkit of the given checkout.
import { once } from 'node:events'
import { createRequire } from 'node:module'

const { checkout, postgres, kubernetes, sqlite } = JSON.parse(process.argv[2])
const load = createRequire(`${checkout}/packages/toolkit/package.json`)
const leaseMs = 3_600_000
const coordinator =
  sqlite ??
  (postgres
    ? load('hearsay/postgres').postgres(postgres, { leaseMs })
    : load('hearsay/kubernetes').kubernetes({ ...kubernetes, leaseMs }))
const bind = { host: '127.0.0.1', port: 0 }
const cluster = await load('hearsay').joinCluster({ app: 'café', bind, coordinator, leaseMs })

export const claim = (key, ttlMs = 60_000) => cluster.claim(key, { ttlMs })

/** Takes and releases the lock, and gives its token. Undefined if another process has it. */
export const tryLock = (name) => cluster.lock(name, ({ token }) => token, { ifAvailable: true })

export function holdLock(name) {
  return new Promise((resolve) => {
    void cluster.lock(name, ({ signal }) => {
      resolve()
      return once(signal, 'abort')
    })
  })
}

export function singleton(name) {
  cluster.singleton(name, ({ signal }) => {
    process.send({ type: 'running', name })
    return once(signal, 'abort')
  })
}

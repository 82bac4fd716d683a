// A process of flood.suite.ts. Its argument names the feature.
import { setImmediate as turn } from 'node:timers/promises'
import { joinCluster } from 'hearsay'
import { adapters } from './adapters.mjs'
import { features, text } from './features.mjs'
import { fillShares, liveBytes, nodeOf } from './heap.mjs'

const feature = { ...features, ...adapters }[process.argv[2]]
await feature.load?.()
const cluster = await joinCluster()
const cell = new Int32Array(new SharedArrayBuffer(4))
const shared = text(2_000, 'x')
const releases = []
const onWait = (stop) => releases.push(stop)
const seen = { codes: new Set(), pressure: false }
let isSlow = true
let open
const gate = new Promise((resolve) => (open = resolve))
let baseBytes = 0

/** It is slow both ways: it blocks for a moment, and does not return. */
function work() {
  if (!isSlow) return undefined
  if (feature.runsAt === 'server') Atomics.wait(cell, 0, 0, 0.5)
  // A promise that nobody waits for would only collect the handlers for its errors.
  return feature.isAwaited === false ? undefined : gate
}

function use(name, timeoutMs) {
  const ttlMs = feature.keeps?.ttlMs ?? 1_000
  // A host keeps the data that it is given, and would take no memory for one shared string.
  const data = feature.load === undefined ? shared : text(2_000, 'x')
  return feature.use(cluster, name, { data, work, timeoutMs, ttlMs, onWait })
}

const refusedByBudget = () =>
  Object.values(cluster.stats().memory.shares).reduce((sum, { refused }) => sum + refused, 0)

export async function prepare(isServer) {
  if (isServer) for (const name of ['flood', 'after']) feature.serve(cluster, name, work)
  await cluster.ready({ members: 2 })
  baseBytes = await liveBytes()
  cluster.on('health', ({ reasons }) => {
    seen.pressure ||= reasons.some(({ code }) => code === 'memory-pressure')
  })
}

/** Makes calls without waiting for any. Returns whether anything has been refused so far. */
export async function flood(count) {
  for (let made = 0; made < count; made++) {
    use('flood', 600_000).then(
      (release) => {
        if (typeof release !== 'function') return
        // A call may succeed only after the flood has ended.
        if (isSlow) releases.push(release)
        else release()
      },
      (error) => seen.codes.add(error.code ?? error.message),
    )
    if (made % 500 === 0) await turn()
  }
  await turn()
  return seen.codes.size + refusedByBudget() > 0
}

export async function report() {
  const realBytes = (await liveBytes()) - baseBytes
  const { memory } = cluster.stats()
  const pressure =
    seen.pressure || cluster.health().reasons.some((r) => r.code === 'memory-pressure')
  return { codes: [...seen.codes], pressure, refused: refusedByBudget(), realBytes, memory }
}

export async function floodWhileFull() {
  const release = fillShares(nodeOf(cluster))
  await flood(500)
  release()
}

export async function endFlood() {
  isSlow = false
  open()
  for (const release of releases.splice(0)) release()
  await feature.keeps?.clear(cluster, 'flood')
}

export const isServed = () =>
  use('after', 5_000).then(
    () => true,
    () => false,
  )

/** A fault for the test of the test: the budget admits everything. */
export function removeCaps() {
  const share = Object.getPrototypeOf(nodeOf(cluster).memory.shares.calls)
  Object.defineProperty(share, 'room', { value: Number.POSITIVE_INFINITY })
}

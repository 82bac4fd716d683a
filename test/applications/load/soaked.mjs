// A process of the soak. It uses every feature with ever new names until it is told to end.
import { readdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'hearsay'
import { features } from './features.mjs'
import { dropIdleNames, liveBytes, nodeOf } from './heap.mjs'

const NAMES_PER_STEP = 5
const STEP_MS = 1_000

const cluster = await joinCluster()
const nothing = () => undefined
const served = Object.fromEntries(Object.keys(features).map((name) => [name, 0]))
let isRunning = true
process.once('SIGTERM', () => {
  isRunning = false
  void cluster.leave().then(() => process.exit())
})

/** All processes take the same names from the clock, so that they use each other's. */
async function useName(kind, feature, name) {
  const ends = []
  try {
    ends.push(feature.serve(cluster, name, nothing))
    await sleep(STEP_MS)
    const options = { data: name, work: nothing, timeoutMs: 5_000, ttlMs: 2_000 }
    ends.push(await feature.use(cluster, name, options))
    served[kind]++
    await sleep(STEP_MS)
  } catch {
    // Calls fail while a process is replaced. The soak checks that each feature keeps serving.
  }
  for (const end of ends) if (typeof end === 'function') end()
}

async function run() {
  while (isRunning) {
    const step = Math.floor(Date.now() / STEP_MS)
    for (const [kind, feature] of Object.entries(features)) {
      for (let index = 0; index < NAMES_PER_STEP; index++) {
        void useName(kind, feature, `${kind} ${step} ${index}`)
      }
    }
    await sleep(STEP_MS)
  }
}

export async function sample() {
  await dropIdleNames(nodeOf(cluster))
  const { maps, subscriptions, log } = cluster.stats().memory.shares
  // These three have caches that fill over hours, up to sizes that the manual states.
  const cachedBytes = maps.bytes + subscriptions.bytes + log.bytes
  const descriptors = readdirSync('/proc/self/fd').length
  return { bytes: await liveBytes(), cachedBytes, descriptors, served }
}

void run()

// The stress of old age: ever new names, and peers that crash and return under new names.
import { expect } from 'vitest'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import { closeHosts } from './adapters.mjs'
import { features } from './features.mjs'
import { census, dropIdleNames } from './heap.mjs'

/** Idle objects and the singletons of a batch have to fit together. */
const HEAP_BYTES = 2 ** 28
/** A publisher remembers this many topics. It is lowered, so that the first rounds reach it. */
const TOPICS = 500
const BATCH = 100
export const DAY_MS = 86_400_000
const nothing = () => undefined

/** Two processes that stay, and a third that comes and crashes in each round. */
export class Aging {
  names = 0
  errors = []
  survivors = []
  world = new Deployment()
  wallOffsetMs = 0

  constructor(described = features) {
    this.features = Object.values(described).filter(({ excused }) => excused?.age === undefined)
  }

  async start() {
    for (const each of this.features) await each.load?.()
    while (this.survivors.length < 2) this.survivors.push(await this.join())
    for (const { node } of this.survivors) node.links.links.limits.topics = TOPICS
    return this
  }

  /** Fills the caches that the manual states: topics, and the counters of 1,000 stopped singletons. */
  warmUp() {
    return this.round(10, 60_000)
  }

  /** Each of the three serves and calls every feature, with `batches` times 100 names. */
  async round(batches, restMs) {
    const { world } = this
    const visitor = await this.join()
    const [one, other] = this.survivors
    const ring = [one, visitor, other, one]
    for (let batch = 0; batch < 3 * batches; batch++) {
      const [server, caller] = ring.slice(batch % 3)
      for (const each of this.features) await this.use(each, server, caller, visitor)
    }
    visitor.crash()
    await closeHosts(visitor.cluster)
    // The world would keep the whole process.
    world.processes[world.processes.length - 1] = { powerOff: nothing, machine: {} }
    await world.advance(restMs)
  }

  /** Lets the longest retention pass, that of deleted keys, and says what is left. */
  async measure() {
    this.wallOffsetMs += 2 * DAY_MS
    for (const { clockError } of this.survivors) clockError.epochMs += 2 * DAY_MS
    await this.world.advance(300_000)
    this.sweepStore()
    await dropIdleNames(...this.survivors.map(({ node }) => node))
    const counted = this.survivors.map(({ cluster }) => {
      // The log keeps its last message, and the records have each job's last runs.
      const shares = Object.entries(cluster.stats().memory.shares).filter(
        ([name]) => name !== 'log' && name !== 'records',
      )
      return Object.fromEntries(shares.map(([name, { bytes }]) => [name, bytes]))
    })
    return { names: this.names, counted, kinds: await census() }
  }

  /** One feature that keeps 60 bytes for each name fails this. */
  async expectNoGrowthSince(before) {
    const { names, counted, kinds } = await this.measure()
    const growth = [...kinds].map(([kind, bytes]) => [kind, bytes - (before.kinds.get(kind) ?? 0)])
    const bytes = growth.reduce((sum, [, each]) => sum + each, 0)
    const largest = growth.sort((one, other) => other[1] - one[1]).slice(0, 5)
    console.log(`${bytes} bytes more after ${names - before.names} names: ${largest.join('; ')}`)
    expect(this.errors.slice(0, 3)).toEqual([])
    const grown = counted.flatMap((shares, index) =>
      Object.entries(shares).filter(([name, held]) => held > before.counted[index][name]),
    )
    expect(grown).toEqual([])
    expect(bytes / (names - before.names)).toBeLessThan(60 / this.features.length)
  }

  async [Symbol.asyncDispose]() {
    for (const { cluster } of this.survivors) await closeHosts(cluster)
    await this.world[Symbol.asyncDispose]()
  }

  /** A real store sweeps its expired rows, and keeps the others outside the heap. */
  sweepStore() {
    const { defaultStore, now } = this.world
    for (const { rows } of defaultStore.stores.values()) {
      for (const [name, { expiresAt }] of rows) if (expiresAt <= now) rows.delete(name)
    }
  }

  join() {
    return this.world.join({}, { heapBytes: HEAP_BYTES, wallOffsetMs: this.wallOffsetMs })
  }

  /** Server and caller use new names, and release them unless they are about to crash. */
  async use(feature, server, caller, crashing) {
    const { world } = this
    const names = Array.from({ length: BATCH }, () => `name ${++this.names}`)
    const stops = names.map((name) => feature.serve(server.cluster, name, nothing))
    await world.advance(100)
    const options = { data: 1, work: nothing, timeoutMs: 5_000, ttlMs: 1_000 }
    const failed = ({ message }) => void this.errors.push(message)
    const uses = names.map((name) => feature.use(caller.cluster, name, options).catch(failed))
    const releases = await world.during(Promise.all(uses))
    await world.advance(100)
    if (server !== crashing) for (const stop of stops) stop()
    if (caller !== crashing) for (const each of releases) if (typeof each === 'function') each()
  }
}

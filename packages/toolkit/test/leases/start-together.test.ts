// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { heapLimit } from '@hearsay/memberlist/internal'
import { VirtualMachine } from '@hearsay/virtual'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { clusterSettings } from '../../src/config/settings.ts'
import type { Cluster } from '../../src/index.ts'
import { VirtualRuntime } from '../../src/runtime/virtual/runtime.ts'
import { VirtualWorld } from '../../src/runtime/virtual/world.ts'
import { startOnRuntime } from '../../src/start-on-runtime.ts'
import { anHour } from './support.ts'

const HOSTS = ['10.0.0.1', '10.0.0.2', '10.0.0.3']

/**
 * Starts processes at one moment, with real files. Each derives another folder, as it does from its
 * own `bind.port`, and runs `first` as soon as `joinCluster` would resolve.
 */
async function startTogether<Result>(seed: number, first: (cluster: Cluster) => Promise<Result>) {
  const temporary = mkdtempSync(join(tmpdir(), 'start-together-'))
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, temporary)
  const world = new VirtualWorld(seed)
  const warn = vi.fn()
  const all = HOSTS.map((host, index) => {
    const id = index + 1
    const runtime = new VirtualRuntime(world, {
      id,
      machine: new VirtualMachine(world, id, host, false),
      clockError: { rate: 1, originMs: 0, epochMs: Date.UTC(2030, 0, 1) },
      thread: true,
      heapBytes: heapLimit(),
    })
    const options = { app: 'shop', name: `member-${id}`, join: HOSTS, insecure: true }
    const settings = clusterSettings({ ...options, logger: { info() {}, warn } }, {})
    const defaultStore = { folder: String(id).repeat(16) }
    return startOnRuntime({ ...settings, defaultStore }, runtime)
  })
  onTestFinished(async () => {
    await world.during(Promise.all(all.map(({ cluster }) => cluster.leave())))
    vi.unstubAllEnvs()
    rmSync(temporary, { recursive: true, force: true })
  })
  const calls = all.map(({ cluster, started }) => started.then(() => first(cluster)))
  return { results: await world.during(Promise.all(calls)), warn }
}

describe.each([1, 2, 3])('processes that start together with different folders (%i)', (seed) => {
  it('have one winner of their first claim', async () => {
    const { results } = await startTogether(seed, (cluster) => cluster.claim('migrate', anHour))
    expect(results.filter(Boolean)).toHaveLength(1)
  })

  it('have one holder of their first lock', async () => {
    const holder = Promise.withResolvers<void>()
    let calls = 0
    const { results, warn } = await startTogether(seed, async (cluster) => {
      const taken = Promise.withResolvers<boolean>()
      const work = () => {
        taken.resolve(true)
        return holder.promise
      }
      cluster
        .lock('migrate', work, { ifAvailable: true })
        .then(() => taken.resolve(false), taken.reject)
      const isHeld = await taken.promise
      if (++calls === HOSTS.length) holder.resolve()
      return isHeld
    })
    expect(results.filter(Boolean)).toHaveLength(1)
    expect(warn).not.toHaveBeenCalled()
  })
})

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { heapLimit } from '@hearsay/memberlist/internal'
import { VirtualMachine } from '@hearsay/virtual'
import { onTestFinished, vi } from 'vitest'
import type { DefaultStorePlan } from '../../src/config/default-store.ts'
import { clusterSettings } from '../../src/config/settings.ts'
import type { Cluster } from '../../src/index.ts'
import { VirtualRuntime } from '../../src/runtime/virtual/runtime.ts'
import { VirtualWorld } from '../../src/runtime/virtual/world.ts'
import { startOnRuntime } from '../../src/start-on-runtime.ts'

export const hostOf = (id: number) => `10.0.0.${id}`

/** A virtual world whose processes use the real default store, in a temporary folder of their own. */
export function worldWithFiles(seed: number) {
  const temporary = mkdtempSync(join(tmpdir(), 'real-files-'))
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, temporary)
  const world = new VirtualWorld(seed)
  const warn = vi.fn()
  const clusters: Cluster[] = []
  onTestFinished(async () => {
    await world.during(Promise.all(clusters.map((cluster) => cluster.leave())))
    vi.unstubAllEnvs()
    rmSync(temporary, { recursive: true, force: true })
  })
  async function start(id: number, peers: string[], defaultStore: DefaultStorePlan) {
    const runtime = new VirtualRuntime(world, {
      id,
      machine: new VirtualMachine(world, id, hostOf(id), false),
      clockError: { rate: 1, originMs: 0, epochMs: Date.UTC(2030, 0, 1) },
      thread: true,
      heapBytes: heapLimit(),
    })
    const options = { app: 'shop', name: `member-${id}`, join: peers, insecure: true }
    const settings = clusterSettings({ ...options, logger: { info() {}, warn } }, {})
    const { cluster, started } = startOnRuntime({ ...settings, defaultStore }, runtime)
    clusters.push(cluster)
    await started
    return cluster
  }
  return { world, temporary, warn, start }
}

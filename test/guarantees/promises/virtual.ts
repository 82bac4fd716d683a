import type { Cluster } from '../../../packages/toolkit/src/index.ts'
import type { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import type { VirtualProcess } from '../../../packages/toolkit/src/testing/virtual-process.ts'
import { variants } from '../../support/variants.ts'
import type { Setting } from './promises.ts'

const LINK_PORT = 8946

export const STORES = variants('the default store', 'the test coordinator')

/** What the host of a process is doing when a row of the table begins. */
export interface HostState {
  /** Is called as soon as the last process has been started. */
  starting?(process: VirtualProcess, world: Deployment): void
  /** Is called when `joinCluster` has resolved everywhere, and replaces the wait for calm. */
  started(all: VirtualProcess[], world: Deployment): Promise<unknown>
}

export interface VirtualSetting extends Setting {
  readonly world: Deployment
  processOf(cluster: Cluster): VirtualProcess
}

const idle: HostState = { started: (_all, world) => world.advance(2_000) }

const cuts = new WeakMap<object, number>()

/** Gossip goes on, so this is no split. Returns a function that lets the links through again. */
export function cutLinks({ machine }: VirtualProcess) {
  const filters = [machine.filteredPorts, machine.filteredOutboundPorts]
  for (const ports of filters) ports.add(LINK_PORT)
  machine.forgetConnections()
  cuts.set(machine, (cuts.get(machine) ?? 0) + 1)
  return () => {
    cuts.set(machine, cuts.get(machine) - 1)
    if (cuts.get(machine) > 0) return
    for (const ports of filters) ports.clear()
  }
}

export function settingIn(world: Deployment, store: string, state = idle): VirtualSetting {
  const coordinator = store === 'the default store' ? undefined : world.coordinator()
  const processOf = (cluster: Cluster) => world.processes.find((each) => each.cluster === cluster)
  return {
    world,
    processOf,
    start: async (count, options) => {
      const all = []
      while (all.length < count) {
        const process = world.start({ ...options, coordinator })
        if (all.push(process) === count) state.starting?.(process, world)
        await process.started
        await world.settle()
      }
      await state.started(all, world)
      return all.map(({ cluster }) => cluster)
    },
    sleep: (durationMs) => world.advance(durationMs),
    untilQueued: () => world.advance(500),
    cutOff: (cluster) => (coordinator ?? world.defaultStore).cut([processOf(cluster).runtime]),
  }
}

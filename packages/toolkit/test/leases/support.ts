import { onTestFinished } from 'vitest'
import type { JoinClusterOptions, Lease } from '../../src/index.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'

export const anHour = { ttlMs: 3_600_000 }
export const LINK_PORT = 8946

/** Starts the processes one after the other, so the first is the oldest. */
export async function deploy(count: number, options: JoinClusterOptions = {}, seed = 1) {
  const world = new Deployment(seed)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const all: VirtualProcess[] = []
  while (all.length < count) all.push(await world.join(options))
  await world.advance(2_000)
  return { world, all }
}

export async function deployWithCoordinator(
  count: number,
  options: JoinClusterOptions = {},
  ownMs?: number,
) {
  const { world } = await deploy(0)
  const coordinator = world.coordinator(ownMs)
  const all: VirtualProcess[] = []
  while (all.length < count) all.push(await world.join({ ...options, coordinator }))
  await world.advance(2_000)
  return { world, coordinator, all }
}

/** Returns a function that lets the links through again. */
export function filterLinks({ machine }: VirtualProcess) {
  const filters = [machine.filteredPorts, machine.filteredOutboundPorts]
  for (const ports of filters) ports.add(LINK_PORT)
  return () => {
    for (const ports of filters) ports.clear()
  }
}

export const forever = () => new Promise(() => undefined)

export async function winners(all: readonly VirtualProcess[], key: string, options = anHour) {
  const results = await Promise.all(all.map(({ cluster }) => cluster.claim(key, options)))
  return results.filter(Boolean).length
}

export const codesOf = ({ cluster }: VirtualProcess) =>
  cluster.health().reasons.map(({ code }) => code)

export const untilAborted = ({ signal }: Lease) =>
  new Promise((resolve) => signal.addEventListener('abort', resolve))

/** Records the runs of one singleton. */
export class Runs {
  readonly started: { name: string; lease: Lease }[] = []
  overlaps = 0

  get running() {
    return this.started.filter(({ lease }) => !lease.signal.aborted).map(({ name }) => name)
  }

  add({ cluster, name }: VirtualProcess, work: (lease: Lease) => unknown = untilAborted) {
    return cluster.singleton('outbox', (lease) => {
      if (this.running.some((other) => other !== name)) this.overlaps++
      this.started.push({ name, lease })
      return work(lease)
    })
  }
}

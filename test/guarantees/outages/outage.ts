import { Generator } from '@hearsay/virtual'
import type { JoinClusterOptions } from '../../../packages/toolkit/src/index.ts'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import type { VirtualProcess } from '../../../packages/toolkit/src/testing/virtual-process.ts'
import { closeHosts } from '../../applications/load/adapters.mjs'
import type { Use, Uses } from './scene.ts'

/** The longest time that the manual gives any feature to notice an outage: a stream's reader. */
const RECOVERY_MS = 20_000
/** A limiter rechecks its cached refusals for 10 s after a link has opened, which hides faults. */
const SETTLED_MS = 12_000
const STEP_MS = 500

type TakeAway = (world: Deployment, victim: VirtualProcess, durationMs: number) => void

export const kinds = {
  paused: (_world, victim, ms) => victim.pause(ms),
  'cut off': (world, victim, ms) => world.after(ms, world.partition([victim])),
  'unable to send': (world, victim, ms) =>
    world.after(
      ms,
      world.drop((from) => from === victim),
    ),
  'unable to receive': (world, victim, ms) =>
    world.after(
      ms,
      world.drop((_, to) => to === victim),
    ),
  suspended: (_world, victim, ms) => victim.suspend(ms),
  // Its links stay open, so no new connection tells it that the others have declared it failed.
  'cut off from gossip': (world, victim, ms) => world.after(ms, victim.stopGossipProxy()),
} satisfies Record<string, TakeAway>

/** The options of `joinCluster` that change a protocol. */
export const setups = {
  'the default store': () => ({}),
  'a coordinator': (world) => ({ coordinator: world.coordinator() }),
  minimum: (_world, size) => ({ minimum: Math.floor(size / 2) + 1 }),
  'thread: false': () => ({ thread: false }),
} satisfies Record<string, (world: Deployment, size: number) => JoinClusterOptions>

export interface Outage {
  readonly kind: keyof typeof kinds
  readonly setup: keyof typeof setups
  readonly durationMs: number
  /** Together with the other fields, this decides the size, the victim and the load. */
  readonly seed: number
}

export interface Outcome {
  /** The first violation that each use found. */
  readonly violations: readonly string[]
  /** Whether the others declared the victim failed, while it declared no process failed. */
  readonly isOneSided: boolean
}

/** Takes one process away while all the uses run in its cluster, and checks them afterwards. */
export async function runOutage(outage: Outage, uses: Uses): Promise<Outcome> {
  const { kind, setup, durationMs, seed } = outage
  const draws = new Generator(seed, `${kind} ${setup} ${durationMs}`)
  await using world = new Deployment(draws.whole(1, 1_000_000))
  const release = world.hold()
  const size = draws.pick(setup === 'minimum' ? [3, 3, 4] : [2, 3, 3, 4])
  const options = setups[setup](world, size)
  const all: VirtualProcess[] = []
  while (all.length < size) all.push(await world.join(options))
  const victim = draws.pick(all)
  const others = all.filter((each) => each !== victim)
  const accusers = new Set<VirtualProcess>()
  for (const each of all) each.cluster.on('fail', () => accusers.add(each))

  // Steady calls can repair a fault by chance, so some runs have just one early or late step.
  const load = draws.pick(['early', 'late', 'steady'] as const)
  const onceAtMs = load === 'early' ? 100 : durationMs - draws.between(10, 400)
  const where = `${victim.name} of ${size}, ${load} load`
  const violations = new Map<string, string>()
  const fail = (name: string, text: string): void => {
    if (!violations.has(name)) violations.set(name, `${name}: ${text} [${where}]`)
  }
  const started = new Map<string, Use>()
  const pending = new Map<object, string>()
  const call = (name: string, task: () => unknown): void => {
    const token = {}
    pending.set(token, name)
    void (async () => await task())()
      .catch((error: unknown) => fail(name, String(error)))
      .finally(() => pending.delete(token))
  }
  const unsettled = (): (readonly [string, string])[] => [
    ...[...pending.values()].map((name) => [name, 'a call has not ended'] as const),
    ...[...started].flatMap(([name, use]) => {
      const text = use.unsettled?.()
      return text === undefined ? [] : [[name, text] as const]
    }),
  ]
  const settle = async (when: string): Promise<void> => {
    const deadline = world.now + RECOVERY_MS
    do await world.advance(STEP_MS)
    while (unsettled().some(([name]) => !violations.has(name)) && world.now < deadline)
    for (const [name, text] of unsettled()) fail(name, `${when}, ${text}`)
  }
  const schedule = (hook: 'begin' | 'step' | 'once', atMs: number): void => {
    for (const process of all) {
      const run = (): void => {
        for (const [name, use] of started) call(name, () => use[hook]?.(process))
      }
      // The process's own timers would stand still in a suspension.
      world.after(atMs, () => process.runtime.clock.post(run))
    }
  }

  await world.advance(SETTLED_MS)
  for (const [name, use] of Object.entries(uses)) {
    const scene = {
      world,
      all,
      victim,
      others,
      stopsClock: kind === 'suspended',
      fail: (text: string) => fail(name, text),
    }
    call(name, async () => started.set(name, await use.start(scene)))
  }
  await settle('before the outage')
  schedule('begin', 0)
  await world.advance(draws.between(200, 1_200))

  schedule('once', onceAtMs)
  if (load !== 'steady') schedule('step', onceAtMs)
  else for (let atMs = 100; atMs < durationMs + 2_000; atMs += STEP_MS) schedule('step', atMs)
  kinds[kind](world, victim, durationMs)
  await world.advance(durationMs + 2_000)
  await settle('after the outage')
  const isOneSided = accusers.size > 0 && !accusers.has(victim)

  // A verdict or a lost lease can still follow when everything already looks right.
  await world.advance(RECOVERY_MS / 2)
  for (const [name, text] of unsettled()) fail(name, `after its recovery, ${text}`)
  for (const [name, use] of started) call(name, () => use.probe?.())
  await settle('after the probe')
  await Promise.all(all.map(({ cluster }) => closeHosts(cluster)))
  release()
  return { violations: [...violations.values()], isOneSided }
}

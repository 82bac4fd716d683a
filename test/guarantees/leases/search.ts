// A bounded search: it replays a scenario with every fault at every step, then with every second one.
import { type Packet, type Process, TICK_MS, World } from './world.ts'

/** When the application makes its calls. Processes are given by their position. */
export interface Scenario {
  readonly name: string
  readonly size: number
  /** Default: a side has to outnumber the silent acceptors. */
  readonly minimum?: number
  /** Trouble that every schedule of this scenario has. */
  readonly events?: Readonly<Record<number, (world: World) => void>>
  /** The first holds the lock from the start, and the second waits for it. Default: the last two. */
  readonly callers?: readonly [number, number]
  /** When the second asks for the lock. Default: with its claim. */
  readonly locksAt?: number
  /** When each of them claims the key. */
  readonly claimsAt: readonly [number, number]
  readonly endMs: number
}

interface Fault {
  readonly name: string
  /** Returns false if the packet is not to be delivered now. */
  readonly apply: (world: World, process: Process, packet: Packet) => unknown
}

/** A fault just before the delivery with this number. */
export type Choice = readonly [step: number, fault: number]

const FOR_EVER = Number.POSITIVE_INFINITY
/** After the last fault has ended, every call has this long to be decided. */
const SETTLE_MS = 30_000
/** New hosts wait this long for silent acceptors, as docs/reference/vote.md says. */
const LAST_RESORT_MS = 120_000

export function stall(world: World, process: Process, durationMs: number): void {
  if (!process.isRunning) return
  process.stalledSince = world.time
  process.stalledUntil = world.troubleFor(durationMs)
}

export function cut(
  world: World,
  side: readonly Process[],
  durationMs: number,
  isSplit = false,
): void {
  const separates = (one: Process, other: Process): boolean =>
    side.includes(one) !== side.includes(other)
  world.cuts.push({ separates, isSplit, since: world.time, until: world.troubleFor(durationMs) })
}

export function cutPair(world: World, pair: readonly Process[], durationMs: number): void {
  const separates = (one: Process, other: Process): boolean =>
    pair.includes(one) && pair.includes(other)
  const until = world.troubleFor(durationMs)
  world.cuts.push({ separates, isSplit: false, since: world.time, until })
}

/** A tunnel restarts: the process and the others take each other for crashed. */
export function refuse(world: World, process: Process, durationMs: number): void {
  const separates = (one: Process, other: Process): boolean =>
    (one === process) !== (other === process)
  const until = world.troubleFor(durationMs)
  world.cuts.push({ separates, isSplit: false, refuses: true, since: world.time, until })
}

export function restart(world: World, process: Process): void {
  if (process.crashedAt !== FOR_EVER) return
  world.crash(process)
  world.start()
}

/** Each hits the packet that is about to arrive, or its recipient. */
export const faults: readonly Fault[] = [
  { name: 'loss', apply: (world) => world.troubleFor(0) < 0 },
  {
    name: 'delay of 3 s',
    apply: (world, _process, packet) =>
      !world.packets.push({ ...packet, notBefore: world.troubleFor(3_000) }),
  },
  { name: 'crash and restart', apply: restart },
  { name: 'stall of 3 s', apply: (world, process) => stall(world, process, 3_000) },
  { name: 'stall of 12 s', apply: (world, process) => stall(world, process, 12_000) },
  {
    name: 'stale view for 3 s',
    apply: (world, process) => (process.misledUntil = world.troubleFor(3_000)),
  },
  { name: 'false verdict for 4.75 s', apply: (world, process) => refuse(world, process, 4_750) },
  { name: 'cut links for 12 s', apply: (world, process) => cut(world, [process], 12_000) },
  {
    name: 'cut links of two for 12 s',
    apply: (world, process) => cut(world, [process, world.processes[0]], 12_000),
  },
]

export interface Run {
  /** The steps at which a further fault is tried. */
  readonly steps: readonly number[]
  readonly violations: readonly string[]
  readonly durationMs: number
}

export function replay(scenario: Scenario, choices: readonly Choice[]): Run {
  const world = new World(scenario.size, scenario.minimum)
  const { size, claimsAt, locksAt = claimsAt[1], callers = [size - 2, size - 1] } = scenario
  const first = world.processes[callers[0]]
  // It may be one that the scenario starts later.
  const second = (): Process => world.processes[callers[1]]
  const steps: number[] = []
  /** Renewals and announcements repeat for ever, so only the first of each kind gets a fault. */
  const seen = new Set<string>()
  let step = 0
  const isDecided = (): boolean =>
    [first, second()].every((each) => each.crashedAt !== FOR_EVER || world.decisions.has(each)) &&
    (second().crashedAt !== FOR_EVER || second().ticket !== undefined)
  const lastMs = (): number =>
    scenario.endMs + choices.length * 12_000 + SETTLE_MS + (world.hasVanished ? LAST_RESORT_MS : 0)
  for (
    ;
    world.time <= scenario.endMs || (world.time < lastMs() && !isDecided());
    world.time += TICK_MS
  ) {
    if (world.time === 250) first.lock()
    scenario.events?.[world.time]?.(world)
    if (world.time === claimsAt[0]) first.claim()
    if (world.time === claimsAt[1]) second().claim()
    if (world.time === locksAt) second().lock()
    world.checkHealed()
    if (world.time >= scenario.endMs && first.ticket !== undefined && first.holdsUntil > 0)
      first.unlock()
    for (const each of world.processes) if (each.isRunning) each.run(() => each.tick())
    for (let packet = world.nextPacket(); packet !== undefined; packet = world.nextPacket()) {
      const { from, to, message } = packet
      const type = 'type' in message ? message.type : 'announcement'
      const kind = `${from.self}${to.self}${type}${from.machine.acceptor.promised}`
      if (!seen.has(kind) && to.isRunning && world.time <= scenario.endMs) steps.push(step)
      seen.add(kind)
      const fault = choices.find(([at]) => at === step)?.[1]
      step++
      if (fault !== undefined && faults[fault].apply(world, to, packet) === false) continue
      if (to.stalledUntil > world.time) world.packets.unshift(packet)
      else world.deliver(packet)
    }
  }
  return {
    steps,
    durationMs: world.time,
    violations: isDecided() ? world.violations : [...world.violations, 'a call was never decided'],
  }
}

export interface Result {
  readonly schedules: number
  readonly counterexample: string | undefined
}

/** Tries every schedule with up to this many faults, and stops at the first that breaks a rule. */
export function search(scenario: Scenario, depth: number, choices: readonly Choice[] = []): Result {
  const { steps, violations } = replay(scenario, choices)
  let schedules = 1
  if (violations.length > 0) {
    const schedule = choices.map(([step, fault]) => `${faults[fault].name} at step ${step}`)
    return {
      schedules,
      counterexample: `${violations[0]}: ${[scenario.name, ...schedule].join(', ')}`,
    }
  }
  const last = choices.at(-1)?.[0] ?? -1
  for (const step of choices.length < depth ? steps.filter((each) => each > last) : []) {
    for (const fault of faults.keys()) {
      const result = search(scenario, depth, [...choices, [step, fault]])
      schedules += result.schedules
      if (result.counterexample !== undefined) return { ...result, schedules }
    }
  }
  return { schedules, counterexample: undefined }
}

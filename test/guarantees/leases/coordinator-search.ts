// A bounded search for faults of locks. It runs whole members in virtual time, and tries each fault at
// each statement of a lock.
import type { Lease } from '../../../packages/toolkit/src/index.ts'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import type {
  Statement,
  StatementFault,
  VirtualCoordinator,
} from '../../../packages/toolkit/src/testing/virtual-coordinator.ts'
import type { VirtualProcess } from '../../../packages/toolkit/src/testing/virtual-process.ts'

const LEASE_MS = 8_000
const TICK_MS = 100
/** The longest fault, a lease that nobody uses, and the polls of those who wait. */
const FAULT_COSTS_MS = 12_000 + LEASE_MS + 5_000

/** A fault at the statement with this number. */
type Choice = readonly [step: number, fault: number]

export interface Result {
  readonly schedules: number
  readonly counterexample: string | undefined
}

export interface LockScenario {
  readonly name: string
  /** In the order in which the processes start. `script` meets no other process. */
  readonly processes: readonly ('coordinator' | 'default' | 'script')[]
  readonly calls: readonly (readonly [process: number, atMs: number, forMs: number])[]
  /** Trouble that every schedule of this scenario has. */
  readonly begin?: (run: LockRun) => void
}

export const lockScenarios: readonly LockScenario[] = [
  {
    name: 'two processes take turns with a lock at a coordinator',
    processes: ['coordinator', 'coordinator'],
    calls: [
      [0, 0, 2_500],
      [1, 100, 1_000],
      [0, 200, 1_000],
    ],
  },
  {
    name: 'a coordinator grants a lock out of turn',
    processes: ['coordinator', 'coordinator', 'coordinator'],
    calls: [
      [0, 0, 2_100],
      [1, 100, 100],
      [2, 200, 1_500],
    ],
    // The first waiter's poll hangs, so the second finds the lock free.
    begin: ({ world, coordinator, processes }) => {
      world.after(2_050, () => {
        const { runtime } = processes[1]
        const end = coordinator.disturb((each) =>
          each.runtime === runtime ? { delayMs: Number.POSITIVE_INFINITY } : undefined,
        )
        world.after(2_000, end)
      })
    },
  },
  {
    name: 'two scripts share a coordinator but do not gossip',
    processes: ['script', 'script'],
    calls: [
      [0, 0, 11_000],
      [1, 100, 1_000],
    ],
  },
  {
    name: 'a deploy is moving from the default store to a coordinator',
    processes: ['default', 'coordinator', 'coordinator'],
    calls: [
      [0, 0, 1_000],
      [1, 100, 1_000],
      [2, 200, 1_000],
    ],
    begin: ({ processes: [old] }) => void old.runtime.clock.after(500, () => void old.stop()),
  },
]

interface LockFault {
  readonly name: string
  readonly statement?: StatementFault
  /** It hits the caller just after the statement was sent. */
  readonly caller?: (run: LockRun, process: VirtualProcess) => unknown
}

const NEVER = Number.POSITIVE_INFINITY

export const lockFaults: readonly LockFault[] = [
  { name: 'lost statement', statement: { delayMs: NEVER } },
  { name: 'lost answer', statement: { answerDelayMs: NEVER } },
  { name: 'delay of 4 s', statement: { delayMs: 4_000 } },
  { name: 'error, and a delay of 0.8 s', statement: { delayMs: 800, breaksConnection: true } },
  { name: 'error, and a delay of 9 s', statement: { delayMs: 9_000, breaksConnection: true } },
  { name: 'crash', caller: (run, process) => run.crash(process) },
  { name: 'stall of 4 s', caller: (_run, process) => process.block(4_000) },
  { name: 'stall of 9 s', caller: (_run, process) => process.block(9_000) },
  {
    name: 'outage of 12 s',
    caller: (run, process) => run.world.after(12_000, run.storeOf(process).cut([process.runtime])),
  },
]

/** One schedule. */
export class LockRun {
  readonly world = new Deployment(1)
  readonly coordinator: VirtualCoordinator = this.world.coordinator(LEASE_MS)
  readonly defaultStore: VirtualCoordinator = this.world.coordinator(LEASE_MS)
  readonly processes: VirtualProcess[] = []
  readonly violations: string[] = []
  /** The number of statements at which a fault can be tried. */
  steps = 0
  private readonly scenario: LockScenario
  private readonly choices: readonly Choice[]
  private readonly holders = new Map<Lease, VirtualProcess>()
  private readonly open = new Set<{ readonly process: VirtualProcess }>()
  private readonly crashed = new Set<VirtualProcess>()
  private readonly seen = new Set<string>()
  private turns = 0
  private lastToken = 0n

  constructor(scenario: LockScenario, choices: readonly Choice[]) {
    this.scenario = scenario
    this.choices = choices
  }

  async play(): Promise<this> {
    const { world, coordinator, defaultStore, scenario, processes, open } = this
    world.defaultStore = defaultStore
    for (const kind of scenario.processes) {
      const store = kind === 'default' ? {} : { coordinator }
      const process = await world.join({ ...store, ...(kind === 'script' && { join: [] }) })
      processes.push(process)
      // The default store is in use only from its first claim or lease on.
      if (kind === 'default') await world.during(process.cluster.claim('job', { ttlMs: 1_000 }))
    }
    await world.advance(1_000)
    for (const each of [coordinator, defaultStore])
      each.disturb((statement) => this.faultOf(statement))
    scenario.begin?.(this)
    for (const [index, atMs, forMs] of scenario.calls) this.call(processes[index], atMs, forMs)
    const deadline = world.now + (this.choices.length + 1) * FAULT_COSTS_MS
    while ([...open].some(({ process }) => !this.crashed.has(process))) {
      await world.advance(TICK_MS)
      this.check()
      if (world.now > deadline) this.violations.push('a call never got the lock')
      if (this.violations.length > 0) break
    }
    await world[Symbol.asyncDispose]()
    return this
  }

  storeOf(process: VirtualProcess): VirtualCoordinator {
    const kind = this.scenario.processes[this.processes.indexOf(process)]
    return kind === 'default' ? this.defaultStore : this.coordinator
  }

  crash(process: VirtualProcess): void {
    this.crashed.add(process)
    process.crash()
  }

  /** Polls and renewals repeat, so only the first of each kind after a turn or a fault is a step. */
  private faultOf({ kind, runtime }: Statement): StatementFault | undefined {
    const process = this.processes.find((each) => each.runtime === runtime)
    if (process === undefined || !['acquire', 'renew', 'release'].includes(kind)) return undefined
    const key = `${process.name} ${kind}`
    if (this.seen.has(key)) return undefined
    this.seen.add(key)
    const step = this.steps++
    const choice = this.choices.find(([at]) => at === step)
    if (choice === undefined) return undefined
    this.seen.clear()
    const { statement, caller } = lockFaults[choice[1]]
    this.world.after(0, () => caller?.(this, process))
    return statement
  }

  private call(process: VirtualProcess, atMs: number, forMs: number): void {
    const { cluster, runtime } = process
    const call = { process }
    const work = async (lease: Lease): Promise<void> => {
      if (lease.token <= this.lastToken && !lease.signal.aborted) {
        this.violations.push(`${process.name} got an old token in turn ${this.turns}`)
      }
      if (lease.token > this.lastToken) this.lastToken = lease.token
      this.turns++
      this.seen.clear()
      this.holders.set(lease, process)
      this.check()
      await new Promise<void>((resolve) => runtime.clock.after(forMs, resolve))
      this.holders.delete(lease)
    }
    const failed = (error: Error & { code?: string }): void => {
      const hasLeft = error.code === 'ERR_CLOSED' && this.storeOf(process) === this.defaultStore
      if (error.code !== 'ERR_LEASE_LOST' && !hasLeft)
        this.violations.push(`a call failed: ${error.message}`)
    }
    this.open.add(call)
    runtime.clock.after(atMs, () => {
      void cluster
        .lock('x', work)
        .catch(failed)
        .then(() => this.open.delete(call))
    })
  }

  /** A lease that the store would give away is a violation even if nobody asks for it just then. */
  private check(): void {
    const { violations } = this
    const active = [...this.holders].filter(
      ([{ signal }, { runtime }]) => runtime.clock.isAwake && !signal.aborted,
    )
    if (active.length > 1) violations.push('both hold the lock')
    for (const [{ token }, process] of active) {
      if (this.storeOf(process).isHeld(token)) continue
      violations.push(`${process.name} holds a lock that the coordinator has freed`)
    }
  }
}

/** Tries every schedule with up to this many faults, and stops at the first that breaks a rule. */
export async function searchLocks(
  scenario: LockScenario,
  depth: number,
  choices: readonly Choice[] = [],
): Promise<Result> {
  const { steps, violations } = await new LockRun(scenario, choices).play()
  let schedules = 1
  if (violations.length > 0) {
    const schedule = choices.map(([step, fault]) => `${lockFaults[fault].name} at step ${step}`)
    const counterexample = `${violations[0]}: ${[scenario.name, ...schedule].join(', ')}`
    return { schedules, counterexample }
  }
  const first = (choices.at(-1)?.[0] ?? -1) + 1
  for (let step = first; step < steps && choices.length < depth; step++) {
    for (const fault of lockFaults.keys()) {
      const result = await searchLocks(scenario, depth, [...choices, [step, fault]])
      schedules += result.schedules
      if (result.counterexample !== undefined) return { ...result, schedules }
    }
  }
  return { schedules, counterexample: undefined }
}

import { columnOf, Generator, type LinkFault } from '@hearsay/virtual'
import type { Network, Standstill, Step, Time } from '../scenario.ts'
import type { SimulatedMember } from '../world/member.ts'
import type { World } from '../world/world.ts'
import { choose, indicesOf, namesOf } from './choosing.ts'

/**
 * The services that the steps of a scenario use: choosing members, drawing random numbers, and
 * ending faults.
 */
export class Director {
  readonly world: World
  readonly draws: Generator
  /** Whether the faults have been healed. After that, no new fault begins. */
  isOver = false
  /** The pending restarts: by member index, the function that starts the member again. */
  readonly starting = new Map<number, () => void>()
  /**
   * Actions to run shortly before the final checks, when the cluster has had time to recover. Each
   * step of the scenario adds at most one.
   */
  readonly afterRecovery: (() => void)[] = []
  private readonly changes = new Set<Partial<Network>>()
  private readonly original: Network

  constructor(world: World) {
    this.world = world
    this.draws = new Generator(world.seed, 'steps')
    this.original = world.network.conditions
  }

  choose(choice: Parameters<typeof choose>[1]): SimulatedMember[] {
    return choose(this.world, choice, this.draws)
  }

  time(time: Time): number {
    return typeof time === 'number' ? time : this.draws.between(time[0], time[1])
  }

  column(members: readonly SimulatedMember[]): Uint8Array {
    return columnOf(indicesOf(members), this.world.capacity)
  }

  record(members: readonly SimulatedMember[], text: string): void {
    this.world.fault(indicesOf(members), `${namesOf(members)} ${text}`)
  }

  /**
   * Calls `end` after `forMs`. Without `forMs`, the fault lasts until `endFaults` ends all faults.
   */
  during(forMs: Time | undefined, end: () => void): void {
    if (forMs !== undefined) this.world.after(this.time(forMs), end)
  }

  /** Runs the action now and at each interval, until `forMs` has passed or the faults end. */
  repeat({ everyMs, forMs }: { everyMs: number; forMs?: Time }, action: () => void): void {
    let isOver = false
    this.during(forMs, () => {
      isOver = true
    })
    const again = (): void => {
      if (isOver || this.isOver) return
      action()
      this.world.after(everyMs, again)
    }
    again()
  }

  addFault(fault: LinkFault, forMs: Time | undefined, members: readonly SimulatedMember[]): void {
    const { faults } = this.world.network
    for (const member of members) member.isDisturbed = true
    faults.add(fault)
    this.during(forMs, () => {
      if (faults.delete(fault)) this.record(members, 'are reached again')
    })
  }

  /**
   * Changes the network for a while. If two changes set the same property, the later change wins.
   */
  changeNetwork(change: Partial<Network>, forMs: Time | undefined): void {
    this.changes.add(change)
    this.applyChanges()
    this.during(forMs, () => {
      if (!this.changes.delete(change) || this.isOver) return
      this.applyChanges()
      this.world.fault([], 'the network is as before')
    })
  }

  pause(member: SimulatedMember, forMs: number, stops?: Standstill): void {
    if (member.isPaused || !member.isLive) return
    const { processNumber } = member
    member.isDisturbed = true
    member.pause(stops)
    this.world.after(forMs, () => {
      if (member.processNumber === processNumber) member.wake()
    })
  }

  private applyChanges(): void {
    let conditions = this.original
    for (const change of this.changes) conditions = { ...conditions, ...change }
    this.world.network.conditions = conditions
  }
}

/** Carries out one kind of step. */
export type Perform<Kind extends Step['do']> = (
  director: Director,
  step: Extract<Step, { do: Kind }>,
) => void

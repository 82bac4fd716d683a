import {
  columnOf,
  defaultNetwork,
  type LinkFault,
  partialPartition,
  wholePartition,
} from '@hearsay/virtual'
import { ourRules } from '../../packages/memberlist/src/core/rules.ts'
import { textFromBytes } from '../../packages/memberlist/src/wire/text.ts'
import { crash, restart, startAll } from '../../packages/simulator/src/faults/lifecycle.ts'
import type { RunEvent } from '../../packages/simulator/src/run.ts'
import type { Scenario } from '../../packages/simulator/src/scenario.ts'
import type { SimulatedMember } from '../../packages/simulator/src/world/member.ts'
import { World } from '../../packages/simulator/src/world/world.ts'
import { type Cargo, cargoOf } from './cargo.ts'

/** What one process holds of another. */
export type Opinion = 'alive' | 'suspect' | 'failed'

/** Something that is on its way, and how far it got where it was lost. */
export interface Flight {
  readonly id: number
  readonly from: number
  readonly to: number
  readonly at: number
  readonly cargo: Cargo
  lostAt?: number
}

/** What an engine told, or asked by a packet. */
export interface News {
  readonly at: number
  readonly observer: number
  readonly subject: number
  readonly what: 'asks-others' | 'suspect' | 'fail' | 'refuted' | 'join'
  /** Who said so first. */
  readonly accuser: number
}

export interface Suspicion {
  readonly leftMs: number
  /** Those that got no answer themselves, the first accuser first. */
  readonly from: readonly number[]
}

export interface SimulationOptions {
  readonly members: number
  readonly seed: number
  /** How long each packet takes, so that an eye can follow it. */
  readonly delayMs: number
}

/** How long a flight is kept after it began: until its trail is gone. */
const TRAIL_MS = 700

/**
 * A cluster of real engines in virtual time. `advance` lets the time go on; everything that is shown
 * is read from the engines, or was told by them.
 */
export class Simulation {
  readonly delayMs: number
  readonly flights: Flight[] = []
  /** Called within the engines' own calls, so it must only note what it hears. */
  hear: (news: News) => void = () => {}
  private readonly world: World
  private cuts: LinkFault[] = []
  /** Which side of the cut each member is on. */
  private sides: Uint8Array | undefined

  constructor({ members, seed, delayMs }: SimulationOptions) {
    this.delayMs = delayMs
    const observe = (event: RunEvent): void => this.observe(event)
    const scenario = scenarioOf(members, delayMs)
    this.world = new World({ scenario, seed, capacity: members, lengthMs: 1_000, observe })
    startAll(this.world)
    this.world.checkers.push({
      emitted: (observer, event, subject) => {
        if (subject === undefined || observer === subject) return
        const { type } = event
        if (type !== 'suspect' && type !== 'fail' && type !== 'join' && type !== 'alive') return
        const from = 'from' in event ? this.world.memberNamed(event.from) : undefined
        const what = type === 'alive' ? 'refuted' : type
        this.tell(observer.index, subject.index, what, from?.index ?? observer.index)
      },
    })
  }

  get now(): number {
    return this.world.now
  }

  get size(): number {
    return this.world.members.length
  }

  advance(ms: number): void {
    this.world.runTo(this.world.now + ms)
    const { flights, now } = this
    let old = 0
    while (old < flights.length && flights[old].at < now - TRAIL_MS - this.delayMs) old++
    flights.splice(0, old)
  }

  // What a visitor does to it.

  stop(index: number): void {
    crash(this.world, this.member(index))
  }

  start(index: number): void {
    restart(this.world, this.member(index))
  }

  /** It stands still for a while, as with a long task, and then goes on. */
  freeze(index: number, ms: number): void {
    const member = this.member(index)
    member.pause()
    this.world.after(ms, () => member.wake())
  }

  /** Nothing passes between these and the others. */
  cut(inside: readonly number[]): void {
    this.sides = columnOf(inside, this.size)
    this.addCut(wholePartition(this.sides))
  }

  /** Only these two cannot reach each other. */
  block(one: number, other: number): void {
    this.addCut(partialPartition(columnOf([one], this.size), columnOf([other], this.size)))
  }

  heal(): void {
    for (const cut of this.cuts) this.world.network.faults.delete(cut)
    this.cuts = []
    this.sides = undefined
  }

  // What can be seen.

  isRunning(index: number): boolean {
    return this.member(index).isLive
  }

  isFrozen(index: number): boolean {
    return this.member(index).isPaused
  }

  get isCut(): boolean {
    return this.sides !== undefined
  }

  isCutBetween(one: number, other: number): boolean {
    return this.sides !== undefined && this.sides[one] !== this.sides[other]
  }

  /** What that process holds of the other; undefined where it does not run. */
  opinion(observer: number, subject: number): Opinion | undefined {
    const { engine } = this.member(observer)
    const known = engine?.member(this.member(subject).nameBytes)
    if (engine === undefined) return undefined
    if (known === undefined || known.state >= 2) return 'failed'
    return known.state === 1 ? 'suspect' : 'alive'
  }

  /** Who found out by itself that it does not answer, and did not only hear of it. */
  accusers(subject: number): number[] {
    return [...new Set(this.suspicions(subject).flatMap(({ from }) => from))]
  }

  /** The suspicion that ends first: how long the subject has to object, and whose word it is. */
  verdictOn(subject: number): Suspicion | undefined {
    return this.suspicions(subject).toSorted((one, other) => one.leftMs - other.leftMs)[0]
  }

  private suspicions(subject: number): Suspicion[] {
    const name = this.member(subject).nameBytes
    return this.world.members.flatMap((observer) => {
      const suspicion = observer.engine?.member(name)?.suspicion
      if (suspicion === undefined) return []
      const from = suspicion.from.flatMap(
        (accuser) => this.world.memberNamed(textFromBytes(accuser))?.index ?? [],
      )
      return [{ leftMs: Math.max(0, suspicion.deadline - observer.now), from }]
    })
  }

  private member(index: number): SimulatedMember {
    return this.world.members[index]
  }

  private addCut(fault: LinkFault): void {
    this.cuts.push(fault)
    this.world.network.faults.add(fault)
  }

  private tell(observer: number, subject: number, what: News['what'], accuser: number): void {
    this.hear({ at: this.now, observer, subject, what, accuser })
  }

  private observe(event: RunEvent): void {
    if (event.type === 'sent') {
      const { id, from, to, at, bytes } = event
      const cargo = cargoOf(bytes)
      if (to >= 0) this.flights.push({ id, from, to, at, cargo })
      const asked = cargo.kind === 'request' ? this.world.memberNamed(cargo.subject) : undefined
      if (asked !== undefined) this.tell(from, asked.index, 'asks-others', from)
    } else if (event.type === 'lost') {
      const flight = this.flights.find(({ id }) => id === event.id)
      // On a way that is cut it gets half way; where nobody is there, to the end.
      if (flight !== undefined) flight.lostAt = event.why === 'cut' ? 0.5 : 1
    } else if (event.type === 'stream') {
      this.streamed(event)
    }
  }

  /** A kept connection is told of when its question or answer has arrived. */
  private streamed({ at, from, to, phase }: Extract<RunEvent, { type: 'stream' }>): void {
    if (phase !== 'asked' && phase !== 'answered') return
    const [sender, receiver] = phase === 'asked' ? [from, to] : [to, from]
    const cargo: Cargo = { kind: 'table', subject: '' }
    this.flights.push({ id: -1, from: sender, to: receiver, at, cargo })
  }
}

/** The defaults of a data centre, on a network that is slow enough to be watched. */
function scenarioOf(nodes: number, delayMs: number): Scenario {
  return {
    name: 'site',
    nodes,
    profile: 'lan',
    settings: {},
    rules: ourRules,
    mode: 'bytes',
    network: { ...defaultNetwork, delayMs: [delayMs, delayMs] },
    start: 'joined',
    settleMs: 0,
    steps: [],
    safetyMs: 0,
    checkers: [],
  }
}

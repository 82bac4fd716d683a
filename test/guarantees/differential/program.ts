// Small programs that are right on Redis, drawn from a seed.
import { Generator } from '../../../packages/virtual/src/generator.ts'

export interface Subscribe {
  readonly type: 'subscribe'
  readonly topic: string
  readonly isAwaited: boolean
  /** How long the listener blocks for each message. */
  readonly workMs: number
  /** How many `for await` loops read the topic beside the listener. */
  readonly loops: number
}

export interface Publish {
  readonly type: 'publish'
  readonly topic: string
  readonly bytes: number
  readonly isAwaited: boolean
}

export type Step =
  | Subscribe
  | Publish
  | { readonly type: 'unsubscribe'; readonly topic: string }
  /** Without a size it deletes the key. */
  | { readonly type: 'write'; readonly key: string; readonly bytes: number | undefined }
  | { readonly type: 'request'; readonly to: number }

/** All processes take their steps at the same time. The next phase begins when all of it has arrived. */
export interface Phase {
  readonly act: string
  readonly steps: readonly (readonly Step[])[]
  /** The next phase also waits until the listeners have handled it. */
  readonly drains: boolean
}

export interface Program {
  readonly seed: number
  readonly phases: readonly Phase[]
}

export const PROCESSES = 3
/** The one topic that may overflow. */
export const FLOODED = 'flooded'
/** With this heap, only the flood overflows a queue. */
export const HEAP_MIB = 512

const TOPICS = ['a', 'b', 'c', 'd']
const KIB = 1024
const MIB = 1024 * KIB

export const LIGHT_ACTS = ['chatter', 'backlog', 'join', 'churn', 'writes'] as const
export const HEAVY_ACTS = ['burst', 'large', 'readers'] as const
/** Redis answers an overflow by closing the connection, so `flood` runs only on hearsay. */
export type Act = (typeof LIGHT_ACTS)[number] | (typeof HEAVY_ACTS)[number] | 'flood'

/** Each act occurs once for each time that it is named, in a random order. */
export function generate(seed: number, acts: readonly Act[]): Program {
  const writer = new Writer(seed)
  const left = [...acts]
  writer.begin()
  while (left.length > 0) writer.write(left.splice(writer.below(left.length), 1)[0])
  return { seed, phases: writer.phases }
}

class Writer {
  readonly phases: Phase[] = []
  private readonly draws: Generator
  private readonly subscribed = Array.from({ length: PROCESSES }, () => new Set<string>())
  private act = 'begin'

  constructor(seed: number) {
    this.draws = new Generator(seed, 'differential')
  }

  below(count: number): number {
    return this.draws.below(count)
  }

  begin(): void {
    this.phase(false, (process) =>
      TOPICS.filter(() => this.below(4) > 0).map((topic) => this.subscribe(process, topic)),
    )
  }

  write(act: Act): void {
    this.act = act
    const one = this.below(PROCESSES)
    this[act](one, (one + 1 + this.below(PROCESSES - 1)) % PROCESSES)
  }

  /** Everybody publishes on all topics. */
  private chatter(): void {
    this.phase(true, () => this.messages(5 + this.below(40)))
  }

  /** Rows for a slow listener, and then messages of the same and of another publisher. */
  private backlog(publisher: number, reader: number): void {
    this.during(reader, 'rows', { workMs: 1 }, () => {
      const rows = times(100 + this.below(100), () => publish('rows'))
      this.alone(publisher, false, [...rows, ...this.messages(8)])
      this.alone((publisher + 1 + this.below(PROCESSES - 1)) % PROCESSES, true, this.messages(8))
    })
  }

  /** A publish follows at once on a subscription that was awaited. */
  private join(publisher: number, reader: number): void {
    const topic = `room ${this.phases.length}`
    this.during(reader, topic, {}, () => this.alone(publisher, true, [publish(topic)]))
  }

  /** Subscriptions begin and end while messages are on their way. */
  private churn(): void {
    for (let round = 0; round < 3; round++) {
      this.phase(true, (process) => {
        const steps: Step[] = this.messages(30)
        for (const topic of TOPICS.filter(() => this.below(2) === 0)) {
          const step: Step = this.subscribed[process].delete(topic)
            ? { type: 'unsubscribe', topic }
            : this.subscribe(process, topic, { isAwaited: this.below(2) === 0 })
          steps.splice(this.below(2) * this.below(steps.length), 0, step)
        }
        return steps
      })
    }
  }

  /** Writes, each group followed by the news of it. */
  private writes(): void {
    const write = (): Step => {
      const bytes = this.pick([undefined, 10, 10, 2 * KIB, 63 * KIB])
      return { type: 'write', key: this.pick(['x', 'y', 'z']), bytes }
    }
    this.phase(true, (process) =>
      times(10, (): Step[] => {
        const to = (process + 1 + this.below(PROCESSES - 1)) % PROCESSES
        const news = this.pick<Step>([{ type: 'request', to }, ...this.messages(2)])
        return [...times(this.pick([1, 1, 2, 12]), write), news]
      }).flat(),
    )
  }

  /** More than the log keeps for an outage, and less than Redis keeps for a client. */
  private burst(publisher: number, reader: number): void {
    const bytes = this.pick([20 * KIB, 80 * KIB, 400 * KIB])
    const isAwaited = this.below(3) === 0
    const burst = times(Math.floor((24 * MIB) / bytes), () => publish('burst', bytes, isAwaited))
    this.during(reader, 'burst', {}, () =>
      this.alone(publisher, true, this.mixed(burst, this.messages(10))),
    )
  }

  private large(publisher: number, reader: number): void {
    const sizes = [200 * KIB, 1.5 * MIB, this.pick([3, 8, 15.9]) * MIB]
    const large = sizes.map((bytes) => publish('large', Math.floor(bytes), this.below(2) === 0))
    this.during(reader, 'large', { workMs: this.pick([0, 15]) }, () =>
      this.alone(publisher, true, this.mixed(large, this.messages(20))),
    )
  }

  private readers(publisher: number, reader: number): void {
    const updates = times(20, () => publish('readers', 50 * KIB))
    this.during(reader, 'readers', { loops: 300 }, () => this.alone(publisher, true, updates))
  }

  private flood(publisher: number, reader: number): void {
    const flood = times(1_100, () => publish(FLOODED, 50 * KIB))
    this.during(reader, FLOODED, { workMs: 10 }, () =>
      this.alone(publisher, true, this.mixed(flood, this.messages(40))),
    )
  }

  private during(reader: number, topic: string, how: Partial<Subscribe>, write: () => void): void {
    this.alone(reader, false, [this.subscribe(reader, topic, { workMs: 0, ...how })])
    write()
    this.alone(reader, true, [{ type: 'unsubscribe', topic }])
  }

  private subscribe(process: number, topic: string, how: Partial<Subscribe> = {}): Subscribe {
    this.subscribed[process].add(topic)
    const workMs = this.pick([0, 0, 0, 1])
    return { type: 'subscribe', topic, isAwaited: true, workMs, loops: 0, ...how }
  }

  private messages(count: number): Publish[] {
    const awaitedOneIn = this.pick([1, 5, 100])
    return times(count, () =>
      publish(this.pick(TOPICS), this.pick([0, 0, 100, 1_000]), this.below(awaitedOneIn) === 0),
    )
  }

  private mixed(steps: Step[], others: readonly Step[]): Step[] {
    for (const step of others) steps.splice(this.below(steps.length + 1), 0, step)
    return steps
  }

  private alone(process: number, drains: boolean, steps: readonly Step[]): void {
    this.phase(drains, (each) => (each === process ? steps : []))
  }

  private phase(drains: boolean, stepsOf: (process: number) => readonly Step[]): void {
    this.phases.push({ act: this.act, drains, steps: times(PROCESSES, stepsOf) })
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)]
  }
}

function publish(topic: string, bytes = 0, isAwaited = false): Publish {
  return { type: 'publish', topic, bytes, isAwaited }
}

function times<Item>(count: number, make: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => make(index))
}

import type { LinkLimits } from '../../src/links/limits.ts'
import { type Heard, Network, type Process, textOf } from './network.ts'

// Processes that publish and subscribe while whatever can go wrong does, and what must hold.

interface Publication {
  readonly by: Process
  readonly topic: string
  readonly number: number
  readonly at: number
}

interface Subscription {
  readonly by: Process
  readonly topic: string
  readonly since: number
  until: number
  /** Its part of what the process heard. */
  readonly from: number
  to: number
}

interface Question {
  readonly by: Process
  readonly text: string
  readonly answers: string[]
}

const NAMES = ['a', 'b', 'c', 'd', 'e']
const TOPICS = ['x', 'y']
const FAULTS_END = 90_000
const SETTLED = FAULTS_END + 45_000
const SILENCE_MS = 15_000
/** Looking once a second, and what is on its way. */
const SLACK_MS = 2_500

/** So few that a log overflows within seconds, and that many frames travel as parts. */
const smallLimits: Partial<LinkLimits> = {
  logBytes: 600,
  waitingBytes: 100,
  partBytes: 20,
  subscriptionBatchSize: 2,
  windowBytes: 100,
  reassemblyBytes: 400,
  frameBytes: 300,
  runBytes: 100,
}
/** With these, several requests fit into one frame. */
const batchingLimits = { ...smallLimits, partBytes: 120, windowBytes: 240 }
/** Among them some that get room only when others are done. */
const LARGEST = 250
/** On slow lines, a few messages have up to this size, early enough to arrive before the checks. */
const BULK_BYTES = 200_000
const BULK_END = 45_000
/** Every other question is given up after so long without an answer. */
const LATE_MS = 2_000

export interface Outcome {
  readonly violations: readonly string[]
  readonly delivered: number
  readonly gaps: number
}

export function trial(seed: number, withFaults = true): Outcome {
  return new Trial(seed, withFaults).run()
}

/** A trial with the real limits, in which some messages take many seconds to cross a slow line. */
export function slowTrial(seed: number, withFaults: boolean): Outcome {
  return new Trial(seed, withFaults, true).run()
}

class Trial {
  private readonly network: Network
  private readonly names: readonly string[]
  private readonly withFaults: boolean
  private readonly isSlow: boolean
  private readonly publications: Publication[] = []
  private readonly subscriptions: Subscription[] = []
  private readonly numbers = new Map<string, number>()
  private oneWayCount = 0
  private readonly questions: Question[] = []
  private readonly blocked: {
    readonly who: Process
    readonly from: number
    readonly to: number
  }[] = []

  constructor(seed: number, withFaults: boolean, isSlow = false) {
    const limits = seed % 2 === 0 ? batchingLimits : smallLimits
    this.network = new Network(seed, withFaults && !isSlow ? limits : {})
    if (withFaults && !isSlow) this.network.logShareBytes = 5_000
    this.withFaults = withFaults
    this.names = NAMES.slice(0, 3 + this.below(3))
    this.isSlow = isSlow
    if (isSlow) for (const name of this.names.slice(this.below(3))) this.throttle(name)
  }

  private throttle(name: string): void {
    const { network, names } = this
    network.network.throttle(network.placeOf(name), {
      kbitPerSecond: [64, 64, 192][this.below(3)] * (names.length - 1),
      queueMs: [20, 100, 500][this.below(3)],
      sendBufferBytes: [16_384, 262_144, 4_194_304][this.below(3)],
    })
  }

  /** Whether slow lines are the only trouble. Then no process leaves, and nothing may be lost. */
  private get isOnlySlow(): boolean {
    return this.isSlow && !this.withFaults
  }

  run(): Outcome {
    const { network } = this
    network.meet(...this.names)
    network.run(1_000)
    while (network.now < FAULTS_END) {
      this.act()
      network.run(this.chance() * this.chance() * 900)
    }
    network.run(SETTLED - network.now)
    // By now everybody knows what it missed, without another message to show it.
    const uncovered = this.covered()
    for (const process of this.running) for (const topic of TOPICS) this.publish(process, topic)
    network.run(20_000)
    const heard = network.processes.flatMap((process) => [...process.heard.values()].flat())
    return {
      violations: [
        ...(network.refusals > 0 ? [`protocol: ${network.refusals} links refused`] : []),
        ...uncovered,
        ...this.inOrder(),
        ...this.inOrderAcrossTopics(),
        ...this.covered(),
        ...this.recovered(),
        ...this.answered(),
        ...this.oneWayInOrder(),
        ...(this.isOnlySlow ? this.undisturbed() : []),
      ],
      delivered: heard.filter((each) => 'text' in each).length,
      gaps: heard.filter((each) => 'gap' in each).length,
    }
  }

  private get running(): Process[] {
    return this.names.flatMap((name) => this.network.find(name) ?? [])
  }

  private chance(): number {
    return this.network.random()
  }

  private below(count: number): number {
    return Math.floor(this.chance() * count)
  }

  private act(): void {
    const process = this.network.find(this.names[this.below(this.names.length)])
    if (process === undefined || process.isBlocked) return
    const draw = this.chance()
    const topic = TOPICS[this.below(TOPICS.length)]
    if (draw < 0.1) this.ask(process)
    else if (draw < 0.74) this.publish(process, topic, this.withFaults && draw < 0.14 ? 30 : 1)
    else if (draw < 0.83) this.subscribe(process, topic)
    else if (draw < 0.86) this.unsubscribe(process, topic)
    else if (draw < 0.87 && !this.isOnlySlow) this.leave(process)
    else if (this.withFaults) this.fault(process, (draw - 0.87) / 0.13)
  }

  private publish(process: Process, topic: string, count = 1): void {
    const instance = this.network.processes.indexOf(process)
    const next = (name: string): [string, string] => {
      const key = `${instance} ${name}`
      const number = (this.numbers.get(key) ?? 0) + 1
      this.numbers.set(key, number)
      this.publications.push({ by: process, topic: name, number, at: this.network.now })
      return [name, this.long(`${instance}:${number}`)]
    }
    for (let left = count; left > 0; left--) {
      const first = next(topic)
      // Some share their frame with messages of any topic.
      const more = Array.from({ length: this.chance() < 0.3 ? this.below(4) : 0 }, () =>
        next(TOPICS[this.below(TOPICS.length)]),
      )
      process.publishAll([first, ...more])
    }
  }

  /** A few to one member, so that they share a frame. */
  private ask(process: Process): void {
    const name = this.names[this.below(this.names.length)]
    for (let left = 1 + this.below(4); left > 0; left--) {
      if (this.chance() < 0.3) {
        process.send(name, `one-way ${++this.oneWayCount}`)
        continue
      }
      const text = this.long(`question ${this.questions.length}`)
      const answers: string[] = []
      this.questions.push({ by: process, text, answers })
      const timeoutMs = this.questions.length % 2 === 0 ? LATE_MS : undefined
      process.ask(name, text, answers, timeoutMs)
    }
  }

  /** One of four travels as parts. */
  private long(text: string): string {
    if (this.isSlow && this.network.now < BULK_END && this.chance() < 0.02) {
      return text.padStart(this.below(BULK_BYTES))
    }
    return this.chance() < 0.25 ? text.padStart(this.below(LARGEST)) : text
  }

  private current(process: Process, topic: string): Subscription | undefined {
    return this.subscriptions.findLast(
      (each) => each.by === process && each.topic === topic && each.until === Infinity,
    )
  }

  private subscribe(process: Process, topic: string): void {
    if (this.current(process, topic) !== undefined) return
    const from = process.heard.get(topic)?.length ?? 0
    const since = this.network.now
    this.subscriptions.push({ by: process, topic, since, until: Infinity, from, to: Infinity })
    process.subscribe(topic)
  }

  private unsubscribe(process: Process, topic: string): void {
    const subscription = this.current(process, topic)
    if (subscription === undefined) return
    this.end(subscription)
    process.links.unsubscribe(this.network.now, topic)
    if (this.chance() < 0.5) this.subscribe(process, topic)
  }

  private end(subscription: Subscription): void {
    subscription.until = this.network.now
    subscription.to = subscription.by.heard.get(subscription.topic)?.length ?? 0
  }

  private endAll(process: Process): void {
    for (const each of this.subscriptions) {
      if (each.by === process && each.until === Infinity) this.end(each)
    }
  }

  /** With time for the others to take everything, or at once. */
  private leave(process: Process, isHasty = this.withFaults && this.chance() < 0.5): void {
    for (const topic of TOPICS) this.publish(process, topic, 5)
    this.endAll(process)
    if (isHasty) process.exit()
    else {
      process.links.leave(this.network.now)
      this.network.run(1_500)
      process.crash()
    }
    this.replace(process, 10, 1_000 + this.chance() * 3_000)
  }

  /** Others miss it after a while; then its name has a new process. */
  private replace({ name }: Process, missedAfterMs: number, restartAfterMs: number): void {
    const { time } = this.network
    for (const other of this.running) {
      time.after(missedAfterMs + this.chance() * missedAfterMs, () => {
        if (this.network.find(name) === undefined) other.misses(name)
      })
    }
    time.after(restartAfterMs, () => {
      const next = this.network.start(name)
      for (const other of this.running) {
        if (other === next) continue
        time.after(this.chance() * 300, () => {
          next.sees(other.name)
        })
        time.after(this.chance() * 800, () => {
          other.sees(name)
        })
      }
    })
  }

  private fault(process: Process, draw: number): void {
    const { network } = this
    if (draw < 0.1) {
      const forMs = this.chance() * 20_000
      this.blocked.push({ who: process, from: network.now, to: network.now + forMs })
      process.block(forMs)
      // Before it has read what came meanwhile.
      if (this.chance() < 0.3) {
        process.act(() => {
          this.leave(process, true)
        })
      }
    } else if (draw < 0.25) {
      this.endAll(process)
      process.crash(this.chance() < 0.5)
      this.replace(process, 5_000, 500 + this.chance() * 9_000)
    } else if (draw < 0.5) this.partition(process.name, this.names[this.below(this.names.length)])
    else {
      const end = [...process.ends][this.below(process.ends.size)]
      if (end === undefined) return
      const { other } = end
      for (const each of [end, other]) {
        network.time.after(this.chance() * 3_000, () => {
          each?.reset()
        })
      }
    }
  }

  private partition(one: string, other: string): void {
    const { network } = this
    if (one === other || network.isCut(one, other)) return
    network.setCut(one, other, true)
    const forMs = this.chance() * 30_000
    network.time.after(forMs, () => {
      network.setCut(one, other, false)
    })
    if (this.chance() < 0.6) return
    // Gossip notices, too.
    for (const [who, whom] of [
      [one, other],
      [other, one],
    ]) {
      network.time.after(5_500, () => network.find(who)?.misses(whom))
      network.time.after(Math.max(5_600, forMs) + this.chance() * 900, () => {
        if (network.find(whom) !== undefined) network.find(who)?.sees(whom)
      })
    }
  }

  private heardBy({ by, topic, from, to }: Subscription): readonly Heard[] {
    return by.heard.get(topic)?.slice(from, to) ?? []
  }

  /** Numbers of a publisher's instance only rise. */
  private inOrder(): string[] {
    return this.subscriptions.flatMap((subscription) => {
      const last = new Map<string, number>()
      return this.heardBy(subscription).flatMap((each) => {
        if ('gap' in each) return []
        const [instanceId, number] = each.text.split(':')
        const former = last.get(instanceId) ?? 0
        last.set(instanceId, Number(number))
        return Number(number) > former ? [] : [`order: ${instanceId}:${number} after ${former}`]
      })
    })
  }

  private inOrderAcrossTopics(): string[] {
    const { processes } = this.network
    const places = new Map(
      this.publications.map(({ by, topic, number }, place) => [
        `${topic} ${processes.indexOf(by)}:${number}`,
        place,
      ]),
    )
    return processes.flatMap(({ name, delivered }) => {
      const latest = new Map<string, number>()
      return delivered.flatMap(({ topic, text }) => {
        const [instanceId] = text.split(':')
        const place = places.get(`${topic} ${text}`)
        const former = latest.get(instanceId) ?? -1
        latest.set(instanceId, place)
        return place > former ? [] : [`order: ${name} gets ${topic} ${text} after a later one`]
      })
    })
  }

  /** What was published arrived, or a gap was told afterwards and in time. */
  private covered(): string[] {
    return this.subscriptions.flatMap((subscription) => {
      const heard = this.heardBy(subscription)
      const texts = new Set(heard.map((each) => ('text' in each ? each.text : '')))
      return this.publications.flatMap((publication) => {
        const { by, topic, number, at } = publication
        const isMeant = topic === subscription.topic && by.name !== subscription.by.name
        if (!isMeant || at < subscription.since || at >= subscription.until) return []
        const instanceId = String(this.network.processes.indexOf(by))
        if (texts.has(`${instanceId}:${number}`)) return []
        const what = `${subscription.by.name} misses ${topic} ${instanceId}:${number} of ${by.name}, published at ${at}`
        const gap = heard.find((each) => 'gap' in each && each.from === by.name && each.at >= at)
        const knewIt = [...texts].some((text) => text.startsWith(`${instanceId}:`))
        if (gap === undefined) {
          // The manual names both losses: it never reached us, or was cut off and then died.
          const last = heard.findLast((each) => each.from === by.name && each.at < at)
          const wasAway = !knewIt || (last !== undefined && 'gap' in last)
          const isExcused = subscription.until < Infinity || (!by.isRunning && wasAway)
          return isExcused ? [] : [`cover: ${what}`]
        }
        const isLate = knewIt && this.isLate(subscription.by, by.name, at, gap.at)
        return isLate ? [`time: ${what}, gap at ${gap.at}`] : []
      })
    })
  }

  private isLate(who: Process, publisher: string, since: number, gapAt: number): boolean {
    if (gapAt - since <= SILENCE_MS + SLACK_MS) return false
    const hadContact = who.contacts.some(
      ({ at, from }) => from === publisher && at > since && at < gapAt,
    )
    const stoodStill = this.blocked.some(
      (each) => each.who === who && each.to + SLACK_MS > since && each.from < gapAt,
    )
    // Told before it was published, and nothing has come since.
    const heard = [...who.heard.values()].flat()
    const before = heard.filter((each) => each.from === publisher && each.at <= since)
    const told = before.reduce((latest, each) => (each.at >= latest.at ? each : latest), before[0])
    return !hadContact && !stoodStill && !(before.length > 0 && 'gap' in told)
  }

  /** Long after the last fault, everything arrives. */
  private recovered(): string[] {
    const late = this.publications.filter(({ at }) => at >= SETTLED)
    return this.subscriptions
      .filter(({ until }) => until === Infinity)
      .flatMap((subscription) => {
        const texts = this.heardBy(subscription).map((each) => ('text' in each ? each.text : ''))
        return late
          .filter(({ by, topic }) => topic === subscription.topic && by !== subscription.by)
          .map(({ by, number }) => `${this.network.processes.indexOf(by)}:${number}`)
          .filter((text) => !texts.includes(text))
          .map((text) => `recovery: ${subscription.by.name} never gets ${text}`)
      })
  }

  /** A slow line alone breaks no link, and makes no member seem unreachable. */
  private undisturbed(): string[] {
    const lost = this.questions.filter(({ answers }) => answers.includes('(lost)'))
    return [
      ...lost.map(({ text }) => `slow: ${text.trimStart()} was lost`),
      ...this.running.flatMap(({ name, unreachable }) =>
        unreachable.map((peer) => `slow: ${name} reports ${peer} as unreachable`),
      ),
    ]
  }

  /** One-way messages of a sender arrive at most once, and in order. */
  private oneWayInOrder(): string[] {
    return this.network.processes.flatMap(({ name, requests }) => {
      const last = new Map<string, number>()
      return requests.flatMap((request) => {
        const number = Number(/^one-way (\d+)/.exec(textOf(request))?.[1])
        if (Number.isNaN(number)) return []
        const former = last.get(request.from) ?? 0
        last.set(request.from, number)
        return number > former ? [] : [`one-way: ${name} got ${number} after ${former}`]
      })
    })
  }

  /** Each question ran once at most, and whoever asked was told once what became of it. */
  private answered(): string[] {
    const ran = this.network.processes.flatMap(({ requests }) => requests.map(textOf))
    return this.questions.flatMap(({ by, text, answers }) => {
      const times = ran.filter((each) => each === text).length
      const [answer] = answers
      const isUnsent = answer === '(unsent)' || answer === '(late, unsent)'
      const isTold =
        answers.length === 1 &&
        (isUnsent || answer === '(lost)' || answer === '(late)' || answer.startsWith(text))
      return [
        ...(isUnsent && times > 0 ? [`unsent: ${text.trimStart()} ran all the same`] : []),
        ...(times > 1 ? [`once: ${text.trimStart()} ran ${times} times`] : []),
        ...(isTold || !by.isRunning ? [] : [`answer: ${by.name} got ${answers.join()}`]),
      ]
    })
  }
}

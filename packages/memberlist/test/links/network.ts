import {
  CutLinks,
  defaultNetwork,
  Generator,
  type Host,
  type NetworkWorld,
  VirtualNetwork,
  VirtualTime,
} from '@hearsay/virtual'
import { LONGEST_TIMEOUT_MS } from '../../src/limits.ts'
import { noBudgets } from '../../src/links/budget.ts'
import { type Content, type OutgoingContent, PARSED } from '../../src/links/content.ts'
import { decodeFrame, encodeFrame } from '../../src/links/frame.ts'
import type { Pipe } from '../../src/links/lanes.ts'
import { type LinkLimits, linkLimits } from '../../src/links/limits.ts'
import type { Connection, DialAttempt } from '../../src/links/link.ts'
import { Links } from '../../src/links/links.ts'
import type { IncomingRequest } from '../../src/links/requests/types.ts'
import type { Run } from '../../src/links/topics/codec.ts'
import type { GapReason } from '../../src/links/topics/subscriber.ts'
import { type ConnectionEnd, dial } from './connection.ts'

/** What a process heard on a topic, in order. */
export type Heard =
  | { readonly at: number; readonly from: string; readonly text: string; readonly headers?: string }
  | { readonly at: number; readonly from: string; readonly gap: GapReason }

/** Budgets in which the log may take so many bytes, its index included. */
export function logBudget(maxBytes: number) {
  let used = () => 0
  const log = {
    maxBytes: Number.POSITIVE_INFINITY,
    get room() {
      return Math.max(0, maxBytes - used())
    },
    track: (read) => (used = read),
    refuse: () => undefined,
  }
  return { ...noBudgets, log }
}

/** Processes with links in virtual time, on the network of the simulator. */
export class Network implements NetworkWorld {
  readonly time: VirtualTime
  readonly network: VirtualNetwork
  readonly processes: Process[] = []
  readonly limits: LinkLimits
  readonly random: () => number
  /** Processes behind a firewall that drops every attempt to connect to them. */
  readonly walled = new Set<string>()
  /** The version that these processes state in their greetings, instead of the real one. */
  readonly versions = new Map<string, number>()
  /** The memory budgets of processes that have any. */
  readonly budgets = new Map()
  /** What the log of every other process may take. */
  logShareBytes = Number.POSITIVE_INFINITY
  /** Links that one closed because the other did what the protocol does not know. */
  refusals = 0
  private readonly cuts = new CutLinks()
  /** Each has its place in the network, whichever process has the name. */
  private readonly names: string[] = []

  constructor(seed = 1, limits: Partial<LinkLimits> = {}, delayMs = [1, 20], originMs = 0) {
    this.time = new VirtualTime(originMs)
    const draws = new Generator(seed, 'links')
    this.random = () => draws.share()
    this.limits = { ...linkLimits, ...limits }
    this.network = new VirtualNetwork({ ...defaultNetwork, delayMs }, seed)
    this.network.faults.add(this.cuts)
  }

  get now(): number {
    return this.time.now
  }

  run(durationMs: number): void {
    this.time.run(durationMs)
  }

  after(delayMs: number, run: () => void): void {
    this.time.after(delayMs, run)
  }

  start(name: string): Process {
    const process = new Process(this, name)
    this.processes.push(process)
    return process
  }

  /** So many that see each other. */
  meet(...names: readonly string[]): Process[] {
    const processes = names.map((name) => this.start(name))
    for (const process of processes) {
      for (const other of processes) if (other !== process) process.sees(other.name)
    }
    return processes
  }

  /** The process that has this name now, unless it has ended. */
  find(name: string): Process | undefined {
    return this.processes.findLast((process) => process.name === name && process.isRunning)
  }

  placeOf(name: string): number {
    const place = this.names.indexOf(name)
    return place < 0 ? this.names.push(name) - 1 : place
  }

  /** Nothing passes between the two, either way. */
  setCut(one: string, other: string, isCut: boolean): void {
    const [here, there] = [this.placeOf(one), this.placeOf(other)]
    for (const [from, to] of [
      [here, there],
      [there, here],
    ]) {
      if (isCut) this.cuts.cut(from, to)
      else this.cuts.mend(from, to)
    }
  }

  isCut(one: string, other: string): boolean {
    return this.network.isCut(this.placeOf(one), this.placeOf(other), this.now)
  }

  connect(from: Process, attempt: DialAttempt): void {
    const target = attempt.peer.name
    if (this.walled.has(target)) return
    dial(this, from, this.placeOf(target), {
      find: () => this.find(target),
      connected: (ours, theirs) => {
        const connection = from.links.connector.dialled(this.now, attempt, this.pipe(ours, from))
        from.holds(ours, connection, target)
        const to = this.find(target)
        to?.act((now) => {
          to.holds(theirs, to.links.connector.accepted(now, this.pipe(theirs, to)), from.name)
        })
      },
      failed: () => from.links.connector.dialFailed(this.now, attempt),
    })
  }

  private pipe(end: ConnectionEnd, { name }: Process): Pipe {
    return {
      get waitingBytes() {
        return end.waitingBytes
      },
      get arrivedBytes() {
        return end.arrivedBytes
      },
      write: (frame) => {
        const content = decodeFrame(frame.subarray(4))
        const isBye = typeof content === 'object' && content.type === 'bye'
        if (end.isOpen && isBye && content.reason !== 'leaving') this.refusals++
        const version = this.versions.get(name)
        const isRestated =
          version !== undefined && typeof content === 'object' && 'version' in content
        end.write(isRestated ? encodeFrame({ ...content, version }) : frame)
      },
      close: () => end.close(),
    }
  }
}

/** One instance of a process. */
export class Process implements Host {
  readonly index: number
  readonly name: string
  readonly links: Links
  private readonly held = new Set<ConnectionEnd>()
  readonly heard = new Map<string, Heard[]>()
  /** The messages of all topics, in the order in which they were delivered. */
  readonly delivered: { readonly topic: string; readonly from: string; readonly text: string }[] =
    []
  /** What others asked here; all but "keep waiting" is answered at once. */
  readonly requests: IncomingRequest[] = []
  readonly cancelled: string[] = []
  readonly answers: string[] = []
  /** Of each publication of ours: when its publisher was told, and how many listen. */
  readonly settled: { readonly afterMs: number; readonly receivers: number }[] = []
  /** Members that are there and cannot be reached. */
  readonly unreachable: string[] = []
  /** How often it said that its links take turns. */
  crowded = 0
  readonly slow: { peer: string; kbitPerSecond: number }[] = []
  readonly outdated: string[] = []
  /** When something came from whom. */
  readonly contacts: { readonly at: number; readonly from: string }[] = []
  readonly startedAt: number
  /** What the application does when it hears of a gap. */
  afterGap: (from: string) => void = () => undefined
  isRunning = true
  mayIdle = false
  /** Until then nothing runs here. */
  private blockedUntil = Number.NEGATIVE_INFINITY
  private readonly network: Network
  private wakes = 0

  constructor(network: Network, name: string) {
    this.network = network
    this.name = name
    this.index = network.placeOf(name)
    this.startedAt = network.now
    const instanceId = network.processes.length.toString(16).padStart(16, '0')
    const { limits, random } = network
    this.links = new Links(
      {
        name,
        instanceId,
        random,
        limits,
        budgets: network.budgets.get(name) ?? logBudget(network.logShareBytes),
      },
      {
        dial: (attempt) => {
          network.connect(this, attempt)
        },
        unreachable: (peer) => {
          this.unreachable.push(peer)
        },
        outdated: (peer) => {
          this.outdated.push(peer)
        },
        slow: (peer, kbitPerSecond) => this.slow.push({ peer, kbitPerSecond }),
        mayIdle: () => this.mayIdle,
        stalling: () => undefined,
        crowded: () => {
          this.crowded++
        },
        wakeAfter: (delayMs) => {
          const wake = ++this.wakes
          network.time.after(delayMs, () => {
            this.act((now) => {
              if (wake === this.wakes) this.links.tick(now)
            })
          })
        },
        deliver: (topic, from, run) => {
          this.record(topic, {
            at: network.now,
            from,
            text: textOf(run).trimStart(),
            headers: run.headers,
          })
        },
        flushSoon: () => {
          network.time.after(0, () => this.act((now) => this.links.requests.flush(now)))
        },
        requested: (request) => {
          this.requests.push(request)
          const text = textOf(request)
          request.cancelled = () => this.cancelled.push(text)
          if (text !== 'keep waiting') {
            const response = { outcome: 'value', ...contentOf(`${text}, says ${name}`) }
            this.links.requests.respond(network.now, request, response)
          }
        },
        gap: (topic, from, gap) => {
          this.record(topic, { at: network.now, from, gap })
          this.afterGap(from)
        },
      },
    )
  }

  /** Runs it now, or when the process runs again; never if it has ended. */
  act(run: (now: number) => void): void {
    const { network } = this
    if (!this.isRunning) return
    if (this.blockedUntil <= network.now) run(network.now)
    else {
      network.time.after(this.blockedUntil - network.now, () => {
        this.act(run)
      })
    }
  }

  whenAwake(run: () => void): void {
    this.act(run)
  }

  /** Its connections that are open. */
  get ends(): ReadonlySet<ConnectionEnd> {
    for (const end of this.held) if (!end.isOpen) this.held.delete(end)
    return this.held
  }

  /** The links are told what becomes of this connection. */
  holds(end: ConnectionEnd, connection: Connection, peer: string): void {
    const { network, links } = this
    this.held.add(end)
    end.handler = {
      received: (frame) => {
        this.contacts.push({ at: network.now, from: peer })
        links.received(network.now, connection, frame.subarray(4))
      },
      drained: () => links.drained(network.now, connection),
      closed: () => links.connector.closed(network.now, connection),
    }
  }

  sees(name: string): void {
    this.act((now) => {
      this.links.present(now, name)
    })
  }

  misses(name: string, hasFailed = true): void {
    this.act((now) => {
      this.links.absent(now, name, hasFailed)
    })
  }

  subscribe(topic: string): void {
    if (!this.heard.has(topic)) this.heard.set(topic, [])
    this.links.subscribe(this.network.now, topic)
  }

  publish(topic: string, text: string): void {
    this.publishAll([[topic, text]])
  }

  /** In one call, and so in one frame if they are small. Texts of odd length travel as bytes. */
  publishAll(messages: readonly (readonly [topic: string, text: string])[]): void {
    const { now } = this.network
    const settle = (receivers: number): void => {
      this.settled.push({ afterMs: this.network.now - now, receivers })
    }
    const publications = messages.map(([topic, text]) => {
      const { form, data } = contentOf(text)
      return { topic, count: 1, form, data: typeof data === 'string' ? `[${data}]` : data, settle }
    })
    this.links.publish(now, publications)
  }

  send(name: string, text: string): void {
    this.links.requests.send(this.network.now, name, 'h', contentOf(text))
  }

  /** Notes the answer, by default in `answers`. Returns what gives the question up. */
  ask(
    name: string,
    text: string,
    answers = this.answers,
    timeoutMs = LONGEST_TIMEOUT_MS,
  ): () => void {
    const giveUp = this.links.requests.request(this.network.now, name, {
      handler: 'h',
      key: undefined,
      timeoutMs,
      ...contentOf(text),
      settle: (answer) => {
        const isUnsent = answer.outcome === 'late' && answer.isUnsent
        const outcome = isUnsent ? 'late, unsent' : answer.outcome
        answers.push(answer.outcome === 'value' ? textOf(answer) : `(${outcome})`)
      },
    })
    return () => giveUp?.(this.network.now)
  }

  /** What it heard on a topic, as text: messages as they are, gaps as `(gap from: reason)`. */
  log(topic: string): string[] {
    return (this.heard.get(topic) ?? []).map((each) =>
      'text' in each ? each.text : `(gap ${each.from}: ${each.gap})`,
    )
  }

  block(durationMs: number): void {
    this.blockedUntil = Math.max(this.blockedUntil, this.network.now + durationMs)
  }

  get isBlocked(): boolean {
    return this.blockedUntil > this.network.now
  }

  /** Says goodbye to those that have everything, and ends at once. */
  exit(): void {
    this.links.leave(this.network.now)
    this.isRunning = false
    for (const end of this.ends) end.finish()
  }

  /** Ends without a word. With its host, nobody even closes its connections. */
  crash(withHost = false): void {
    this.isRunning = false
    for (const end of this.ends) end.abandon(withHost)
  }

  private record(topic: string, heard: Heard): void {
    this.heard.get(topic)?.push(heard)
    if ('text' in heard) this.delivered.push({ topic, from: heard.from, text: heard.text })
  }
}

/** Texts of even length travel as JSON, and the others as bytes. */
export function contentOf(text: string): OutgoingContent {
  if (text.length % 2 === 0) return { form: 0, data: JSON.stringify(text) }
  return { form: 1, data: new TextEncoder().encode(text) }
}

export function textOf({ form, data, value, parsed }: Content & Pick<Run, 'parsed'>): string {
  if (form === PARSED) return value
  if (parsed !== undefined) return parsed[0]
  const text = new TextDecoder().decode(data)
  return form === 0 ? JSON.parse(text)[0] : text
}

import {
  bytesFromHost,
  bytesFromText,
  type RejectionReason,
  type Settings,
} from '@hearsay/memberlist'
import {
  type CoreEvent,
  type Effects,
  Engine,
  initialIncarnation,
  isOutdated,
  judgeLateness,
  type Registry,
  type Rules,
  type StreamRequest,
  type Timer,
} from '@hearsay/memberlist/engine'
import type { PacketSecurity } from '@hearsay/memberlist/wire'
import { Generator } from '@hearsay/virtual'
import { memberName } from '../run.ts'
import type { Scenario, Standstill } from '../scenario.ts'
import { PausedWork } from './backlog.ts'
import type { Disk } from './key-value.ts'
import type { MemberApplication } from './member-application.ts'
import type { StateMessage } from './state-message.ts'
import { SimulatedWatches, type WatchWorld } from './watches.ts'
import { type PacketEvent, TimerEvent, type WorldEvent } from './world-event.ts'
import { zoneHooks } from './zones.ts'

export const PORT = 7_946

/** The wall clock of the world at virtual time 0. */
const WALL_CLOCK_MS = Date.UTC(2026, 0, 1)

/** The part of the simulation that a member depends on. */
export interface MemberWorld extends WatchWorld {
  readonly seed: number
  readonly scenario: Scenario
  readonly rules: Rules
  readonly security: PacketSecurity
  readonly registry: Registry
  readonly sent: { streams: number }
  readonly streams: {
    ping(
      from: SimulatedMember,
      host: string,
      message: Uint8Array,
      timeoutMs: number,
      ended: (ok: boolean) => void,
    ): void
    pushPull(
      from: SimulatedMember,
      host: string,
      join: boolean,
      ended: (() => void) | undefined,
      isMembersOnly?: boolean,
    ): void
    byLink(from: SimulatedMember, name: string, bytes: Uint8Array): number
  }
  newApplication(member: SimulatedMember): MemberApplication
  schedule(at: number, event: WorldEvent): void
  takeTimersOf(member: SimulatedMember): TimerEvent[]
  send(from: SimulatedMember, bytes: Uint8Array, host: string): boolean
  arrived(event: PacketEvent): void
  lost(event: PacketEvent, why: string): void
  timerFired(member: SimulatedMember, timer: Timer): void
  emitted(member: SimulatedMember, event: CoreEvent): void
  rejected(member: SimulatedMember, reason: RejectionReason, from: string): void
}

/**
 * A host in the virtual network, which runs one process after another. It does for the protocol
 * engine what `Memberlist` does in production: it handles late timers, repeats joins, and runs the
 * application.
 */
export class SimulatedMember implements Effects {
  // The fields that every event reads come first, so that they are adjacent in memory. That matters
  // with a thousand members, where a member's object is evicted from the CPU cache between two of
  // its events.
  private readonly world: MemberWorld
  readonly index: number
  /** The engine of the running process, or undefined while the member is down. */
  engine: Engine | undefined
  /**
   * The number of the current process, which grows with each start. Timers and replies for an
   * earlier process are ignored.
   */
  processNumber = 0
  isPaused = false
  /** Timers of this process that have not fired. */
  pendingTimers = 0
  private clockOffsetMs: number
  private readonly clockRate: number
  application: MemberApplication | undefined
  /**
   * The key/value store's disk. It survives a crash only if the scenario's step sets `memory:
   * true`. Otherwise the next process gets an empty disk.
   */
  disk: Disk | undefined
  /**
   * The push/pull messages that this member has sent, but that are not encoded yet. See
   * `StateMessage`, which encodes on demand.
   */
  private unwritten: Set<StateMessage> | undefined
  readonly host: string
  private readonly draws: Generator

  readonly name: string
  readonly nameBytes: Uint8Array
  readonly port = PORT
  settings: Settings
  meta: Uint8Array | undefined
  /** Whether the member has left gracefully, and has not started again. */
  hasLeft = false
  /** Whether the port refuses connections, because the process has died and its host has not. */
  refuses = false
  watches: SimulatedWatches | undefined
  /**
   * Whether a step has chosen this member for a fault: a pause, slowness, loss, a partition, a jump
   * of its monotonic clock, or forging messages.
   */
  isDisturbed = false
  /** Whether a hostile member has forged messages about this member. */
  isForgedAbout = false
  /** When this process started. */
  startedAt = Number.NEGATIVE_INFINITY
  /** How far this member's wall clock is ahead of the true time, as a result of clock jumps. */
  wallOffsetMs = 0
  /** The join addresses that this process was given. */
  joined: readonly string[] = []
  private highestIncarnation = 0
  private backlog = new PausedWork()
  /**
   * Whether the current pause stops only network traffic. In such a pause, the engine's timeouts
   * still fire.
   */
  private hasTimeouts = false

  constructor(world: MemberWorld, index: number, settings: Settings) {
    this.world = world
    this.index = index
    this.settings = settings
    this.name = memberName(index)
    this.nameBytes = bytesFromText(this.name)
    this.host = hostOf(index)
    this.draws = new Generator(world.seed, 'member', index)
    this.clockOffsetMs = Math.floor(this.draws.share() * 1_000_000)
    const drift = world.scenario.clockDrift ?? 0
    this.clockRate = drift === 0 ? 1 : 1 + this.draws.between(-drift, drift)
  }

  get isLive(): boolean {
    return this.engine !== undefined
  }

  /**
   * The member's monotonic clock, which has its own starting point. If the scenario sets
   * `clockDrift`, it also runs slightly fast or slow.
   */
  get now(): number {
    return this.world.now * this.clockRate + this.clockOffsetMs
  }

  get wallClockMs(): number {
    return WALL_CLOCK_MS + this.world.now * this.clockRate + this.wallOffsetMs
  }

  /** The engine of the running process. Reading this throws while the member is down. */
  get running(): Engine {
    if (this.engine === undefined) throw new Error(`${this.name} does not run`)
    return this.engine
  }

  /**
   * Returns the engine for a call that may change its member table. Push/pull messages are encoded
   * on demand, but must show the table as it was when they were sent. So this first encodes all
   * that are still pending.
   */
  beforeChange(): Engine {
    if (this.unwritten !== undefined) for (const state of [...this.unwritten]) state.bytes()
    return this.running
  }

  writesLater(state: StateMessage): void {
    this.unwritten ??= new Set()
    this.unwritten.add(state)
  }

  written(state: StateMessage): void {
    this.unwritten?.delete(state)
    if (this.unwritten?.size === 0) this.unwritten = undefined
  }

  // The following methods start and stop the member's process.

  start(options: { readonly memory?: boolean } = {}): void {
    const { world } = this
    this.processNumber++
    this.pendingTimers = 0
    this.hasLeft = false
    this.startedAt = world.now
    this.joined = []
    this.refuses = false
    // A crash watch is an idle stream that closes when the peer's process dies. It detects a crash
    // only if the peer's host stays up, so we simulate watches only in scenarios that have such a
    // crash.
    const isWatching = world.scenario.steps.some((step) => step.do === 'crash' && step.hostLives)
    this.watches = isWatching ? new SimulatedWatches(world, this) : undefined
    const engine = new Engine({
      settings: this.settings,
      security: world.security,
      bindPort: PORT,
      effects: this,
      random: (_draw, below) => this.draws.below(below),
      registry: world.registry,
      hooks: zoneHooks(world.scenario.zones),
      rules: world.rules,
      watchStreams: this.watches,
    })
    const address = addressOf(this.host)
    this.engine = engine
    this.application = world.newApplication(this)
    engine.start(this.now, {
      name: this.nameBytes,
      address,
      host: this.host,
      port: PORT,
      meta: this.meta,
      incarnation: this.firstIncarnation(options.memory ?? false),
    })
  }

  /**
   * Kills the process without a leave message. Unless `hostLives` is true, its host stops answering
   * too.
   */
  crash(hostLives = false): void {
    if (this.engine === undefined) return
    this.refuses = hostLives
    this.watches?.end(hostLives)
    this.beforeChange()
    this.highestIncarnation = this.running.self.incarnation
    this.engine.stop()
    this.engine = undefined
    this.application = undefined
    this.isPaused = false
    this.backlog = new PausedWork()
  }

  remember(addresses: readonly string[]): void {
    this.joined = [...this.joined, ...addresses]
    this.running.remember(addresses)
  }

  /**
   * Tries to join all addresses. If the engine still knows no other member afterwards, it schedules
   * a retry.
   */
  join(addresses: readonly string[]): void {
    this.remember(addresses)
    this.joinOnce(addresses)
  }

  private joinOnce(addresses: readonly string[]): void {
    const others = addresses.filter((address) => address !== this.host)
    let open = others.length
    const ended = (): void => {
      open--
      if (open <= 0) this.after(0, () => this.running.joinTried(this.now))
    }
    if (open === 0) ended()
    for (const address of others) this.world.streams.pushPull(this, address, true, ended)
  }

  sendByLink(name: string, bytes: Uint8Array, ended: () => void): void {
    this.after(this.world.streams.byLink(this, name, bytes), ended)
  }

  /** Runs a function after a virtual delay, unless the current process has exited by then. */
  after(delayMs: number, run: () => void): void {
    const { processNumber } = this
    this.world.after(delayMs, () => {
      if (this.processNumber === processNumber && this.isLive) this.whenAwake(run)
    })
  }

  // The following methods implement `Effects`: they do the I/O that the engine asks for.

  sendPacket(bytes: Uint8Array, host: string, port: number): boolean {
    // A corrupted alive message can name another port, on which nothing listens.
    if (port !== PORT) return true
    if (!this.isPaused) return this.world.send(this, bytes, host)
    const copy = bytes.slice()
    this.backlog.sends.push(() => this.world.send(this, copy, host))
    return true
  }

  openStream(request: StreamRequest): void {
    if (this.isPaused) {
      this.backlog.sends.push(() => this.openStream(request))
      return
    }
    const { streams, sent } = this.world
    if (request.kind === 'ping' || request.kind === 'push-pull') sent.streams++
    switch (request.kind) {
      case 'ping': {
        const { probe, message, timeoutMs } = request
        streams.ping(this, probe.record.host, message, timeoutMs, (ok) => {
          this.running.streamPingAnswered(this.now, probe, ok)
        })
        return
      }
      case 'reconnect':
        streams.ping(this, request.to.host, request.message, this.settings.tcpTimeoutMs, (ok) => {
          if (ok) streams.pushPull(this, request.to.host, true, undefined)
        })
        return
      case 'push-pull':
        streams.pushPull(this, request.record.host, false, undefined, request.isMembersOnly)
        return
      case 'rejoin':
        this.joinOnce(request.addresses.filter((address) => !this.running.isAliveAt(address, PORT)))
    }
  }

  setTimer(timer: Timer, delayMs: number): void {
    const event = new TimerEvent(this, this.processNumber, timer, this.now + delayMs)
    this.pendingTimers++
    this.world.schedule(this.world.now + Math.max(0, delayMs) / this.clockRate, event)
  }

  emit(event: CoreEvent): void {
    this.world.emitted(this, event)
  }

  rejected(reason: RejectionReason, host: string): void {
    this.world.rejected(this, reason, host)
  }

  // The following methods receive the packets, timers and callbacks that the simulation delivers.

  packet(event: PacketEvent, host: string): void {
    if (this.engine === undefined) {
      this.world.lost(event, 'nobody is there')
      return
    }
    if (this.isPaused) {
      if (!this.backlog.arrived.packet(event, host)) this.world.lost(event, 'the buffer is full')
      return
    }
    this.world.arrived(event)
    this.beforeChange().packet(this.now, event.bytes, host, PORT)
    this.application?.act()
  }

  timer(event: TimerEvent): void {
    if (event.processNumber !== this.processNumber || this.engine === undefined) return
    const isLate = this.isPaused && !(this.hasTimeouts && !loops.has(event.timer.kind))
    if (isLate) this.backlog.timers.push(event)
    else this.fire(event)
  }

  /**
   * Runs a function now or, if the process is paused, when it resumes. The function never runs if
   * the process exits first, or if the paused process's queue is full (`ACCEPT_QUEUE`).
   */
  whenAwake(run: () => void): void {
    if (this.engine === undefined) return
    if (this.isPaused) this.backlog.arrived.stream(() => this.whenAwake(run))
    else run()
  }

  // The following methods simulate pauses and clock jumps.

  pause(stops: Standstill = 'process'): void {
    this.isPaused = true
    this.hasTimeouts = stops === 'traffic'
  }

  /**
   * Ends a pause. If the whole process was paused, this handles the overdue timers as a real
   * `Memberlist` does (see `judgeLateness`).
   *
   * An ack may have arrived during such a pause, so the sockets are read before the timers fire,
   * unless the timers are only slightly late. After a long pause, the engine is also told about the
   * stall before they fire. If the scenario simulates Go's memberlist (`beyondGo: false`), the
   * timers fire first, however late they are.
   */
  wake(): void {
    if (!this.isPaused || this.engine === undefined) return
    this.isPaused = false
    const late = this.backlog.timers.splice(0)
    if (this.hasTimeouts) {
      this.resumeTraffic(late)
      return
    }
    const latenessMs = late.length === 0 ? 0 : this.now - late[0].dueAt
    const verdict = this.world.rules.beyondGo
      ? judgeLateness(latenessMs, this.settings.latenessThresholdMs)
      : 'fire'
    if (verdict !== 'fire') this.backlog.arrived.drain()
    if (verdict === 'stalled') this.beforeChange().stalled(this.now, latenessMs)
    for (const event of late) this.fire(event)
    this.backlog.arrived.drain()
  }

  /**
   * Ends a pause that stopped only the network traffic, and sends the waiting messages. The process
   * kept running, so we do not report a stall to the engine.
   */
  private resumeTraffic(late: readonly TimerEvent[]): void {
    for (const send of this.backlog.sends.splice(0)) send()
    this.backlog.arrived.drain()
    for (const event of late) this.fire(event)
  }

  /**
   * Moves the monotonic clock forward. The timers that expire within the skipped time fire at once,
   * as if after a pause.
   */
  jump(byMs: number): void {
    const pending = this.world.takeTimersOf(this)
    this.clockOffsetMs += byMs
    if (!this.isPaused) this.pause()
    const late = pending.filter(({ dueAt }) => dueAt <= this.now)
    late.sort((one, other) => one.dueAt - other.dueAt)
    for (const event of late) this.backlog.timers.push(event)
    for (const event of pending) {
      if (event.dueAt <= this.now) continue
      this.world.schedule(this.world.now + (event.dueAt - this.now) / this.clockRate, event)
    }
    this.wake()
  }

  private fire(event: TimerEvent): void {
    if (event.processNumber !== this.processNumber || this.engine === undefined) return
    this.pendingTimers--
    this.world.timerFired(this, event.timer)
    if (!isOutdated(event.timer)) this.beforeChange().timerFired(this.now, event.timer)
    this.application?.act()
  }

  private firstIncarnation(memory: boolean): number {
    if (!this.world.rules.beyondGo) return 1
    const byClock = initialIncarnation(this.wallClockMs)
    return memory ? Math.max(byClock, this.highestIncarnation + 1) : byClock
  }
}

/** Each member has an address of its own, from 10.0.0.1 on. */
export function hostOf(index: number): string {
  const number = index + 1
  return `10.${(number >> 16) & 0xff}.${(number >> 8) & 0xff}.${number & 0xff}`
}

/**
 * The timers of the periodic tasks that send messages. A pause that stops only network traffic
 * delays these timers, whereas all others still fire.
 */
const loops: ReadonlySet<Timer['kind']> = new Set(['probe', 'probe-again', 'gossip', 'sync'])

export function addressOf(host: string): Uint8Array {
  const address = bytesFromHost(host)
  if (address === undefined) throw new Error(`${host} is no address`)
  return address
}

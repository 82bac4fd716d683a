import { lan, local, type RejectionReason, type Settings, wan } from '@hearsay/memberlist'
import { type CoreEvent, Registry, type Rules, type Timer } from '@hearsay/memberlist/engine'
import { resolveSettings } from '@hearsay/memberlist/internal'
import type { PacketSecurity } from '@hearsay/memberlist/wire'
import { EventQueue, type Host, type VirtualMachine, VirtualNetwork } from '@hearsay/virtual'
import type { Checked, Checker } from '../checkers/checker.ts'
import { inTheClear } from '../messages.ts'
import type { Observer, Violation } from '../run.ts'
import type { CheckerName, Scenario } from '../scenario.ts'
import type { UserMessage } from './application.ts'
import { EventHash } from './event-hash.ts'
import { Disk } from './key-value.ts'
import { Measuring } from './measuring.ts'
import { type MemberWorld, SimulatedMember } from './member.ts'
import { MemberApplication } from './member-application.ts'
import type { StreamContent } from './state-message.ts'
import { SimulatedStreams, type StreamKind } from './streams.ts'
import type { TopicMember, TopicWorld } from './topic-member.ts'
import type { TopicRecord } from './topic-record.ts'
import { TrafficCounters } from './traffic.ts'
import { ActionEvent, PacketEvent, TimerEvent, type WorldEvent } from './world-event.ts'

export interface WorldOptions {
  readonly scenario: Scenario
  readonly seed: number
  /** How many members there can ever be. */
  readonly capacity: number
  /** How long the measured part of the run is, in virtual ms. */
  readonly lengthMs: number
  readonly observe: Observer | undefined
}

/**
 * Runs members in virtual time on a virtual network. They use the real protocol engine, and
 * exchange real encoded messages.
 *
 *   engine ── sendPacket ──▶ VirtualNetwork: lost? cut? late? twice? ──▶ EventQueue ──▶ engine
 *          ── openStream ──▶ Streams ─────────────────────────────────▶ EventQueue ──▶ engine
 *          ── setTimer ────────────────────────────────────────────────▶ EventQueue ──▶ engine
 *          ── emit ─▶ checkers, measurements, observer; everything goes into one hash
 *
 * The packets, streams and timers that an engine requests are delivered later, never during the call
 * into that engine. The steps of the scenario begin at virtual time 0. The time before that lets the
 * members form a cluster.
 */
export class World implements Checked, MemberWorld, TopicWorld {
  readonly scenario: Scenario
  readonly seed: number
  readonly rules: Rules
  readonly settings: Settings
  readonly security: PacketSecurity
  readonly registry = new Registry(0x5eed)
  readonly network: VirtualNetwork
  readonly streams: SimulatedStreams
  readonly measuring: Measuring
  readonly hash = new EventHash()
  /** All members that have ever started, in that order. */
  readonly members: SimulatedMember[] = []
  readonly capacity: number
  readonly userMessages: UserMessage[] = []
  readonly violations: Violation[] = []
  readonly faults: string[] = []
  readonly checkers: Checker[] = []
  readonly topicRecords: TopicRecord[] = []
  readonly topicMembers = new Map<string, TopicMember>()
  readonly machines = new Map<string, VirtualMachine>()
  /**
   * Creates a member's topic subscriber, in runs with a topic. It is injected because it depends on
   * `LinkNode`, which a browser cannot load.
   */
  startTopic: ((member: SimulatedMember) => TopicMember) | undefined
  /** How many packets the members have sent, and how many push/pulls and TCP probes they began. */
  readonly sent = { packets: 0, streams: 0 }
  now = 0
  events = 0
  /**
   * Whether a member may skip merging a push/pull message that contains nothing new (see
   * `StateMessage.isKnownTo`). A test turns this off to show that the run stays the same.
   */
  skipsKnownStates = true
  /**
   * Whether the cluster has formed. Joins, failures and leaves are counted only from then on. With
   * `start: 'joined'`, that is at virtual time 0. Otherwise it is when all members first know each
   * other.
   */
  isSettled = false
  /**
   * The most recent packets, which hostile members replay or corrupt, and the callback that records
   * them. Both are used only in runs with forged messages.
   */
  recentPackets: Uint8Array[] = []
  recordPacket: ((bytes: Uint8Array) => void) | undefined
  private readonly observe: Observer | undefined
  private readonly queue = new EventQueue<WorldEvent>()
  private readonly byHost = new Map<string, SimulatedMember>()
  private readonly byName = new Map<string, SimulatedMember>()

  constructor({ scenario, seed, capacity, lengthMs, observe }: WorldOptions) {
    this.scenario = scenario
    this.seed = seed
    this.rules = scenario.rules
    this.capacity = capacity
    this.observe = observe
    this.settings = settingsOf(scenario)
    this.security = securityOf(this.settings)
    this.network = new VirtualNetwork(scenario.network, seed)
    this.streams = new SimulatedStreams(this)
    this.measuring = new Measuring(new TrafficCounters(capacity, lengthMs))
  }

  /** Adds a member without starting it. */
  addMember(): SimulatedMember {
    const member = new SimulatedMember(this, this.members.length, this.settings)
    this.members.push(member)
    this.byHost.set(member.host, member)
    this.byName.set(member.name, member)
    return member
  }

  memberAt(host: string): SimulatedMember | undefined {
    return this.byHost.get(host)
  }

  memberNamed(name: string): SimulatedMember | undefined {
    return this.byName.get(name)
  }

  newApplication(member: SimulatedMember): MemberApplication {
    if (this.startTopic !== undefined) this.topicMembers.set(member.name, this.startTopic(member))
    if (this.scenario.keyValue === true) member.disk ??= new Disk()
    return new MemberApplication(this, member, member.disk)
  }

  // The following methods schedule events and advance virtual time.

  schedule(at: number, event: WorldEvent): void {
    this.queue.add(at, event)
  }

  after(delayMs: number, run: () => void): void {
    this.queue.add(this.now + Math.max(0, delayMs), new ActionEvent(run))
  }

  /**
   * Runs all events that are due by `time`. Stops and returns false as soon as `goesOn` returns
   * false.
   */
  runTo(time: number, goesOn: () => boolean = always): boolean {
    const { queue } = this
    for (let at = queue.nextAt; at <= time; at = queue.nextAt) {
      this.now = at
      const event = queue.take()
      this.events++
      if (event.kind === 'packet') event.to.packet(event, event.from.host)
      else if (event.kind === 'timer') event.member.timer(event)
      else event.run()
      if (!goesOn()) return false
    }
    this.now = time
    return true
  }

  takeTimersOf(member: SimulatedMember): TimerEvent[] {
    const { processNumber } = member
    const taken = this.queue.takeWhere(
      (event) =>
        event.kind === 'timer' && event.member === member && event.processNumber === processNumber,
    )
    return taken.filter((event) => event instanceof TimerEvent)
  }

  // The following methods carry packets, and record what happens to packets and streams.

  send(from: SimulatedMember, bytes: Uint8Array, host: string): boolean {
    const { network, hash, now } = this
    if (!network.takes()) return false
    this.recordPacket?.(bytes)
    const id = this.sent.packets++
    hash.word(1)
    hash.time(now)
    hash.word(from.index)
    hash.bytes(bytes)
    const to = this.byHost.get(host)
    this.measuring.traffic.packetOut(from.index, now, bytes.length)
    this.observe?.({ type: 'sent', at: now, id, from: from.index, to: to?.index ?? -1, bytes })
    if (to === undefined) return true
    const queuedMs = network.lineOf(from.index, to.index)?.carry(now, bytes.length) ?? 0
    for (let left = network.copiesOfPacket(); left > 0; left--) {
      const event = new PacketEvent(id, from, to, bytes)
      const fate = network.fate(from.index, to.index, now)
      if (fate === undefined)
        this.schedule(now + queuedMs + network.delayMs(from.index, to.index), event)
      else this.lost(event, fate)
    }
    return true
  }

  arrived({ id, from, to, bytes }: PacketEvent): void {
    const { hash, now } = this
    hash.word(2)
    hash.time(now)
    hash.word(id)
    this.measuring.traffic.packetIn(to.index, now, bytes.length)
    this.observe?.({ type: 'arrived', at: now, id, from: from.index, to: to.index, bytes })
  }

  lost({ id, from, to }: PacketEvent, why: string): void {
    this.hash.word(3)
    this.hash.word(id)
    this.hash.kind(why)
    this.observe?.({ type: 'lost', at: this.now, id, from: from.index, to: to.index, why })
  }

  streamed(
    from: SimulatedMember,
    to: SimulatedMember,
    kind: StreamKind,
    phase: 'opened' | 'asked' | 'answered' | 'failed',
    content: StreamContent | undefined,
  ): void {
    const { hash, now } = this
    hash.word(4)
    hash.time(now)
    hash.word(from.index)
    hash.word(to.index)
    hash.kind(kind)
    hash.kind(phase)
    // A request is reported twice: when it is sent (`opened`) and when it arrives (`asked`). Add
    // its content to the hash only once.
    if (phase !== 'asked') content?.addTo(hash)
    if (this.observe === undefined) return
    const bytes = content?.bytes().length ?? 0
    this.observe({ type: 'stream', at: now, from: from.index, to: to.index, kind, phase, bytes })
  }

  streamBytes(from: Pick<Host, 'index'>, to: Pick<Host, 'index'>, bytes: number): void {
    this.measuring.traffic.stream(from.index, to.index, this.now, bytes)
  }

  // The following methods record the events of the members, the faults and the violations.

  timerFired(member: SimulatedMember, timer: Timer): void {
    const { hash, now } = this
    hash.word(5)
    hash.time(now)
    hash.word(member.index)
    hash.kind(timer.kind)
    this.observe?.({ type: 'timer', at: now, member: member.index, kind: timer.kind })
  }

  emitted(member: SimulatedMember, event: CoreEvent): void {
    const { hash, now } = this
    const name = 'member' in event ? event.member.record.name.text : undefined
    const subject = name === undefined ? undefined : this.byName.get(name)
    hash.word(6)
    hash.time(now)
    hash.word(member.index)
    hash.kind(event.type)
    hash.word(subject?.index ?? -1)
    if (event.type === 'message') member.application?.received(event.bytes)
    else if (name !== undefined && memberChanges.has(event.type)) {
      member.application?.memberChanged(name, event.type === 'join')
      this.topicMembers.get(member.name)?.memberChanged(name, event.type === 'join')
    }
    this.measuring.emitted(member, event.type, subject, now, this.isSettled)
    if (this.observe !== undefined) {
      this.observe({
        type: 'told',
        at: now,
        member: member.index,
        event: event.type,
        subject: subject?.index ?? -1,
        text: textOf(event, name),
      })
    }
    for (const checker of this.checkers) checker.emitted?.(member, event, subject)
  }

  delivered(to: TopicMember, from: TopicRecord, number: number): void {
    this.hash.word(9)
    this.hash.time(this.now)
    this.hash.word(to.index)
    this.hash.word(number)
    for (const checker of this.checkers) checker.delivered?.(to, from, number)
  }

  gapReported({ index }: TopicMember, from: string, reason: string): void {
    const text = `gap in the messages of ${from} (${reason})`
    const subject = this.byName.get(from)?.index ?? -1
    this.hash.word(10)
    this.hash.word(index)
    this.hash.text(text)
    this.observe?.({ type: 'told', at: this.now, member: index, event: 'gap', subject, text })
  }

  rejected(member: SimulatedMember, reason: RejectionReason, from: string): void {
    this.hash.word(7)
    this.hash.word(member.index)
    this.hash.kind(reason)
    this.observe?.({ type: 'rejected', at: this.now, member: member.index, from, reason })
  }

  /** Records a fault, or another step of the scenario, that affects these members. */
  fault(members: readonly number[], text: string): void {
    const line = `${(this.now / 1_000).toFixed(3)} s: ${text}`
    this.faults.push(line)
    this.hash.word(8)
    this.hash.time(this.now)
    this.hash.text(text)
    this.observe?.({ type: 'fault', at: this.now, members, text })
  }

  violated(checker: CheckerName, member: SimulatedMember | undefined, text: string): void {
    const violation = { checker, at: this.now, text, member: member?.index ?? -1 }
    this.violations.push(violation)
    this.observe?.({ type: 'violation', at: this.now, violation })
  }

  processChanged(member: SimulatedMember): void {
    for (const checker of this.checkers) checker.processChanged?.(member)
  }
}

/** The engine events that add a member to the application's member list, or remove one from it. */
const memberChanges: ReadonlySet<CoreEvent['type']> = new Set(['join', 'fail', 'leave', 'forget'])

const always = (): boolean => true

/** Returns the profile's settings, overridden by those of the scenario. */
export function settingsOf({ profile, settings }: Scenario): Settings {
  const base = { lan, wan, local }[profile]()
  return resolveSettings({ ...base, ...settings })
}

function securityOf(settings: Settings): PacketSecurity {
  return {
    ...inTheClear,
    verifyIncoming: settings.gossipVerifyIncoming,
    verifyOutgoing: settings.gossipVerifyOutgoing,
    compression: settings.enableCompression,
  }
}

function textOf(event: CoreEvent, name: string | undefined): string {
  switch (event.type) {
    case 'suspect':
    case 'fail':
      return `${event.type} ${name ?? ''} (by ${event.from})`
    case 'conflict':
      return `conflict ${name ?? ''} with ${event.other.host}`
    case 'health':
      return `health ${event.score}`
    case 'pause':
      return `noticed a pause of ${Math.round(event.pausedMs)} ms`
    case 'message':
      return `message of ${event.bytes.length} bytes`
    default:
      return name === undefined ? event.type : `${event.type} ${name}`
  }
}

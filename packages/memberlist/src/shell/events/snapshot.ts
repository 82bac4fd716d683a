import type { Clock } from '../../clock.ts'
import {
  ALIVE,
  type CoreEvent,
  DEAD,
  type Engine,
  isGone,
  type KnownMember,
  LEFT,
  type NodeRecord,
  type State,
  SUSPECT,
} from '../../core/index.ts'
import { localHosts } from '../../transport/advertise.ts'
import type { Endpoint } from '../../transport/transport.ts'
import { asBuffer, ownBuffer } from '../../wire/span.ts'
import { splitMeta } from '../../wire/speaks.ts'
import { bytesFromText, textFromBytes } from '../../wire/text.ts'
import type { Member, MemberState, SuspicionSnapshot, VersionRange } from '../member.ts'
import type { MemberlistEvent } from './events.ts'
import { setByName, sortedByName } from './member-list.ts'

/** The core's event types that have no public event of the same name. */
type InternalEventType = 'crash' | 'name' | 'ping-complete' | 'ping-done' | 'udp-blocked'

/** Creates the public, immutable `Member` objects from the engine's member list. */
export class Snapshots {
  private readonly engine: Engine
  /** The wall-clock time at which the monotonic clock was zero, in milliseconds since the epoch. */
  private readonly epochMs: number
  private readonly clock: Clock
  private present: readonly Member[] = []
  private presentVersion = -1
  private finalMembers: readonly Member[] | undefined
  /**
   * The alive and suspected members by host and port. This cache may be stale: `endpointsVersion`
   * records the version of the member list from which it was built.
   */
  private readonly byEndpoint = new Map<string, NodeRecord>()
  private endpointsVersion = -1
  /**
   * Maps each peer's host to that peer, or to undefined if several members could connect from
   * there.
   */
  private readonly hosts = new Map<string, NodeRecord | undefined>()
  private hostsVersion = -1

  constructor(engine: Engine, clock: Clock) {
    this.clock = clock
    this.epochMs = clock.wallNow() - clock.now()
    this.engine = engine
  }

  get local(): Member {
    return this.finalMembers?.find(({ local }) => local) ?? this.of(this.engine.self)
  }

  byName(name: string): Member | undefined {
    if (this.finalMembers !== undefined)
      return this.finalMembers.find((member) => member.name === name)
    const member = this.engine.member(bytesFromText(name))
    return member && this.of(member)
  }

  /**
   * Returns the alive and suspected members. The array is reused until a member changes in more
   * than its round-trip time.
   */
  presentMembers(): readonly Member[] {
    const { version } = this.engine
    if (this.finalMembers !== undefined || this.presentVersion === version) return this.present
    const changed = this.engine.takeChanged()
    const sorted =
      changed === undefined
        ? this.list(this.engine.members().filter(({ state }) => !isGone(state)))
        : [...this.present]
    for (const name of changed ?? []) {
      const known = this.engine.member(name.bytes)
      setByName(sorted, name.text, known && !isGone(known.state) ? this.of(known) : undefined)
    }
    this.present = Object.freeze(sorted)
    this.presentVersion = version
    return this.present
  }

  allMembers(): readonly Member[] {
    return this.finalMembers ?? Object.freeze(this.list(this.engine.members()))
  }

  hasPeerAt(host: string): boolean {
    return this.peersByHost().has(host)
  }

  /** Freezes the current member list, because the engine is about to stop. */
  freeze(): void {
    this.presentMembers()
    this.finalMembers = this.allMembers()
  }

  of({ record, state, incarnation, since, roundTripMs, suspicion, isSelf }: KnownMember): Member {
    const { meta, speaks } = splitMeta(record.metaBytes)
    return Object.freeze({
      name: record.name.text,
      host: record.host,
      port: record.port,
      state: stateName(state),
      incarnation,
      meta: ownBuffer(meta),
      speaks,
      ...ranges(record.versions),
      local: isSelf,
      since: this.toEpoch(since),
      roundTripMs: roundTripMs > 0 ? roundTripMs : undefined,
      suspicion: suspicion && this.suspicionOf(suspicion),
    })
  }

  /**
   * Creates a `Member` from a record outside the member list, such as the other side of a conflict.
   */
  ofRecord(record: NodeRecord, incarnation: number, state: State): Member {
    const unknown = { roundTripMs: 0, suspicion: undefined, isSelf: false }
    return this.of({ record, incarnation, state, since: this.clock.now(), ...unknown })
  }

  /** Converts an event of the core to the public event. */
  event(event: Exclude<CoreEvent, { readonly type: InternalEventType }>): MemberlistEvent {
    switch (event.type) {
      case 'join':
      case 'alive':
      case 'leave':
      case 'forget':
        return { type: event.type, member: this.of(event.member) }
      case 'suspect':
        return { type: event.type, member: this.of(event.member), from: event.from }
      case 'fail': {
        const { type, member, from, provisionalMs } = event
        return { type, member: this.of(member), from, ...(provisionalMs > 0 && { provisionalMs }) }
      }
      case 'update': {
        const { member, previous } = event
        const before = this.ofRecord(previous, member.incarnation, member.state)
        return { type: 'update', member: this.of(member), previous: before }
      }
      case 'conflict': {
        const existing = this.of(event.member)
        return { type: 'conflict', existing, other: this.ofRecord(event.other, 0, ALIVE) }
      }
      case 'message': {
        const { type, via, bytes, host, port, sender } = event
        const from =
          via === 'packet' ? this.senderOfPacket(event) : this.senderOfStream(host, sender)
        return { type, via, bytes: asBuffer(bytes), host, port, from: from && this.of(from) }
      }
      case 'health':
      case 'pause':
        return event
    }
  }

  /**
   * Finds a packet's sender by host and port, since members send from the port that they advertise.
   */
  private senderOfPacket({ host, port }: Endpoint): KnownMember | undefined {
    const { byEndpoint, engine } = this
    const key = `${host} ${port}`
    const sender = this.stillAt(key)
    if (sender !== undefined || this.endpointsVersion === engine.version) return sender
    this.endpointsVersion = engine.version
    byEndpoint.clear()
    for (const { record, state } of engine.members()) {
      if (!isGone(state)) byEndpoint.set(`${record.host} ${record.port}`, record)
    }
    return this.stillAt(key)
  }

  /**
   * Finds a stream's sender by name. A Go member sends no name, and connects from any port, so it is
   * identified by host.
   */
  private senderOfStream(host: string, given: Uint8Array | undefined): KnownMember | undefined {
    const name = given ?? this.peersByHost().get(host)?.name.bytes
    return name && this.engine.member(name)
  }

  private peersByHost(): ReadonlyMap<string, NodeRecord | undefined> {
    const { hosts, engine } = this
    if (this.hostsVersion === engine.version) return hosts
    this.hostsVersion = engine.version
    hosts.clear()
    const ownHost = engine.self.record.host
    for (const { record, isSelf } of engine.members()) {
      const { host } = record
      if (!isSelf) hosts.set(host, hosts.has(host) || host === ownHost ? undefined : record)
    }
    // A local process may connect from any address of this machine, so a source address cannot
    // distinguish several local members.
    const local = [...hosts.keys()].filter(localHosts())
    if (local.length > 1) for (const host of local) hosts.set(host, undefined)
    return hosts
  }

  private stillAt(key: string): KnownMember | undefined {
    const record = this.byEndpoint.get(key)
    const member = record && this.engine.member(record.name.bytes)
    return member?.record === record && member && !isGone(member.state) ? member : undefined
  }

  private suspicionOf({
    from,
    deadline,
  }: NonNullable<KnownMember['suspicion']>): SuspicionSnapshot {
    return Object.freeze({
      from: Object.freeze(from.map((name) => textFromBytes(name))),
      deadline: this.toEpoch(deadline),
    })
  }

  private list(members: readonly KnownMember[]): Member[] {
    return sortedByName(members.map((member) => this.of(member)))
  }

  private toEpoch(monotonicMs: number): number {
    return Math.round(this.epochMs + monotonicMs)
  }
}

function ranges(versions: Uint8Array): { protocol: VersionRange; delegate: VersionRange } {
  const at = (index: number): number => (index < versions.length ? versions[index] : 0)
  return {
    protocol: Object.freeze({ min: at(0), max: at(1), current: at(2) }),
    delegate: Object.freeze({ min: at(3), max: at(4), current: at(5) }),
  }
}

function stateName(state: number): MemberState {
  if (state === SUSPECT) return 'suspect'
  if (state === DEAD) return 'failed'
  return state === LEFT ? 'left' : 'alive'
}

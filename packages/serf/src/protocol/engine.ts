import { serfLimits } from '../limits.ts'
import {
  type Address,
  decodeMessage,
  type EventMessage,
  encodeMessage,
  type Intent,
  type QueryMessage,
} from '../wire/messages.ts'
import { decodeCoordinate } from '../wire/payloads.ts'
import { decodeState, encodeState, type State } from '../wire/state.ts'
import { decodeTags } from '../wire/tags.ts'
import type { Effects } from './effects.ts'
import { eventKey, History, LamportClock } from './lamport.ts'
import { type SerfMember, SerfMembership } from './membership.ts'
import { SerfOutbox } from './outbox.ts'
import { Queries } from './queries.ts'
import { Vivaldi } from './vivaldi.ts'

/** A member as memberlist reports it, with its tags still encoded in the metadata. */
interface Node extends Address {
  readonly meta: Uint8Array
}

/**
 * The Serf protocol for one member. It has no sockets, timers or randomness of its own.
 *
 * Memberlist detects which members are running. On top of that, Serf gossips user events, queries
 * and intents. An intent is a message that says that a member joins or leaves on purpose. Each of
 * the three kinds has its own Lamport clock, which orders the messages and lets members recognize
 * old ones. A push/pull carries the clocks, the intents' times and the recent events, so that a
 * member catches up on missed gossip.
 */
export class SerfEngine {
  readonly members: SerfMembership
  readonly queries: Queries
  readonly vivaldi: Vivaldi
  readonly memberClock = new LamportClock()
  readonly events = new History<EventMessage>((count) =>
    this.effects.dropped('missed-event', count),
  )
  readonly outbox: SerfOutbox
  /** Whether this member has merged the state of any peer yet. */
  hasSynced = false
  private readonly name: string
  private readonly effects: Effects

  constructor(self: Node, effects: Effects) {
    this.name = self.name
    this.effects = effects
    this.vivaldi = new Vivaldi(() => effects.random())
    this.outbox = new SerfOutbox(this.events, effects)
    this.members = new SerfMembership((type, member) => {
      if (type === 'member-reap') this.vivaldi.peers.delete(member.name)
      effects.memberChanged(type, member)
    })
    this.queries = new Queries(() => this.self, this.members, effects)
    this.present(self)
  }

  get self(): SerfMember {
    const self = this.members.get(this.name)
    if (self === undefined) throw new Error('The local member was reaped.')
    return self
  }

  present({ name, host, port, meta }: Node): void {
    if (name !== this.name) this.outbox.found()
    const tags = decodeTags(meta)
    if (tags === undefined) this.effects.dropped('malformed')
    this.members.present({ name, host, port, tags: Object.freeze(tags ?? {}) })
  }

  /**
   * Creates a join or leave intent and applies it locally. Returns the encoded message, which the
   * caller must broadcast.
   */
  intend(now: number, type: Intent['type'], name = this.name, prune = false): Uint8Array {
    const intent = { type, name, prune, time: this.memberClock.time++ }
    this.members.apply(now, intent)
    return encodeMessage(intent)
  }

  /**
   * Queues a user event for gossip, and delivers it to the local listeners at once.
   * @throws MemberlistError ERR_TOO_LARGE, ERR_OVERLOAD
   */
  sendEvent(now: number, name: string, payload: Uint8Array, coalesce: boolean): void {
    this.deliver(this.outbox.add(now, { name, payload, coalesce }))
  }

  receive(now: number, bytes: Uint8Array): void {
    const isTooLarge = bytes.length > serfLimits.receivedBytes
    const message = isTooLarge ? undefined : decodeMessage(bytes)
    if (message === undefined) this.effects.dropped(isTooLarge ? 'too-large' : 'malformed')
    else if (message.type === 'reply') this.queries.receiveReply(message)
    else if (message.type === 'relay') this.queries.relay(message)
    else this.receiveGossip(now, message, bytes)
  }

  probed(name: string, roundTripMs: number, payload: Uint8Array): void {
    if (payload.length === 0 || this.members.get(name) === undefined) return
    const coordinate = decodeCoordinate(payload)
    if (coordinate === undefined) this.effects.dropped('malformed')
    else this.vivaldi.observe(name, coordinate, roundTripMs / 1_000)
  }

  localState(): Uint8Array {
    this.outbox.found()
    const state = this.members.state()
    const intentTimes = new Map(state.intentTimes)
    // While we are leaving, omit our own entry. A peer would read the entry as a join at that
    // Lamport time. Our leave message has the same time, so the peer would then ignore it as old.
    if (this.self.status === 'leaving') intentTimes.delete(this.name)
    return encodeState({
      intentTimes,
      left: state.left,
      memberTime: this.memberClock.time,
      eventTime: this.events.clock.time,
      queryTime: this.queries.history.clock.time,
      events: this.events.items(),
    })
  }

  /**
   * Merges a peer's state from a push/pull.
   * @param skipsEvents whether to ignore all events from before this merge, even if they arrive
   * later
   */
  mergeState(now: number, bytes: Uint8Array, skipsEvents: boolean): void {
    const state = decodeState(bytes)
    if (state === undefined) {
      this.effects.dropped('malformed')
      return
    }
    this.outbox.found()
    if (!this.hasSynced || skipsEvents) {
      this.events.expectFrom(state.eventTime)
      this.queries.history.expectFrom(state.queryTime)
    }
    this.memberClock.witness(state.memberTime - 1)
    this.events.clock.witness(state.eventTime - 1)
    this.queries.history.clock.witness(state.queryTime - 1)
    this.mergeIntents(now, state)
    // Our join message must be newer than any join or leave of an earlier process with our name.
    // Our Lamport clock passes those messages only in the first merge, so announce the join then.
    //
    // Announce it again if the peer has a later intent about us than we do. That intent may be a
    // leave that we never received.
    const isOutdated = (state.intentTimes.get(this.name) ?? 0) > this.members.timeOf(this.name)
    if (!this.hasSynced || isOutdated) this.announce(now)
    this.hasSynced = true
    if (skipsEvents) this.events.forgetBefore(state.eventTime)
    for (const event of state.events.toSorted((a, b) => a.time - b.time)) this.takeEvent(event)
    this.outbox.synced(now)
  }

  private mergeIntents(now: number, { intentTimes, left }: State): void {
    for (const [name, time] of intentTimes) {
      if (!left.has(name)) this.takeIntent(now, { type: 'join', name, time, prune: false })
      // A member that the peer lists as left gets a leave intent, one tick after the peer's time
      // for that member. Skip members that we already list as left. Otherwise each push/pull would
      // add another tick, until the old leave overrode a later join.
      else if (this.members.get(name)?.status !== 'left') {
        this.takeIntent(now, { type: 'leave', name, time: time + 1, prune: false })
      }
    }
  }

  private receiveGossip(
    now: number,
    message: Intent | EventMessage | QueryMessage,
    bytes: Uint8Array,
  ): void {
    const { memberClock, events, queries, effects } = this
    const clocks = {
      join: memberClock,
      leave: memberClock,
      event: events.clock,
      query: queries.history.clock,
    }
    if (!clocks[message.type].isPlausible(message.time)) effects.dropped('clock-jump')
    else if (message.type === 'query') queries.receive(message, bytes)
    else {
      const isNew =
        message.type === 'event' ? this.takeEvent(message) : this.takeIntent(now, message)
      if (isNew) effects.broadcast(bytes)
    }
  }

  private takeIntent(now: number, intent: Intent): boolean {
    this.memberClock.witness(intent.time)
    if (intent.name !== this.name) return this.members.apply(now, intent)
    // Refute a leave message about us even if its Lamport time only equals that of our join. A
    // member that received the leave first ignores a join with the same time, so it needs a new
    // join with a later one.
    if (intent.type === 'leave' && intent.time >= this.members.timeOf(this.name)) this.announce(now)
    return false
  }

  private announce(now: number): void {
    if (this.self.status === 'alive') this.effects.broadcast(this.intend(now, 'join'))
  }

  private takeEvent(event: EventMessage): boolean {
    const isNew = this.events.add(event.time, eventKey(event), event)
    if (isNew) this.deliver(event)
    return isNew
  }

  private deliver(event: EventMessage): void {
    this.effects.userEvent(event)
  }
}

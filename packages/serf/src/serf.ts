import { Buffer } from 'node:buffer'
import {
  type AbortOptions,
  type JoinOptions,
  type JoinResult,
  limits,
  Memberlist,
  MemberlistError,
  type MemberlistEvent,
  type TellOptions,
} from '@hearsay/memberlist'
import {
  closingOnFailure,
  globalClock,
  globalNow,
  onStandstill,
  ownBuffer,
  printWarning,
  realTimers,
  throwIfAborted,
  unref,
} from '@hearsay/memberlist/internal'
import { calls } from './calls.generated.ts'
import { type ClusterKeys, clusterKeys } from './cluster-keys.ts'
import { Drops } from './drops.ts'
import {
  openQueue,
  type QueryEvent,
  SerfEmitter,
  type SerfEvent,
  type SerfListener,
} from './events.ts'
import { KeyResponder } from './key-responder.ts'
import {
  check,
  checkedName,
  checkedTags,
  checkTimeout,
  INTERNAL_PREFIX,
  payloadBytes,
  protocolWarning,
  type QueryOptions,
  queryRequest,
  type SerfCreateOptions,
  serfSettings,
} from './options.ts'
import type { DropReason } from './protocol/effects.ts'
import { SerfEngine } from './protocol/engine.ts'
import type { SerfMember } from './protocol/membership.ts'
import type { QueryReply } from './protocol/queries.ts'
import { estimateSeconds } from './protocol/vivaldi.ts'
import type { Address, QueryMessage } from './wire/messages.ts'
import { type Coordinate, encodeCoordinate } from './wire/payloads.ts'
import { encodeTags, type Tags } from './wire/tags.ts'

const REAP_INTERVAL_MS = 15_000
const BROADCAST_TIMEOUT_MS = 5_000
const EVENTS_POLL_MS = 20
/**
 * After leaving, a member keeps answering its peers for this many gossip intervals, while the news
 * of its leave spreads. The timeout of `leave` may cut this wait short.
 */
const LINGER_INTERVALS = 5

export interface SerfStats {
  readonly clocks: Readonly<Record<'member' | 'event' | 'query', number>>
  /**
   * The number of lost messages, by reason. It covers messages that we dropped on arrival, messages
   * that never reached us, and our own events that we could not send.
   */
  readonly dropped: Readonly<Partial<Record<DropReason, number>>>
}

/** A member of a Serf cluster. It runs Serf's protocol on a `Memberlist` of its own. */
export class Serf implements AsyncDisposable {
  /** The underlying `Memberlist`. Use it for its statistics, warnings and links. */
  readonly memberlist: Memberlist
  readonly keys: ClusterKeys
  private readonly engine: SerfEngine
  private readonly keyResponder: KeyResponder
  private readonly output = new SerfEmitter()
  private readonly drops = new Drops((warning) => this.output.lost(warning))
  private readonly reaper: NodeJS.Timeout
  /** A function for each running `wait`, which `shutdown` calls to end that wait early. */
  private readonly waits = new Set<() => void>()
  /** A function for each running `spread`, which ends that wait when the last peer has gone. */
  private readonly spreading = new Set<() => void>()
  private joins = 0
  private left: Promise<void> | undefined
  private isShutDown = false

  /**
   * Starts a Serf member, and resolves once it listens. The member is alone until it calls `join`,
   * or another member joins it.
   * @throws MemberlistError as `Memberlist.create`
   */
  static async create(options: SerfCreateOptions = {}): Promise<Serf> {
    const copy = calls.copy('Serf.create', options)
    const { tags = {}, replayEvents = false, saveKeys, ...below } = copy
    const meta = await closingOnFailure(copy, () => {
      calls.check('Serf.create', arguments)
      return encodeTags(checkedTags(tags))
    })
    // The hooks below can safely use `serf`: they run only in exchanges with other members, and no
    // exchange begins before `serf` is assigned.
    const list = await Memberlist.create({
      ...below,
      delegateProtocolMin: below.delegateProtocolMin ?? serfSettings.delegateProtocolMin,
      delegateProtocolMax: below.delegateProtocolMax ?? serfSettings.delegateProtocolMax,
      delegateProtocolVersion:
        below.delegateProtocolVersion ?? serfSettings.delegateProtocolVersion,
      meta,
      delegate: {
        ...copy.delegate,
        localState: () => serf.engine.localState(),
        mergeRemoteState: (state, join) => {
          const isJoining = !serf.engine.hasSynced || (join && serf.joins > 0)
          serf.engine.mergeState(globalNow(), state, isJoining && !replayEvents)
        },
        ackPayload: () => encodeCoordinate(serf.engine.vivaldi.own),
        pingComplete: ({ name }, rttMs, payload) => serf.engine.probed(name, rttMs, payload),
      },
    })
    const serf: Serf = new Serf(list, saveKeys)
    const version = list.settings.delegateProtocolVersion
    if (version < serfSettings.delegateProtocolMin) printWarning(protocolWarning(version))
    const { logger } = copy
    if (logger === false) return serf.on('warning', () => undefined)
    if (!logger) return serf
    return serf.on('warning', ({ code, text, error }) =>
      logger.warn(error === undefined ? { code } : { code, err: error }, text),
    )
  }

  static {
    calls.guard('Serf', Serf.prototype)
  }

  private constructor(list: Memberlist, saveKeys: SerfCreateOptions['saveKeys']) {
    this.memberlist = list
    this.keys = clusterKeys(list, (name, payload, options) =>
      this.startQuery(name, payload, options),
    )
    calls.guard('ClusterKeys', this.keys)
    this.keyResponder = new KeyResponder(
      list,
      saveKeys &&
        (async (keys) => {
          try {
            await saveKeys(keys)
          } catch (error) {
            this.output.failed('saveKeys', error)
            throw error
          }
        }),
    )
    this.engine = new SerfEngine(list.local, {
      random: Math.random,
      hasPeers: () => this.hasPeers,
      broadcast: (bytes, finished) => this.broadcast(bytes, finished),
      send: (to, bytes) => this.send(to, bytes),
      memberChanged: (type, member) => {
        // As in Go, stop trying to reconnect to a Go agent that has left, for example because an
        // operator has taken it out of the cluster. `dismiss` ignores members that run hearsay.
        if (type === 'member-leave') list.internal.dismiss(member.name)
        this.output.emit({ type, member })
      },
      // The application gets a copy of the payload, because the original is sent in later push/pulls.
      userEvent: (event) =>
        this.output.emit({ ...event, payload: ownBuffer(event.payload), type: 'user' }),
      query: (query) => this.asked(query),
      dropped: (reason, count) => this.drops.count(reason, count),
    })
    list.on('event', (event) => this.follow(event))
    this.reaper = setInterval(() => {
      this.engine.members.expire(globalNow(), list.settings.reconnectTimeoutMs)
    }, REAP_INTERVAL_MS)
    unref(this.reaper)
  }

  get local(): SerfMember {
    return this.engine.self
  }

  /**
   * All members, including those that failed or left within the last `reconnectTimeoutMs` (24 hours
   * by default) and were not pruned. At most 16,384 failed and left members are kept.
   */
  get members(): readonly SerfMember[] {
    return this.engine.members.all
  }

  member(name: string): SerfMember | undefined {
    return this.engine.members.get(name)
  }

  /**
   * Joins a cluster through the members at these addresses, like `Memberlist.join`.
   * @throws MemberlistError as `Memberlist.join`
   */
  async join(addresses: readonly string[], options?: JoinOptions): Promise<JoinResult> {
    this.checkPresent()
    this.engine.outbox.joining()
    this.joins++
    return await this.memberlist.join(addresses, options).finally(() => this.joins--)
  }

  /**
   * Replaces all tags of this member, and resolves when the change has been gossiped.
   * @throws MemberlistError ERR_CONFIG, and as `Memberlist.updateMeta`
   */
  async setTags(tags: Tags, options?: TellOptions): Promise<void> {
    this.checkPresent()
    await this.memberlist.updateMeta(encodeTags(checkedTags(tags)), options)
  }

  /**
   * Gossips a user event to all members, including this one. In a burst, the events are queued and
   * sent in turn.
   *
   * You can send events before `join` has succeeded. They are gossiped when it succeeds, unless
   * they have waited for more than a minute by then. But if another member joins this one before
   * you call `join`, the queued events are not gossiped. Only members that ask for a replay get
   * them.
   * @throws MemberlistError ERR_CONFIG, ERR_TOO_LARGE, ERR_OVERLOAD, ERR_CLOSED
   */
  userEvent(
    name: string,
    payload: string | Uint8Array = '',
    options: {
      /**
       * Lets Go members that coalesce events deliver only the latest event with this name. Default:
       * false.
       */
      readonly coalesce?: boolean | undefined
    } = {},
  ): void {
    this.checkPresent()
    this.engine.sendEvent(
      globalNow(),
      checkedName(name),
      payloadBytes(payload),
      options.coalesce === true,
    )
  }

  /**
   * Sends a query to all members that match the filters, including this one. The iterator yields at
   * most one ack and one response from each member, and ends at the timeout.
   * @throws MemberlistError ERR_CONFIG, ERR_TOO_LARGE, ERR_OVERLOAD, ERR_CLOSED
   */
  query(
    name: string,
    payload: string | Uint8Array = '',
    options: QueryOptions = {},
  ): AsyncIterableIterator<QueryReply> {
    return this.startQuery(checkedName(name), payloadBytes(payload), options)
  }

  /**
   * Returns a member's network coordinate, by default our own. Returns undefined until we have
   * probed that member.
   */
  coordinate(name: string = this.local.name): Coordinate | undefined {
    const { own, peers } = this.engine.vivaldi
    return name === this.local.name ? own : peers.get(name)?.coordinate
  }

  /** The estimated round-trip time between two members, in milliseconds, if both have coordinates. */
  rtt(a: string, b: string = this.local.name): number | undefined {
    const [from, to] = [this.coordinate(a), this.coordinate(b)]
    if (from === undefined || to === undefined) return undefined
    return a === b ? 0 : estimateSeconds(from, to) * 1_000
  }

  /**
   * Marks a failed member as left in the whole cluster. With `prune`, the member is also removed
   * from the member lists. A member that is still running refutes this and stays.
   * @throws MemberlistError ERR_CONFIG, ERR_CLOSED
   */
  async forceLeave(
    name: string,
    options: {
      /** Removes the member from all lists, instead of listing it as left. Default: false. */
      readonly prune?: boolean | undefined
    } = {},
  ): Promise<void> {
    this.checkPresent()
    const fits = Buffer.byteLength(checkedName(name)) <= limits.nameBytes
    check(fits && name !== this.local.name, 'name', 'the name of another member')
    const intent = this.engine.intend(globalNow(), 'leave', name, options.prune === true)
    await this.spread(intent, BROADCAST_TIMEOUT_MS)
  }

  /**
   * Gossips the queued events, and then tells the cluster that this member leaves. Events that
   * could not be sent in time cause the warning `events-unsent`. The member keeps running until
   * `shutdown`. A second call waits for the first.
   * @throws MemberlistError ERR_TIMEOUT if the leave was not gossiped in time. The member has left
   * anyway
   */
  async leave({
    timeoutMs = BROADCAST_TIMEOUT_MS,
  }: {
    /** The maximum time for gossiping the queued events and the leave message. Default: 5,000. */
    readonly timeoutMs?: number | undefined
  } = {}): Promise<void> {
    checkTimeout(timeoutMs)
    this.left ??= this.depart(timeoutMs)
    await this.left
  }

  /**
   * Stops this member and closes its sockets. Call `leave` first, or the other members report this
   * one as failed. It is safe to call this twice.
   */
  async shutdown(): Promise<void> {
    this.isShutDown = true
    clearInterval(this.reaper)
    for (const end of this.waits) end()
    this.engine.outbox.close()
    await this.memberlist.shutdown()
    this.output.close()
  }

  /** Stops this member gracefully: it calls `leave`, ignores its errors, and calls `shutdown`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** The same as `close`. `await using` calls it at the end of the block. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.leave().catch(() => undefined)
    await this.shutdown()
  }

  stats(): SerfStats {
    const { memberClock, events, queries } = this.engine
    const clocks = {
      member: memberClock.time,
      event: events.clock.time,
      query: queries.history.clock.time,
    }
    return { clocks, dropped: { ...this.drops.counts } }
  }

  on<Type extends SerfEvent['type']>(type: Type, listener: SerfListener<Type>): this {
    this.output.listeners.on(type, listener)
    return this
  }

  once<Type extends SerfEvent['type']>(type: Type, listener: SerfListener<Type>): this {
    this.output.listeners.once(type, listener)
    return this
  }

  off<Type extends SerfEvent['type']>(type: Type, listener: SerfListener<Type>): this {
    this.output.listeners.off(type, listener)
    return this
  }

  /**
   * @internal An alias of `off`. The helpers `once` and `on` of `node:events` call it to remove
   * their listeners.
   */
  removeListener<Type extends SerfEvent['type']>(type: Type, listener: SerfListener<Type>): this {
    return this.off(type, listener)
  }

  /**
   * Returns an iterator over all events from now until `shutdown`. If you fall 4,096 events behind,
   * further events are dropped, and you get the warning `overload` in their place.
   */
  events(options: AbortOptions = {}): AsyncIterableIterator<SerfEvent> {
    return this.output.iterate(options.signal)
  }

  private follow(event: MemberlistEvent): void {
    const { type } = event
    if (type === 'message') this.engine.receive(globalNow(), event.bytes)
    else if (type === 'join' || type === 'update' || type === 'alive')
      this.engine.present(event.member)
    else if ((type === 'leave' || type === 'fail') && !event.member.local) {
      this.engine.members.gone(globalNow(), event.member.name, type === 'leave')
      this.engine.outbox.release()
      if (this.spreading.size > 0 && !this.hasPeers) for (const end of this.spreading) end()
    }
  }

  private startQuery(
    name: string,
    payload: Uint8Array,
    options: QueryOptions,
  ): AsyncIterableIterator<QueryReply> {
    this.checkPresent()
    throwIfAborted(options.signal)
    const request = queryRequest(this.memberlist, name, payload, options)
    const replies = openQueue(options.signal)
    try {
      const stop = this.engine.queries.start(request, this.memberlist.packetBudget, (reply) =>
        replies.push(reply),
      )
      const closed = new Promise((resolve) => replies.once('close', resolve))
      void this.wait(request.timeoutMs, closed).then(() => {
        stop()
        replies.push(null)
      })
    } catch (error) {
      replies.destroy()
      throw error
    }
    return replies[Symbol.asyncIterator]() as AsyncIterableIterator<QueryReply>
  }

  private asked(query: QueryMessage): void {
    const { name, payload, source, timeoutMs } = query
    const deadline = globalNow() + timeoutMs
    let isAnswered = false
    const respond: QueryEvent['respond'] = (response) => {
      if (isAnswered || this.isShutDown || globalNow() > deadline) return false
      this.engine.queries.respond(query, payloadBytes(response))
      isAnswered = true
      return true
    }
    const event: QueryEvent = {
      type: 'query',
      name,
      payload: ownBuffer(payload),
      from: source.name,
      timeoutMs,
      respond,
    }
    if (name.startsWith(INTERNAL_PREFIX)) void this.keyResponder.answer(event)
    else this.output.emit(event)
  }

  private async depart(timeoutMs: number): Promise<void> {
    const { memberlist: list, engine } = this
    const deadline = globalNow() + timeoutMs
    const remainingMs = (): number => Math.max(1, Math.round(deadline - globalNow()))
    await this.gossipEvents(deadline - timeoutMs / 2)
    const intent = engine.intend(globalNow(), 'leave')
    // Do not gossip our leave if another process has taken our name, because the cluster would
    // apply it to that process.
    if (list.nameTakenBy === undefined) {
      // Go's Serf reports a failure if memberlist's leave arrives before the intent. In a small
      // cluster that leave goes to every member directly, so the intent has to do the same.
      const peers = list.members.filter(({ local }) => !local)
      if (peers.length < limits.toldDirectly) for (const peer of peers) this.send(peer, intent)
      await this.spread(intent, remainingMs() / 2)
    }
    clearInterval(this.reaper)
    engine.members.gone(globalNow(), this.local.name, true)
    await list.leave({ timeoutMs: remainingMs() }).finally(() => engine.outbox.close())
    const lingerMs = LINGER_INTERVALS * list.settings.gossipIntervalMs
    if (this.hasPeers) await this.wait(Math.min(lingerMs, remainingMs()))
  }

  /**
   * Waits until our queued events have been gossiped, but not beyond `deadline`. Without peers, it
   * waits only while a join is in progress. We do not speed up gossip for this, since the other
   * members would not relay the events any faster.
   */
  private async gossipEvents(deadline: number): Promise<void> {
    const isOwed = (): boolean => this.engine.outbox.size > 0 && (this.hasPeers || this.joins > 0)
    while (isOwed() && !this.isShutDown) {
      // Read the clock once, because Node warns of a negative timeout.
      const leftMs = deadline - globalNow()
      if (leftMs <= 0 || !(await this.wait(Math.min(EVENTS_POLL_MS, leftMs)))) return
    }
  }

  /** Waits until the intent has been gossiped, or until no peer is left who could receive it. */
  private async spread(intent: Uint8Array, timeoutMs: number): Promise<void> {
    const { finished } = this.memberlist.broadcast(intent)
    if (!this.hasPeers) return
    const { promise: alone, resolve: end } = Promise.withResolvers<void>()
    this.spreading.add(end)
    await this.wait(timeoutMs, Promise.race([finished, alone]))
    this.spreading.delete(end)
  }

  /**
   * Resolves after `timeoutMs`, at shutdown, or when `sooner` resolves, whichever comes first. It
   * resolves with false if a test's fake timers stand still.
   */
  private wait(timeoutMs: number, sooner?: Promise<unknown>): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer)
        unwatch()
        this.waits.delete(end)
        resolve(true)
      }
      const timer = setTimeout(end, timeoutMs)
      const unwatch = onStandstill(globalClock, () => {
        resolve(false)
        end()
      })
      this.waits.add(end)
      void sooner?.then(end)
    })
  }

  private broadcast(bytes: Uint8Array, finished?: (isSent: boolean) => void): void {
    if (this.isShutDown) return
    if (bytes.length > this.memberlist.packetBudget) {
      this.drops.count('too-large')
      realTimers.queueMicrotask(() => finished?.(false))
      return
    }
    const queued = this.memberlist.broadcast(bytes)
    if (finished) void queued.finished.then((outcome) => finished(outcome === 'sent'))
  }

  private send({ name, host, port }: Address, bytes: Uint8Array): void {
    const member = this.memberlist.member(name)
    const to = member?.host === host && member.port === port ? member : { host, port }
    // Ignore send errors: a reply may be lost like any packet, and the transport counts the packets
    // that it cannot send.
    this.memberlist.send(to, bytes).catch(() => undefined)
  }

  private get hasPeers(): boolean {
    return this.memberlist.members.some(({ local }) => !local)
  }

  private checkPresent(): void {
    if (this.left === undefined && !this.isShutDown) return
    throw new MemberlistError('ERR_CLOSED', 'This member has left or was shut down.')
  }
}

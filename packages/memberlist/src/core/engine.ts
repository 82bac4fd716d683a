import { EMPTY } from '../wire/span.ts'
import type { StreamMessage } from '../wire/stream.ts'
import { writeUserPacket } from '../wire/user.ts'
import { Writer } from '../wire/writer.ts'
import { exceededBounds } from './bounds.ts'
import { Core, type CoreOptions } from './core.ts'
import type { KnownMember, Probed, Timer } from './effects.ts'
import { sendStateAndPing } from './gossip/direct.ts'
import { Gossip } from './gossip/gossip.ts'
import { OwnNews } from './gossip/own-news.ts'
import type { BroadcastOutcome } from './gossip/queue.ts'
import { Receiver, userMessage } from './packets/receiver.ts'
import { beginPacket, CHECKSUM_VERSION, flush } from './packets/sender.ts'
import { type Address, OURSELVES, type Source } from './packets/source.ts'
import { Echo } from './probe/echo.ts'
import { AwaitedAck, DirectPing, encodePing } from './probe/ping.ts'
import { PingResponder } from './probe/ping-responder.ts'
import { Prober } from './probe/probe.ts'
import type { WatchReport, WatchStream } from './probe/watch-streams.ts'
import { Watches } from './probe/watches.ts'
import { raiseIncarnation, type SelfDescription, startSelf } from './self.ts'
import type { ProtocolStats } from './statistics.ts'
import { Digest } from './sync/digest.ts'
import { answerTo, PushPull } from './sync/push-pull.ts'
import { StateEncoder } from './sync/state-encoder.ts'
import { StateMerge } from './sync/state-merge.ts'
import { type Name, NodeRecord } from './table/registry.ts'
import { ALIVE } from './table/state.ts'
import { AliveMessages } from './verdicts/alive.ts'
import { declareDead } from './verdicts/dead.ts'
import { accuseAgain, suspicionTimedOut } from './verdicts/suspect.ts'

/**
 * The protocol of one member: SWIM with Lifeguard's extensions, as HashiCorp's memberlist speaks
 * it.
 *
 *   packet         ─┐   Receiver ─▶ alive, suspect, dead      ┌─▶ sendPacket
 *   timerFired     ─┼─▶ Prober  PingResponder  Gossip  Sync  ─┼─▶ setTimer, openStream
 *   push/pulls     ─┤   Members, queues, suspicions           └─▶ emit, rejected
 *   user's calls   ─┘
 *
 * The engine does no I/O and reads no clock. Its calls are synchronous, and the caller passes the
 * time as `now`, in monotonic milliseconds. The engine requests packets, timers and events from its
 * driver through `Effects`. No input from a peer makes it throw. As in Go, a packet is a UDP
 * datagram, and a stream is a TCP connection.
 */
export class Engine {
  private readonly core: Core
  private readonly alive: AliveMessages
  private readonly digestOfTable: Digest
  private readonly prober: Prober
  private readonly pingResponder: PingResponder
  private readonly watches: Watches | undefined
  private readonly gossip: Gossip
  private readonly news: OwnNews
  private readonly receiver: Receiver

  constructor(options: CoreOptions) {
    this.core = new Core(options)
    this.alive = new AliveMessages(this.core)
    this.digestOfTable = new Digest(this.core)
    this.prober = new Prober(this.core)
    this.pingResponder = new PingResponder(this.core)
    const { watchStreams } = this.core
    this.watches = watchStreams && new Watches(this.core, watchStreams)
    this.gossip = new Gossip(this.core)
    this.news = new OwnNews(this.core, this.alive.admission, this.alive.ownName, this.gossip)
    this.receiver = new Receiver(this.core, this.alive, this.pingResponder)
  }

  /** Adds the local member and starts the periodic tasks. */
  start(now: number, self: SelfDescription): void {
    this.core.now = now
    const { settings } = this.core
    this.alive.admission.start(self.incarnation)
    this.alive.ownName.mayMove = self.isAddressGiven !== true
    startSelf(this.core, self)
    this.gossip.start()
    const { probeIntervalMs } = settings
    if (probeIntervalMs > 0) {
      this.core.effects.setTimer({ kind: 'probe' }, this.core.random('stagger', probeIntervalMs))
    }
    this.core.sync.start()
    this.gossip.arm()
  }

  /**
   * Adds members as alive, with no events, gossip or checks, to set up a large simulated cluster.
   */
  preload(now: number, known: readonly KnownMember[]): void {
    const { members, membership } = this.core
    this.core.now = now
    members.expect(known.length)
    for (const { record, incarnation } of known) {
      if (members.slotOf(record.name) >= 0) continue
      const slot = members.add(record, now)
      members.setIncarnation(slot, incarnation)
      members.setState(slot, ALIVE, now)
    }
    membership.clear()
  }

  /** A cheaper form of `preload` that copies another engine's table. That table must include us. */
  preloadFrom(now: number, other: Engine): void {
    const { core } = this
    core.now = now
    core.members.copyFrom(other.core.members, now)
    this.digestOfTable.copyFrom(other.digestOfTable)
    core.self = core.members.find(core.selfSpan.bytes, core.selfSpan.start, core.selfSpan.end)
    if (core.self < 0) throw new Error('the other engine does not know this member')
    core.membership.clear()
  }

  /**
   * Releases the interned member names that this engine shares with other engines. Do not use the
   * engine afterwards.
   */
  stop(): void {
    this.alive.admission.clear()
    this.core.membership.clear()
    this.core.userMessages.clear()
    this.core.members.clear()
  }

  packet(now: number, bytes: Uint8Array, host: string, port: number): void {
    this.core.now = now
    this.receiver.packet(bytes, host, port)
    this.news.sendPending()
    this.watches?.arm()
    this.gossip.arm()
  }

  timerFired(now: number, timer: Timer): void {
    this.core.now = now
    this.dispatch(timer)
    this.news.sendPending()
    this.watches?.arm()
    this.gossip.arm()
  }

  /**
   * Reports that this process was paused for `pausedMs`. Call this after reading the sockets and
   * before firing the overdue timers, which would otherwise blame other members for our own pause.
   */
  stalled(now: number, pausedMs: number): void {
    const { core } = this
    core.now = now
    core.counters.pauses++
    this.prober.abandon()
    for (const suspicion of core.suspicions.values()) {
      // Extend each suspicion by the pause, since we could not receive a refutation during it. A
      // suspicion that began after the pause needs no extension, so never move the start past
      // `now`.
      suspicion.startedAt = Math.min(now, suspicion.startedAt + pausedMs)
      core.members.touch(suspicion.slot)
    }
    const missedProbes = Math.ceil(pausedMs / Math.max(1, core.settings.probeIntervalMs))
    core.changeHealth(Math.max(1, missedProbes))
    core.effects.emit({ type: 'pause', pausedMs })
    this.alive.ownName.resumedAfterPause()
    core.rounds.resumedAfterPause()
  }

  /** Remembers join addresses, so that `Sync` can retry them later. */
  remember(addresses: readonly string[]): void {
    this.core.sync.remember(addresses)
  }

  /**
   * Stops trying to reconnect to a failed Go member that has left for good. Does nothing for a
   * member that runs hearsay.
   */
  dismiss(name: string): void {
    this.core.sync.dismiss(name)
  }

  /** Stops trying to reconnect to a member, and to join these addresses. */
  forget(name: string, addresses: readonly string[]): void {
    this.core.sync.forget(name, addresses)
  }

  /**
   * Reports that a join attempt has ended or, with `isStalled`, that it is taking long. If we still
   * know no other live member, this schedules a retry.
   */
  joinTried(now: number, isStalled = false): void {
    this.core.now = now
    this.core.sync.joinTried(isStalled)
  }

  /** Reports the outcome of a fallback ping, which `openStream({ kind: 'ping' })` requested. */
  streamPingAnswered(now: number, probe: Probed, answered: boolean): void {
    this.core.now = now
    if (answered) probe.answeredByStream = true
  }

  /** Reports a change in the state of a connection that `WatchStreams.open` requested. */
  watchReported(now: number, stream: WatchStream, report: WatchReport): void {
    this.core.now = now
    stream.reported(report)
    this.watches?.arm()
  }

  /** Whether to accept connections from peers that want to watch this member for a crash. */
  get takesWatches(): boolean {
    return this.watches?.isOver === false
  }

  /**
   * Encodes a TCP ping. The connection ties the ack to the ping, so any sequence number will do.
   */
  streamPingFor(record: NodeRecord): Uint8Array {
    const writer = new Writer(128)
    encodePing(this.core, writer, 0, record.name.bytes)
    return writer.take()
  }

  /**
   * Returns the encoded ack for a TCP ping, or undefined if we must not reply. `ping` is the
   * received message after its type byte.
   */
  answerStreamPing(ping: Omit<StreamMessage, 'type'>, from: Address): Uint8Array | undefined {
    return this.pingResponder.answerStream(ping, from)
  }

  beginState(join: boolean, userState: Uint8Array): StateEncoder {
    return new StateEncoder(this.core, { join, userState })
  }

  /** Begins a push/pull that lists no members, to which the peer replies with its whole table. */
  beginEmptyState(): StateEncoder {
    return new StateEncoder(this.core, { join: false, userState: EMPTY, includes: () => false })
  }

  /**
   * Begins a push/pull. If `userState` is undefined, we send no user state. Unless this is a join,
   * we then also ask the peer to omit its own.
   */
  beginPushPull(join: boolean, userState: Uint8Array | undefined): PushPull {
    if (join) this.core.sync.joinSent()
    return new PushPull(this.core, this.digestOfTable, this.news, join, userState)
  }

  /** Begins our reply to a peer's push/pull. Call this before applying the peer's message. */
  beginAnswer(merge: StateMerge, userState: Uint8Array): StateEncoder {
    return answerTo(this.core, this.digestOfTable, merge, userState)
  }

  /** Begins merging a peer's push/pull message. `start` is the offset after its type byte. */
  beginMerge(bytes: Uint8Array, start: number, end: number, host: string): StateMerge {
    return new StateMerge(this.core, this.alive, this.gossip, this.news, bytes, start, end, host)
  }

  /**
   * Passes in the decision on an alive message for which the hook `judgeAlive` returned `later`.
   */
  aliveJudged(
    now: number,
    record: NodeRecord,
    incarnation: number,
    source: Source,
    accepted: boolean,
  ): void {
    this.core.now = now
    if (accepted) this.alive.accept(record, incarnation, source)
    else this.core.reject('vetoed', source)
    this.core.registry.release(record.name)
    this.gossip.arm()
  }

  broadcast(
    now: number,
    payload: Uint8Array,
    subject: string | undefined,
    finished: (outcome: BroadcastOutcome) => void,
  ): void {
    this.core.now = now
    const writer = new Writer(payload.length + 1)
    writeUserPacket(writer, payload)
    this.core.userMessages.add(writer.view(), subject, finished)
    this.gossip.arm()
  }

  /** Sends queued user broadcasts now, until `maxPackets` or `maxMessages` is reached. */
  sendBroadcasts(now: number, maxPackets: number, maxMessages: number): void {
    this.core.now = now
    this.gossip.sendBroadcasts(maxPackets, maxMessages)
  }

  /**
   * Sends a user message in a packet. Returns false if it is known that the packet cannot arrive.
   * @param to a member's record, or any address
   */
  sendUserMessage(
    now: number,
    payload: Uint8Array,
    to: Address & { readonly protocolMax?: number },
  ): boolean {
    const { core } = this
    core.now = now
    writeUserPacket(beginPacket(core), payload)
    if (!core.builder.addWritten()) return false
    return flush(core, to, (to.protocolMax ?? 0) >= CHECKSUM_VERSION)
  }

  userMessage(
    now: number,
    bytes: Uint8Array,
    host: string,
    port: number,
    sender?: Uint8Array,
  ): void {
    this.core.now = now
    userMessage(this.core, bytes, { host, port, via: 'stream' }, sender)
  }

  /** Pings a member for the application. The outcome is emitted as `ping-done`. */
  ping(now: number, record: NodeRecord): DirectPing {
    this.core.now = now
    return new DirectPing(this.core, record)
  }

  /** Pings an address without naming a member. The callback `ended` must not call the engine. */
  echo(now: number, to: Address, ended: (isAnswered: boolean) => void): void {
    this.core.now = now
    new Echo(this.core, to, ended)
  }

  /** Changes our metadata, and spreads it with the next incarnation. */
  updateMeta(now: number, meta: Uint8Array): void {
    const { name, address, port, versions, host } = this.core.selfRecord
    this.describe(now, NodeRecord.of(name, address, port, meta, versions, host))
  }

  /**
   * Calls `finished` once the change that was just made to our metadata has gone out, as
   * `OwnGossip` defines it. The caller has to end the wait with the function that is returned.
   */
  awaitMeta(finished: () => void): () => void {
    if (this.core.nameHolder === undefined) return this.core.ownGossip.wait(finished)
    // While another process holds our name, we gossip nothing about ourselves.
    finished()
    return () => undefined
  }

  /** Changes our advertised address and gossips it with the next incarnation. */
  move(now: number, address: Uint8Array, host: string): void {
    const { name, port, meta, versions } = this.core.selfRecord
    this.describe(now, NodeRecord.of(name, address, port, meta, versions, host))
  }

  /** Announces that this member is leaving. Probing and gossip continue until `stop`. */
  leave(now: number, finished: (outcome: BroadcastOutcome) => void): void {
    const { core } = this
    core.now = now
    core.leaving = true
    this.watches?.end()
    const incarnation = core.members.incarnation(core.self)
    declareDead(core, core.self, incarnation, core.selfSpan, OURSELVES, { finished })
    this.news.left()
    this.gossip.arm()
  }

  /**
   * After `leave`, tells one member again, and asks it to confirm. `confirmed` must not call the
   * engine. The caller has to end the wait with the function that is returned.
   */
  sendLeave(now: number, to: NodeRecord, confirmed: () => void): () => void {
    const { core } = this
    core.now = now
    const ack = new AwaitedAck(core, confirmed)
    sendStateAndPing(core, core.self, to, ack.sequence)
    return () => ack.end()
  }

  get self(): KnownMember {
    return this.core.known(this.core.self)
  }

  member(name: Uint8Array): KnownMember | undefined {
    const slot = this.core.members.find(name, 0, name.length)
    return slot < 0 ? undefined : this.core.known(slot)
  }

  /** All members in the table, including failed and departed members that it still lists. */
  members(): KnownMember[] {
    const { core } = this
    const known: KnownMember[] = []
    core.members.forEach((slot) => {
      known.push(core.known(slot))
    })
    return known
  }

  /** The length of `members()`, without copying the table. */
  get size(): number {
    return this.core.members.size
  }

  /** A number that changes whenever the result of `members()` does, apart from round-trip times. */
  get version(): number {
    return this.core.members.version
  }

  /**
   * Returns the names of the members that have changed since the last call, or undefined if the
   * caller must read the whole table. See `Members.takeChanged`.
   */
  takeChanged(): ReadonlySet<Name> | undefined {
    return this.core.members.takeChanged()
  }

  get hasLivePeers(): boolean {
    return this.core.hasLivePeers
  }

  /** How many user broadcasts are queued, and how many of them have never been sent. */
  get broadcasts(): { readonly queued: number; readonly unsent: number } {
    const { length, unsent } = this.core.userMessages
    return { queued: length, unsent }
  }

  /**
   * Whether we are checking if another process uses our name. The `name` event reports the result.
   */
  get isCheckingName(): boolean {
    return this.alive.ownName.isChecking
  }

  isAliveAt(host: string, port: number): boolean {
    const { members } = this.core
    let found = false
    members.forEach((slot, record) => {
      if (record.port === port && record.host === host) found ||= members.state(slot) === ALIVE
    })
    return found
  }

  /** A short summary of the member table, to compare two tables. */
  digest(): Uint8Array {
    return this.digestOfTable.of(1)
  }

  statistics(): ProtocolStats {
    return this.core.statistics
  }

  exceededBounds(): string[] {
    return exceededBounds(this.core)
  }

  private describe(now: number, record: NodeRecord): void {
    const { core } = this
    core.now = now
    const previous = core.selfRecord
    core.members.setRecord(core.self, record)
    raiseIncarnation(core, core.members.incarnation(core.self))
    core.effects.emit({ type: 'update', member: this.self, previous })
    this.gossip.arm()
  }

  private dispatch(timer: Timer): void {
    const { core, prober } = this
    switch (timer.kind) {
      case 'probe':
        core.effects.setTimer(timer, core.settings.probeIntervalMs)
        prober.tick()
        accuseAgain(core)
        return
      case 'probe-again':
        prober.tick()
        return
      case 'own-name':
        this.alive.ownName.checkName()
        return
      case 'suspicion':
        suspicionTimedOut(core, timer.slot, timer.dueAt)
        return
      case 'gossip':
        this.gossip.tick()
        return
      case 'news':
        this.news.timerFired()
        return
      case 'sync':
        core.sync.timerFired(timer.dueAt)
        return
      default:
        if (!timer.task.isOver) timer.task.timedOut()
    }
  }
}

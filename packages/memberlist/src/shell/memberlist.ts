import { calls } from '../calls.generated.ts'
import { within } from '../clock.ts'
import type { Settings } from '../config.ts'
import { detached } from '../context.ts'
import type { BroadcastOutcome, NodeRecord } from '../core/index.ts'
import { MemberlistError } from '../errors.ts'
import type { LinkSecurity } from '../links/sockets/secrets.ts'
import type { Optional } from '../optional.ts'
import { endpointText, isWildcardHost } from '../transport/address.ts'
import { abortedError, untilAborted } from '../transport/errors.ts'
import type { Endpoint, Transport } from '../transport/transport.ts'
import { UdpTcpTransport } from '../transport/udp-tcp.ts'
import { Keyring } from '../wire/keyring.ts'
import { messageBudget } from '../wire/packet-security.ts'
import type { Speaks } from '../wire/speaks.ts'
import { bytesFromText } from '../wire/text.ts'
import type { EventListener, EventName } from './events/emitter.ts'
import type { MemberlistEvent } from './events/events.ts'
import {
  checkJoinAddresses,
  type JoinOptions,
  type JoinOutcome,
  type JoinResult,
  type Reading,
} from './join/join.ts'
import type { FormerMember } from './join/join-rule.ts'
import { Joiner } from './join/joiner.ts'
import { findMismatch, type Mismatch } from './join/mismatch.ts'
import type { SavedBy } from './join/seeds.ts'
import { Leaving } from './leave.ts'
import type { Member } from './member.ts'
import { Messages } from './messaging/messages.ts'
import { checkBytes, checkedAddress, nameOf, type Target } from './messaging/target.ts'
import { announce, type TellOptions, updateOwnMeta } from './metadata.ts'
import { MemberlistNode } from './node.ts'
import { defaultMemberEnvironment, type MemberEnvironment } from './setup/environment.ts'
import type { MemberlistOptions } from './setup/options.ts'
import {
  advertised,
  checkMeta,
  fitted,
  joinPort,
  metaRoom,
  named,
  openTransport,
  prepare,
  startingMeta,
} from './setup/preparation.ts'
import type { MemberlistStats } from './statistics.ts'
import { checkTimeout } from './timeout.ts'

/** How long leaving may take at the most, unless the caller says otherwise. */
const GOODBYE_MS = 5_000

/**
 * A member of a cluster: knows who is alive, tells the others, and spreads messages.
 * Go: `Memberlist`.
 *
 * ```ts
 * const list = await Memberlist.create({ bind: { host: '10.0.0.5' } })
 * list.on('join', ({ member }) => console.log(member.name))
 * process.once('SIGTERM', () => list[Symbol.asyncDispose]().finally(() => process.exit()))
 * await list.join(['10.0.0.1'])
 * ```
 *
 * `await using` leaves and shuts down at the end of the scope: for scripts and tests, since the scope
 * of a server's file ends as soon as it has run.
 */
export class Memberlist implements AsyncDisposable {
  /** @internal For who runs the links of this member. */
  readonly messages: Messages
  private readonly node: MemberlistNode
  private readonly joiner: Joiner
  private readonly leaving: Leaving
  private stopped: Promise<void> | undefined

  static {
    calls.guard('Keyring', Keyring.prototype)
    calls.guard('Memberlist', Memberlist.prototype, (list) => list.mistakes)
  }

  private constructor(node: MemberlistNode, reading: Reading) {
    if (!(node instanceof MemberlistNode)) {
      throw new MemberlistError('ERR_CONFIG', 'Call `await Memberlist.create(options)`, not `new`.')
    }
    this.node = node
    this.messages = new Messages(node)
    this.joiner = new Joiner(node, reading)
    this.leaving = new Leaving(node, this.joiner)
  }

  /**
   * Checks the options, binds the sockets and starts. Nothing is opened when an option is bad, and
   * nothing is left open when starting fails half way.
   * @throws MemberlistError ERR_CONFIG, ERR_KEY, ERR_ADDRESS, ERR_ADDRESS_IN_USE, ERR_BIND,
   * ERR_TOO_LARGE (metadata), ERR_DELEGATE (`nodeMeta` failed)
   */
  static create(options: MemberlistOptions = {}): Promise<Memberlist> {
    const create = (): Promise<Memberlist> => Memberlist.createIn(defaultMemberEnvironment, options)
    return detached(() => calls.create('Memberlist.create', arguments, create))
  }

  /** @internal Like `create`, with another clock and source of randomness. */
  static async createIn(
    environment: MemberEnvironment,
    options: MemberlistOptions,
  ): Promise<Memberlist> {
    let transport: Transport | undefined = options.transport
    try {
      const checked = prepare(options)
      const meta = await startingMeta(options)
      transport ??= await openTransport(checked)
      const prepared = fitted(named(checked, transport.local), transport)
      checkMeta(meta, undefined, metaRoom(prepared))
      const advertise = advertised(options, transport.local)
      const { delegate = {}, logger } = options
      const isAddressAutomatic =
        options.advertise?.host === undefined && isWildcardHost(transport.local.host)
      return new Memberlist(
        new MemberlistNode({
          environment,
          prepared,
          transport,
          advertise,
          isAddressAutomatic,
          isAddressGiven: (options.advertise?.host ?? options.advertise?.port) !== undefined,
          meta,
          delegate,
          logger,
        }),
        {
          resolver: options.resolver,
          defaultPort: joinPort(options),
          requireNodeNames: prepared.settings.requireNodeNames,
        },
      )
    } catch (error) {
      // What went wrong first is what the caller needs to know.
      await transport?.[Symbol.asyncDispose]().then(undefined, () => undefined)
      throw error
    }
  }

  /** @internal Takes the warnings about arguments. */
  get mistakes(): { warn(text: string): void } {
    return this.node.warnings.mistakes
  }

  /** Ourselves, as the others see us. */
  get local(): Member {
    return this.node.snapshots.local
  }

  /**
   * Alive and suspect members by name, ourselves included. The same array until something changes;
   * a new round trip alone is no change, `member(name)` has it. After shutdown: the last view.
   */
  get members(): readonly Member[] {
    return this.node.snapshots.presentMembers()
  }

  /** Also those that failed or left and are not forgotten yet. */
  get allMembers(): readonly Member[] {
    return this.node.snapshots.allMembers()
  }

  member(name: string): Member | undefined {
    return this.node.snapshots.byName(name)
  }

  /**
   * Where another process has our name and answers to it. Then the others do not know this one: it is
   * no member, until the other is gone. Told as the warning `name-taken`.
   */
  get nameTakenBy(): Endpoint | undefined {
    return this.node.nameTakenBy
  }

  /** @internal Set while others cannot reach the address that this member advertises. */
  get addressProblem(): string | undefined {
    return this.node.ownAddress.problem
  }

  /** Local health: 0 is healthy, each point more makes our own verdicts slower. Go: `GetHealthScore`. */
  get health(): number {
    return this.node.engine.statistics().health
  }

  /** The gossip keys, live: what is added, used or removed counts from the next packet on. */
  get keyring(): Keyring | undefined {
    return this.node.prepared.security.keyring
  }

  /** How gossip is secured: `MemberLinks` are secured by the same key and label. */
  get linkSecurity(): LinkSecurity {
    return this.node.prepared.security
  }

  get settings(): Settings {
    return this.node.prepared.settings
  }

  /** Where the sockets are bound. */
  get bound(): Endpoint {
    return this.node.transport.local
  }

  /** Bytes that a message of ours may have in one packet. Larger ones cannot be broadcast. */
  get packetBudget(): number {
    const { security, settings } = this.node.prepared
    return messageBudget(security, settings.udpBufferSize) - 1
  }

  /**
   * Joins a cluster by addresses of members: `host`, `host:port`, `[v6]:port`, `name/host:port`,
   * or an SRV name. All at once, with a bound; each address has its outcome. Go: `Join`.
   * @throws MemberlistError ERR_NAME_TAKEN when another process has our name and answers to it,
   * ERR_JOIN when none was reached (`data.outcomes` says why for each),
   * ERR_CONFIG, ERR_ABORTED, ERR_TIMEOUT, ERR_CLOSED
   */
  async join(addresses: readonly string[], options: JoinOptions = {}): Promise<JoinResult> {
    this.checkPresent()
    checkJoinAddresses(addresses)
    if (options.timeoutMs !== undefined) checkTimeout(options.timeoutMs)
    return await this.joiner.join(addresses, options)
  }

  /** @internal One attempt to `join` an address that discovery lists, unless another cluster has it now. */
  async joinListed(addresses: readonly string[]): Promise<JoinResult> {
    this.checkPresent()
    return await this.joiner.join(addresses, { retry: false }, false)
  }

  /**
   * @internal Says that these addresses, `NAME/HOST:PORT`, were saved before a restart. Whoever
   * answers there is checked before it is joined, also by `join`.
   */
  restore(addresses: readonly string[], savedBy: SavedBy): void {
    this.joiner.seeds.restore(addresses, savedBy)
  }

  /**
   * @internal Joins a failed member if it is still, or again, at its address. Resolves with whether it was.
   * @throws MemberlistError if nobody answers there
   */
  async reconnect(member: FormerMember, timeoutMs: number): Promise<boolean> {
    this.checkPresent()
    return await this.joiner.reconnect(member, timeoutMs)
  }

  /** @internal Looks for proof that a join has failed because of the key or the label. Never rejects. */
  findMismatch(outcome: JoinOutcome): Promise<Mismatch | undefined> {
    return findMismatch(this.node, outcome)
  }

  /** @internal Whether the transport uses a TLS certificate that has expired. */
  get isCertificateExpired(): boolean {
    const { transport } = this.node
    return 'isCertificateExpired' in transport && transport.isCertificateExpired === true
  }

  /** @internal Follows this machine's address, for as long as all members are on this machine. */
  roam(): void {
    this.node.roaming.start()
  }

  /** @internal The first step of `join`: finds the endpoints of the addresses. Never rejects. */
  resolve(addresses: readonly string[]): Promise<readonly JoinOutcome[]> {
    return this.joiner.resolve(addresses)
  }

  /**
   * @internal For who joins with `retry: false`. If a member at one of these endpoints leaves or
   * fails within this time, its endpoint is tried like that of any seed.
   */
  addSeeds(found: readonly JoinOutcome[], durationMs: number): void {
    this.joiner.addSeeds(found, durationMs)
  }

  /**
   * @internal Looks for members that run but know nobody, as a restarted seed does until somebody
   * joins it again. It tries the join addresses and those of members that departed recently, and
   * never rejects.
   * @param doubted members that seem present, but may have been restarted unnoticed
   * @param answerMs how long they get to answer. Default: a second
   */
  search(doubted: readonly Member[] = [], answerMs?: number): Promise<void> {
    return this.joiner.search(doubted, answerMs)
  }

  /**
   * @internal For a member whose worker thread is about to be ended without `shutdown`. Node.js aborts
   * the whole process if it ends a thread that is just receiving a UDP packet.
   */
  async closePackets(): Promise<void> {
    const { transport } = this.node
    if (transport instanceof UdpTcpTransport) await transport.closePackets()
  }

  /** @internal Whether a member answers a ping by TCP, even if it has left. It never rejects. */
  async answersByStream(name: string, timeoutMs: number): Promise<boolean> {
    const { engine, exchanges, isClosed } = this.node
    const record = engine.member(bytesFromText(name))?.record
    if (isClosed || record === undefined) return false
    return await exchanges.ping(record, engine.streamPingFor(record), timeoutMs)
  }

  /** @internal Pings whichever member is at this endpoint. `answered` must not call this member. */
  echo(to: Endpoint, answered: () => void): void {
    const { engine, clock, isClosed } = this.node
    if (isClosed) return
    engine.echo(clock.now(), to, (isAnswered) => {
      if (isAnswered) answered()
    })
  }

  /**
   * Gossips a message: `retransmitMultiplier` x ceil(log10(n + 1)) copies of it go to members drawn
   * at random, and then it is forgotten. As in Go, receivers do not pass it on and may get it more
   * than once: who must reach all broadcasts again what is new to it, or shares it in `localState`.
   * A newer one of the same name replaces the older. Go: `TransmitLimitedQueue.QueueBroadcast`.
   * @returns `finished` tells what became of it; it never rejects
   * @throws MemberlistError ERR_TOO_LARGE when it fits no packet, ERR_CONFIG, ERR_CLOSED
   */
  broadcast(
    bytes: Uint8Array,
    options: { readonly name?: string | undefined } = {},
  ): { readonly finished: Promise<BroadcastOutcome> } {
    this.node.checkOpen()
    checkBytes(bytes)
    if (bytes.length > this.packetBudget) {
      throw new MemberlistError(
        'ERR_TOO_LARGE',
        `A broadcast of ${bytes.length} bytes fits no packet; ${this.packetBudget} is the most. ` +
          'Send it to each member with sendReliable, or spread a reference to it.',
        { data: { bytes: bytes.length, limit: this.packetBudget } },
      )
    }
    return { finished: this.messages.broadcast(bytes, options.name) }
  }

  /**
   * Sends the queued broadcasts now, up to 1,600 packets a second, instead of a few in each round of
   * gossip. It ends when the queue is empty, after `timeoutMs` (5 s), or if nobody else is there.
   * @returns how many broadcasts are still queued
   * @throws MemberlistError ERR_CONFIG, ERR_ABORTED, ERR_CLOSED
   */
  async flush({ timeoutMs = GOODBYE_MS, signal }: TellOptions = {}): Promise<number> {
    checkTimeout(timeoutMs)
    await this.node.flush.run(timeoutMs, signal)
    this.node.checkOpen()
    if (signal?.aborted) throw abortedError(signal, 'Sending the queued broadcasts')
    return this.node.engine.broadcasts.queued
  }

  /**
   * Sends one message to one member: by packet, which may be lost; by stream when it is too large
   * for one. Go: `SendBestEffort`.
   * @throws MemberlistError ERR_CONFIG (no bytes), ERR_UNKNOWN_MEMBER, ERR_ADDRESS, ERR_CLOSED,
   * ERR_ABORTED, ERR_UNREACHABLE (known at once), and by stream as `sendReliable`
   */
  async send(
    to: Target,
    bytes: Uint8Array,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<void> {
    this.node.checkOpen()
    checkBytes(bytes)
    const endpoint = this.endpointOf(to)
    if (bytes.length > this.packetBudget) {
      await this.messages.send(endpoint, bytes, options.signal)
      return
    }
    if (options.signal?.aborted) throw abortedError(options.signal, 'Sending')
    if (this.node.engine.sendUserMessage(this.node.clock.now(), bytes, endpoint)) return
    const { host, port } = endpoint
    throw new MemberlistError(
      'ERR_UNREACHABLE',
      `A packet to ${endpointText(host, port)} could not be sent: there is no way to it.`,
      { data: { host, port } },
    )
  }

  /**
   * Sends one message of up to 20 MiB to one member. If both have `MemberLinks`, it goes by the
   * connection that they keep, and this resolves when the other application has it. Else it takes a
   * TCP connection of its own, and this resolves when the member has read it. The messages of a burst
   * wait for their turn, and may arrive in any order. Go: `SendReliable`.
   * @throws MemberlistError ERR_UNKNOWN_MEMBER, ERR_UNREACHABLE, ERR_TIMEOUT, ERR_TOO_LARGE,
   * ERR_ABORTED, ERR_CLOSED, ERR_PROTOCOL (the member refused it), ERR_OVERLOAD (`limits.userStreams`)
   */
  async sendReliable(
    to: Target,
    bytes: Uint8Array,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<void> {
    this.node.checkOpen()
    checkBytes(bytes)
    await this.messages.send(this.endpointOf(to), bytes, options.signal)
  }

  /**
   * Pings a member once, by packet. Go: `Ping`.
   * @throws MemberlistError ERR_TIMEOUT after `probeTimeoutMs`, ERR_UNKNOWN_MEMBER, ERR_ABORTED,
   * ERR_OVERLOAD (`limits.pingsUnderWay`)
   */
  async ping(
    to: string | Member,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<{ readonly roundTripMs: number; readonly payload: Uint8Array }> {
    this.node.checkOpen()
    if (options.signal?.aborted) throw abortedError(options.signal, `Pinging ${nameOf(to)}`)
    const record = this.recordOf(nameOf(to))
    const result = await this.node.ping(record, options.signal)
    this.node.checkOpen()
    if (result?.roundTripMs !== undefined) {
      return { roundTripMs: result.roundTripMs, payload: result.payload }
    }
    const { probeTimeoutMs } = this.settings
    throw new MemberlistError(
      'ERR_TIMEOUT',
      `${record.name.text} did not answer within ${probeTimeoutMs} ms.`,
      { data: { name: record.name.text, timeoutMs: probeTimeoutMs } },
    )
  }

  /**
   * Gives this member other metadata. Resolves when it was gossiped, at once where nobody else is
   * there. Go: `UpdateNode`.
   * @throws MemberlistError ERR_TOO_LARGE (nothing changed), ERR_TIMEOUT or ERR_ABORTED (it is still
   * being told), ERR_CLOSED
   */
  async updateMeta(bytes: Uint8Array, options: TellOptions = {}): Promise<void> {
    this.checkPresent()
    await updateOwnMeta(this.node, bytes, options)
  }

  /**
   * Tells the others what this member speaks beyond memberlist: they see it as `speaks`. For what is
   * built on top, such as `@hearsay/kv`; each says its part. It takes 8 bytes of the room for metadata.
   * @throws MemberlistError ERR_TOO_LARGE (nothing changed), ERR_CLOSED
   */
  announce(speaks: Optional<Speaks>): void {
    this.checkPresent()
    announce(this.node, speaks)
  }

  /**
   * Has `leave` run a task first, while the others still listen to this member. Tasks run side by
   * side and are told their time, three fifths of that for leaving. After it, `leave` goes on.
   * Every call works while they run.
   * @returns removes the task
   */
  beforeLeave(task: (timeoutMs: number) => Promise<unknown>): () => void {
    this.leaving.tasks.add(task)
    return () => void this.leaving.tasks.delete(task)
  }

  /** @internal Like `beforeLeave`, but after those tasks: a store sends what they have written. */
  afterLeaveTasks(task: (timeoutMs: number) => Promise<unknown>): () => void {
    this.leaving.lastTasks.add(task)
    return () => void this.leaving.lastTasks.delete(task)
  }

  /**
   * Tells the others that this member leaves, so that none takes it for failed. It runs on until
   * `shutdown`. Idempotent. Go: `Leave`.
   *
   * Queued broadcasts go out first, as with `flush`, in half of `timeoutMs` at most. The warning
   * `overload` says how many are left after that.
   * @throws MemberlistError ERR_TIMEOUT when it could not be told in time, ERR_ABORTED when the signal
   * fired while it was told; it has left all the same
   */
  async leave({ timeoutMs = GOODBYE_MS, signal }: TellOptions = {}): Promise<void> {
    checkTimeout(timeoutMs)
    if (signal?.aborted) throw abortedError(signal, 'Leaving')
    await untilAborted(this.leaving.run(timeoutMs), signal, 'Leaving')
  }

  /** Stops and releases everything. Without `leave` it looks like a crash to the others. Idempotent. */
  shutdown(): Promise<void> {
    this.stopped ??= this.stop()
    return this.stopped
  }

  /** Leaves, and shuts down also where leaving fails: after `GOODBYE_MS` at the latest. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.stopped === undefined) {
      const left = this.leave().catch(() => undefined)
      await within(this.node.clock, GOODBYE_MS, left, true)
    }
    await this.shutdown()
  }

  /** How it is doing, in plain numbers: for metrics, health checks and people. */
  stats(): MemberlistStats {
    const { engine, exchanges, transport, warnings } = this.node
    const { counters } = transport
    return {
      ...engine.statistics(),
      streams: { ...exchanges.counters },
      transport: { ...counters, sendFailures: { ...counters.sendFailures } },
      rejected: { ...warnings.rejections },
    }
  }

  on<Type extends EventName>(name: Type, listener: EventListener<Type>): this {
    this.node.events.emitter.on(name, listener)
    return this
  }

  once<Type extends EventName>(name: Type, listener: EventListener<Type>): this {
    this.node.events.emitter.once(name, listener)
    return this
  }

  off<Type extends EventName>(name: Type, listener: EventListener<Type>): this {
    this.node.events.emitter.off(name, listener)
    return this
  }

  /** @internal Node's `once` and `on` of `node:events` remove their listeners by this name. */
  removeListener<Type extends EventName>(name: Type, listener: EventListener<Type>): this {
    return this.off(name, listener)
  }

  /**
   * All events from now on, in order, until shutdown or the signal. A reader that falls behind by
   * 4,096 loses the oldest and gets a warning in their place.
   */
  events(
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): AsyncIterableIterator<MemberlistEvent> {
    return this.node.events.iterate(options.signal)
  }

  private async stop(): Promise<void> {
    this.joiner.close()
    await this.node.close()
  }

  private checkPresent(): void {
    this.node.checkOpen()
    if (!this.leaving.hasLeft) return
    throw new MemberlistError('ERR_CLOSED', 'This member has left. Create another one.')
  }

  private recordOf(name: string): NodeRecord {
    const member = this.node.engine.member(bytesFromText(name))
    if (member !== undefined) return member.record
    throw new MemberlistError('ERR_UNKNOWN_MEMBER', `No member named "${name}" is known.`, {
      data: { name },
    })
  }

  private endpointOf(to: Target): Endpoint | NodeRecord {
    if (typeof to === 'string' || 'name' in to) return this.recordOf(nameOf(to))
    return checkedAddress(to, this.settings.requireNodeNames)
  }
}

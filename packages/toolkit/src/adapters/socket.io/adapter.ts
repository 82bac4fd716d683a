import {
  Adapter,
  type BroadcastOptions,
  type ClusterAdapter,
  ClusterAdapterWithHeartbeat,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
  type PrivateSessionId,
  type Room,
  type Session,
  type SocketId,
} from 'socket.io-adapter'
import type { Cluster } from '../../cluster.ts'
import { calls } from '../../common/calls.generated.ts'
import { HearsayError, messageOf } from '../../common/errors.ts'
import { every } from '../../common/timing.ts'
import { WarningInterval } from '../../common/warning-interval.ts'
import { Channel, type SubscribeOptions } from '../channel/channel.ts'
import { attempt } from '../support/attempt.ts'
import { checkHost } from '../support/check-host.ts'
import { internalsOf } from '../support/internals.ts'
import { fitName } from '../support/names.ts'
import { type ClientSocket, type EngineOwner, SocketClients } from './clients.ts'
import {
  type Broadcast,
  EVENT,
  isRecoverable,
  type Message,
  type Packet,
  SESSION,
  sendable,
  toOptions,
  toTarget,
} from './messages.ts'
import { Recovery } from './recovery.ts'
import type { SocketState } from './sessions.ts'

checkHost('socket.io-adapter')

/** The part of Socket.IO's `Namespace` that the adapter uses. */
interface Namespace {
  readonly name: string
  readonly sockets?: ReadonlyMap<SocketId, ClientSocket>
  readonly server: EngineOwner & {
    readonly encoder: { encode(packet: Packet): unknown }
    readonly opts: {
      readonly connectionStateRecovery?: false | { readonly maxDisconnectionDuration: number }
    }
  }
  eventNames(): (string | symbol)[]
}

/**
 * The maximum number of shared namespaces. Clients can open dynamic namespaces, and each uses two
 * subscriptions. A peer on version 1 of the link protocol learns of at most 65,536 subscriptions.
 */
const MAX_NAMESPACES = 30_000
/** How many namespaces are shared through each cluster. */
const namespaceCounts = new WeakMap<Cluster, number>()
const warnings = new WeakMap<Cluster, WarningInterval>()
/** The built-in adapter's methods, which act only on this server's sockets. */
const local = Adapter.prototype
const DONE = Promise.resolve()
/**
 * Options that turn off Socket.IO's heartbeats. They are not needed, because the cluster knows
 * which processes have the namespace.
 */
const NEVER = { heartbeatInterval: 2 ** 31 - 1, heartbeatTimeout: Number.POSITIVE_INFINITY }
/**
 * The timeout for replies from other servers. Socket.IO's default of 5 s is too short to detect
 * that a server has crashed.
 */
const ANSWER_MS = 15_000
/**
 * How long a server counts as new. Within this time it should have connected to all other servers.
 */
const NEW_SERVER_MS = 10_000
/** The events that a namespace emits itself, as opposed to those from `serverSideEmit`. */
const OWN_EVENTS = new Set<string | symbol>(['connect', 'connection', 'new_namespace'])
const heartbeats: ReadonlySet<MessageType> = new Set([
  MessageType.INITIAL_HEARTBEAT,
  MessageType.HEARTBEAT,
  MessageType.ADAPTER_CLOSE,
])
const SWEEP_MS = 10_000
/**
 * Flags for `fetchSockets` that ask each server to reply with one dummy socket, which is in every
 * room of that server.
 */
const ROOMS_ONLY = { timeout: ANSWER_MS, roomsOnly: true }

/** The type of `io.of(name).adapter`. */
export interface HearsayAdapter extends ClusterAdapter {
  /** The rooms of this namespace at all servers, including the room of each socket's own id. */
  allRooms(): Promise<Set<Room>>
}

/** The adapter for a namespace that cannot be shared with other servers. */
class LocalAdapter extends Adapter {
  allRooms(): Promise<Set<Room>> {
    return Promise.resolve(new Set(this.rooms.keys()))
  }
}

/**
 * Connects one namespace of a Socket.IO server with the same namespace in other processes.
 *
 * Operations such as `broadcast` must reach local sockets synchronously, as they do with the
 * built-in adapter. We override them because the base class awaits first, and the rooms or the data
 * could change meanwhile.
 */
class SharedAdapter extends ClusterAdapterWithHeartbeat {
  private readonly cluster: Cluster
  private readonly namespace: Namespace
  private readonly all: Channel<Message>
  private readonly answers: Channel<ClusterResponse>
  private readonly others = new Set<string>()
  private readonly stops: (() => void)[] = []
  private readonly clients: SocketClients
  private readonly recovery: Recovery | undefined
  /** The number of this server's last recoverable broadcast. */
  private sequence = 0
  /**
   * Whether the adapter has subscribed to the other servers' messages. Subscribing can fail, for
   * example if the process has too many subscriptions. The adapter then retries periodically.
   */
  private isConnected = false

  constructor(namespace: Namespace, cluster: Cluster) {
    super(namespace, NEVER)
    this.cluster = cluster
    this.namespace = namespace
    const { connectionStateRecovery: recovery } = namespace.server.opts
    const { node } = internalsOf(cluster)
    const { clock, memory } = node
    this.clients = node.use(SocketClients)
    if (typeof recovery === 'object') {
      const now = (): number => Math.floor(clock.wallNow())
      this.recovery = new Recovery(
        this.uid,
        recovery.maxDisconnectionDuration,
        now,
        memory.shares.adapters,
      )
    }
    const name = fitName(`socket.io:${namespace.name}`)
    this.all = new Channel(cluster, name)
    this.answers = new Channel(cluster, `socket.io:${this.uid}`)
    countNamespaces(cluster, 1)
    this.stops.push(
      () => countNamespaces(cluster, -1),
      () => this.recovery?.close(),
      this.clients.add(namespace),
      // Stop the base class's timers when the process has left the cluster, or they would keep it
      // running.
      node.closed.add(() => super.close()),
      every(clock, SWEEP_MS, () => {
        this.recovery?.sweep()
        if (this.isConnected) return
        this.recovery?.log.markGap()
        this.connect(name)
      }),
    )
    this.connect(name)
  }

  override close(): void {
    for (const stop of this.stops.splice(0)) stop()
    super.close()
  }

  /**
   * Adds a socket to rooms. Every socket joins the room of its own id when it connects, which is
   * how we notice new sockets.
   */
  override addAll(id: SocketId, rooms: Set<Room>): void {
    const socket = rooms.has(id) ? this.namespace.sockets?.get(id) : undefined
    if (socket !== undefined) this.clients.watch(socket)
    void super.addAll(id, rooms)
  }

  override broadcast(packet: Packet, options: BroadcastOptions): Promise<void> {
    const isNumbered = options.flags?.local !== true && isRecoverable(packet, options)
    const sequence = isNumbered ? ++this.sequence : undefined
    this.forward(MessageType.BROADCAST, options, { packet, sequence })
    this.deliver(packet, options, this.uid, sequence)
    return DONE
  }

  override addSockets(options: BroadcastOptions, rooms: Room[]): Promise<void> {
    this.forward(MessageType.SOCKETS_JOIN, options, { rooms })
    local.addSockets.call(this, options, rooms)
    return DONE
  }

  override delSockets(options: BroadcastOptions, rooms: Room[]): Promise<void> {
    this.forward(MessageType.SOCKETS_LEAVE, options, { rooms })
    local.delSockets.call(this, options, rooms)
    return DONE
  }

  override disconnectSockets(options: BroadcastOptions, close: boolean): Promise<void> {
    this.forward(MessageType.DISCONNECT_SOCKETS, options, { close })
    local.disconnectSockets.call(this, options, close)
    return DONE
  }

  override persistSession(state: SocketState): void {
    if (this.recovery !== undefined)
      this.send(SESSION, this.recovery.persist(state, sendable(state.data)))
  }

  override restoreSession(pid: PrivateSessionId, offset: string): Promise<Session> {
    const session = this.isConnected ? this.recovery?.restore(pid, offset) : undefined
    const { encoder } = this.namespace.server
    // Drop packets that cannot be encoded. The application's `emit` has already thrown for them.
    // Replaying them would throw again, where the application cannot catch the error.
    const missedPackets = session?.missedPackets.filter(
      (data) => attempt(() => encoder.encode({ type: EVENT, data })) !== undefined,
    )
    // The cast is needed because Socket.IO's types do not allow for a missing session.
    return Promise.resolve((session && { ...session, missedPackets }) as Session)
  }

  override fetchSockets(options: BroadcastOptions): ReturnType<ClusterAdapter['fetchSockets']> {
    return super.fetchSockets({ ...options, flags: { timeout: ANSWER_MS, ...options.flags } })
  }

  async allRooms(): Promise<Set<Room>> {
    const all = new Set(this.rooms.keys())
    const none = new Set<Room>()
    const sockets = await super.fetchSockets({ rooms: none, except: none, flags: ROOMS_ONLY })
    for (const { rooms } of sockets as { readonly rooms: Iterable<Room> }[]) {
      for (const room of rooms) all.add(room)
    }
    return all
  }

  /** Resolves at once, so that this server's clients do not wait for the other servers. */
  protected override doPublish(message: ClusterMessage): Promise<string> {
    // Send to this process too, because it may run several Socket.IO servers.
    if (!heartbeats.has(message.type)) void this.all.send(message, { self: true })
    return Promise.resolve('')
  }

  protected override doPublishResponse(requester: string, answer: ClusterResponse): Promise<void> {
    const replies = new Channel<ClusterResponse>(this.cluster, `socket.io:${requester}`)
    if (answer.type !== MessageType.FETCH_SOCKETS_RESPONSE)
      void replies.send(answer, { self: true })
    else if (replies.send(answer, { self: true, exact: true }) === false) {
      const sockets = (answer.data.sockets as Record<string, unknown>[]).map((socket) => ({
        ...socket,
        handshake: sendable(socket['handshake']),
        data: sendable(socket['data']),
      }))
      void replies.send({ ...answer, data: { ...answer.data, sockets } }, { self: true })
    }
    return Promise.resolve()
  }

  /**
   * Whether this server has a client in the namespace, or a listener for the events of
   * `serverSideEmit`.
   */
  private get hasAudience(): boolean {
    const isCustom = (event: string | symbol): boolean => !OWN_EVENTS.has(event)
    return this.sids.size > 0 || this.namespace.eventNames().some(isCustom)
  }

  /**
   * Subscribes to the other servers' messages. Never throws, because any client can trigger this
   * call by opening a namespace.
   */
  private connect(name: string): void {
    const { cluster, recovery } = this
    const { clock } = internalsOf(cluster).node
    const newUntil = clock.now() + NEW_SERVER_MS
    const stops: (() => void)[] = []
    // Log a warning when broadcasts are lost, even if connection state recovery is on. Recovery
    // helps only clients that reconnect, and those that stay connected never learn of the loss.
    const gaps: SubscribeOptions = {
      missed: () => recovery?.log.markGap(),
      isRepaired: false,
      // A new server may count a broadcast as missed if it was sent just before the server
      // subscribed. That deserves no warning while the server has no clients and no listeners.
      isHarmless: ({ reason }) =>
        reason === 'missed' && clock.now() < newUntil && !this.hasAudience,
    }
    try {
      const servers = internalsOf(cluster).presence(name, { graceMs: 0 })
      stops.push(this.all.subscribe((message) => this.receive(message), gaps))
      stops.push(this.answers.subscribe((answer) => this.onResponse(answer)))
      stops.push(servers.track(this.uid, null))
      stops.push(
        servers.on('change', ({ joined, left }) => {
          for (const uid of joined) this.addServer(uid)
          for (const uid of left) this.removeServer(uid)
        }),
      )
      for (const { key } of servers.list()) this.addServer(key)
      this.stops.push(...stops)
      this.isConnected = true
    } catch (error) {
      for (const stop of stops) stop()
      warnOfNoRoom(cluster, this.namespace.name, error)
    }
  }

  /** Asks the other servers to perform the same operation, unless it has the `local` flag. */
  private forward(type: Message['type'], options: BroadcastOptions, data: object): void {
    if (options.flags?.local !== true) this.send(type, { ...data, opts: toTarget(options) })
  }

  private send(type: Message['type'], data: object): void {
    void this.all.send({ type, data, uid: this.uid, nsp: this.namespace.name } as Message, {
      self: true,
    })
  }

  private deliver(
    packet: Packet,
    options: BroadcastOptions,
    sender: string,
    sequence: number | undefined,
  ): void {
    if (this.recovery === undefined || !isRecoverable(packet, options)) {
      local.broadcast.call(this, packet, options)
      return
    }
    const { offset, except } = this.recovery.record(packet.data, options, sender, sequence)
    const data = [...packet.data, offset]
    local.broadcast.call(this, { ...packet, data }, { ...options, except })
  }

  private receive(message: Message): void {
    if (message.uid === this.uid) return
    if (message.type === SESSION) this.recovery?.adopt(message.data)
    else if (message.type === MessageType.BROADCAST && message.data.requestId === undefined) {
      const { packet, opts, sequence } = message.data as Broadcast
      this.deliver(packet, toOptions(opts), message.uid, sequence)
    } else if (
      message.type === MessageType.FETCH_SOCKETS &&
      'roomsOnly' in { ...message.data.opts.flags }
    ) {
      const data = {
        requestId: message.data.requestId,
        sockets: [{ rooms: [...this.rooms.keys()] }],
      }
      this.publishResponse(message.uid, { type: MessageType.FETCH_SOCKETS_RESPONSE, data })
    } else {
      this.onMessage(message)
      // Socket.IO has just marked the sender as a live server, as it does for every message. Undo
      // that if the cluster does not list the sender, which may have exited.
      if (!this.others.has(message.uid)) this.removeServer(message.uid)
    }
  }

  private addServer(uid: string): void {
    if (uid === this.uid) return
    this.others.add(uid)
    this.onMessage({ type: MessageType.HEARTBEAT, uid, nsp: this.namespace.name })
  }

  private removeServer(uid: string): void {
    this.others.delete(uid)
    this.onMessage({ type: MessageType.ADAPTER_CLOSE, uid, nsp: this.namespace.name })
  }
}

function countNamespaces(cluster: Cluster, change: number): void {
  const count = (namespaceCounts.get(cluster) ?? 0) + change
  namespaceCounts.set(cluster, count)
  if (count < MAX_NAMESPACES) return
  internalsOf(cluster).warn(
    `This process has ${count} Socket.IO namespaces, so further ones reach only their own server: set cleanupEmptyChildNamespaces, or use rooms.`,
  )
}

/**
 * Warns that a namespace could not subscribe. It warns at most once a minute, because clients can
 * open any number of namespaces.
 */
function warnOfNoRoom(cluster: Cluster, name: string, error: unknown): void {
  const { clock, logger } = internalsOf(cluster).node
  if (!warnings.getOrInsert(cluster, new WarningInterval()).admit(clock.now())) return
  logger.warn(
    `The Socket.IO namespace ${JSON.stringify(name.slice(0, 100))} cannot receive messages from the other servers yet. ${messageOf(error)}`,
  )
}

/**
 * Connects the Socket.IO servers of a cluster: rooms, broadcasts, `fetchSockets`, `serverSideEmit` and
 * acknowledgements reach all of them.
 *
 * ```ts
 * const io = new Server(3000, { adapter: createAdapter(await joinCluster()) })
 * ```
 */
export function createAdapter(
  cluster: Cluster,
): (namespace: { readonly name: string }) => HearsayAdapter {
  // A common mistake is to pass the promise of `joinCluster`.
  if (!(cluster instanceof Object && 'topic' in cluster)) {
    const text = 'Socket.IO needs a cluster: `adapter: createAdapter(await joinCluster())`.'
    throw new HearsayError('ERR_CONFIG', text)
  }
  calls.check('createAdapter', arguments)
  // Socket.IO calls this function with `new`, so it cannot be an arrow function.
  function adapterOf(namespace: { readonly name: string }): HearsayAdapter {
    // Any client can trigger this call by opening a namespace, so it must not throw.
    const isFull = (namespaceCounts.get(cluster) ?? 0) >= MAX_NAMESPACES
    if (isFull || internalsOf(cluster).node.isClosed)
      return new LocalAdapter(namespace) as HearsayAdapter
    return new SharedAdapter(namespace as Namespace, cluster)
  }
  return adapterOf
}

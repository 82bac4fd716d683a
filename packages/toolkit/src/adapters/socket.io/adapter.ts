import {
  type BroadcastOptions,
  type ClusterAdapter,
  ClusterAdapterWithHeartbeat,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
} from 'socket.io-adapter'
import type { Cluster } from '../../cluster.ts'
import type { Stop } from '../../common/emitter.ts'
import { HearsayError } from '../../common/errors.ts'
import { Channel } from '../channel/channel.ts'
import { withBuffers } from '../channel/with-buffers.ts'
import { internalsOf } from '../support/internals.ts'

/** The cluster knows which processes have the namespace, so no heartbeats are needed. */
const NEVER = { heartbeatInterval: 2 ** 31 - 1, heartbeatTimeout: Number.POSITIVE_INFINITY }
/** Socket.IO's own limit is 5 s, which is too short to notice that a server has crashed. */
const ANSWER_MS = 15_000
const heartbeats: ReadonlySet<MessageType> = new Set([
  MessageType.INITIAL_HEARTBEAT,
  MessageType.HEARTBEAT,
  MessageType.ADAPTER_CLOSE,
])

/** Connects one namespace of a Socket.IO server with the same namespace at other processes. */
class HearsayAdapter extends ClusterAdapterWithHeartbeat {
  private readonly cluster: Cluster
  private readonly namespace: string
  private readonly all: Channel<ClusterMessage>
  private readonly answers: Channel<ClusterResponse>
  private readonly others = new Set<string>()
  private readonly stops: readonly Stop[]

  constructor(namespace: { readonly name: string }, cluster: Cluster) {
    super(namespace, NEVER)
    this.cluster = cluster
    this.namespace = namespace.name
    const name = `socket.io:${namespace.name}`
    this.all = new Channel(cluster, name)
    this.answers = new Channel(cluster, `socket.io:${this.uid}`)
    const servers = internalsOf(cluster).presence(name, { graceMs: 0 })
    this.stops = [
      this.all.hear((message) => {
        this.heard(message)
      }),
      this.answers.hear((answer) => {
        this.onResponse(withBuffers(answer))
      }),
      servers.track(this.uid, null),
      servers.on('change', ({ joined, left }) => {
        for (const uid of joined) this.came(uid)
        for (const uid of left) this.went(uid)
      }),
    ]
    for (const { key } of servers.list()) this.came(key)
  }

  override close(): void {
    for (const stop of this.stops) stop()
    super.close()
  }

  override fetchSockets(options: BroadcastOptions): ReturnType<ClusterAdapter['fetchSockets']> {
    return super.fetchSockets({ ...options, flags: { timeout: ANSWER_MS, ...options.flags } })
  }

  /** The clients of this server do not wait for the other servers. */
  protected override doPublish(message: ClusterMessage): Promise<string> {
    // This process may have more servers.
    if (!heartbeats.has(message.type)) this.all.send(message, { self: true })
    return Promise.resolve('')
  }

  protected override doPublishResponse(requester: string, answer: ClusterResponse): Promise<void> {
    const asking = new Channel<ClusterResponse>(this.cluster, `socket.io:${requester}`)
    asking.send(answer, { self: true })
    return Promise.resolve()
  }

  private heard(message: ClusterMessage): void {
    if (message.uid === this.uid) return
    // What goes to clients is encoded anew, so that it does not matter there.
    this.onMessage(message.type === MessageType.BROADCAST ? message : withBuffers(message))
    // Socket.IO counts every sender as a server from then on, but this one may just have ended.
    if (!this.others.has(message.uid)) this.went(message.uid)
  }

  private came(uid: string): void {
    if (uid === this.uid) return
    this.others.add(uid)
    this.onMessage({ type: MessageType.HEARTBEAT, uid, nsp: this.namespace })
  }

  private went(uid: string): void {
    this.others.delete(uid)
    this.onMessage({ type: MessageType.ADAPTER_CLOSE, uid, nsp: this.namespace })
  }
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
): (namespace: { readonly name: string }) => ClusterAdapter {
  // Often it is the promise for one.
  if (!(cluster instanceof Object && 'topic' in cluster)) {
    const text = 'Socket.IO needs a cluster: `adapter: createAdapter(await joinCluster())`.'
    throw new HearsayError('ERR_CONFIG', text)
  }
  // Socket.IO calls it with `new`, which an arrow function does not take.
  function adapterOf(namespace: { readonly name: string }): ClusterAdapter {
    return new HearsayAdapter(namespace, cluster)
  }
  return adapterOf
}

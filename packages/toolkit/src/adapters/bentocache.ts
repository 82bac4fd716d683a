import { unref } from '@hearsay/memberlist/internal'
import type { BentoCachePlugin, CacheBusMessage, CreateBusDriverResult } from 'bentocache/types'
import { calls } from '../common/calls.generated.ts'
import type { ReplicatedMap } from '../map/replicated-map.ts'
import { type Stores, Tags } from './bentocache/tags.ts'
import { Channel } from './channel/channel.ts'
import { snapshot } from './channel/snapshot.ts'
import { internalsOf } from './support/internals.ts'
import { fitName } from './support/names.ts'
import { type AdapterOptions, clusterOf } from './support/options.ts'

type Bus = ReturnType<CreateBusDriverResult['factory']>
type Message = Parameters<Bus['publish']>[1]

interface Envelope {
  /** The id of the sending bus, which ignores its own messages. */
  readonly by: string
  readonly message: CacheBusMessage
}

/**
 * A value in the replicated map of namespaces: the id of the bus that first used the namespace. If
 * the map key differs from the namespace, the full namespace is stored with the id.
 */
type FirstUse = string | readonly [by: string, namespace: string]

/**
 * Once this many namespaces are recorded, we record only the first segment of a new namespace, such
 * as `shop` for `shop:users:7`. At twice this number, we stop recording.
 */
const MAX_NAMESPACES = 1_000
const RETRY_MS = 2_000

class HearsayBus implements Bus {
  private id = ''
  private readonly stops = new Map<string, () => void>()
  private readonly options: AdapterOptions
  private readonly tags: Tags
  private retry = (): void => undefined
  private retryTimer: NodeJS.Timeout | undefined

  constructor(options: AdapterOptions, stores: Stores | undefined) {
    this.options = options
    this.tags = new Tags(stores)
  }

  setId(id: string): this {
    this.id = id
    return this
  }

  /**
   * @param retry Republishes the messages that failed. A publish fails only if this process could
   * not join the cluster.
   */
  onReconnect(retry: () => void): void {
    this.retry = retry
  }

  async publish(channel: string, given: Message): Promise<void> {
    const message = given as CacheBusMessage
    if (this.tags.intercept(message)) return
    const envelope = { by: this.id, message: snapshot(message) ?? message }
    const { all, namespaces } = await open(channel, this.options).catch((error: unknown) => {
      this.retryLater()
      throw error
    })
    await Promise.all([
      all.waitFor(all.send(envelope, { self: true })),
      this.record(namespaces, message),
    ])
  }

  async subscribe<Received extends Message>(
    channel: string,
    listener: (message: Received) => unknown,
  ): Promise<void> {
    const { all, namespaces } = await open(channel, this.options)
    const clear = (namespace: string): void => {
      listener({ type: 'clear', keys: [], namespace } as Message as Received)
    }
    /** The namespaces of the messages that have arrived. Undefined once a message was missed. */
    let heard: Set<string | undefined> | undefined = new Set()
    // After a missed message, clear every recorded namespace and its parents. The parents matter if
    // there were too many namespaces to record (see `MAX_NAMESPACES`). Clearing `shop` also clears
    // an unrecorded `shop:orders`.
    const missed = (): void => {
      heard = undefined
      const names = Array.from(namespaces, ([key, use]) => withOuterNames(namespaceOf(key, use)))
      for (const name of new Set(names.flat())) clear(name)
    }
    const stops = [
      all.subscribeWhenPossible(
        ({ by, message }) => {
          if (by === this.id) return
          if (heard !== undefined && heard.size < MAX_NAMESPACES) heard.add(message.namespace)
          this.tags.receive(channel, message, listener as (message: unknown) => unknown)
        },
        { missed },
      ),
      // When another bus records a new namespace, clear it if we may have missed its first message.
      namespaces.on('change', ({ key, value }) => {
        const namespace = namespaceOf(key, value)
        const by = typeof value === 'object' ? value[0] : value
        if (by !== this.id && heard?.has(namespace) !== true) clear(namespace)
      }),
    ]
    this.stops.set(channel, () => {
      for (const stop of stops) stop()
    })
    await all.ready()
  }

  unsubscribe(channel: string): Promise<void> {
    this.stops.get(channel)?.()
    this.stops.delete(channel)
    return Promise.resolve()
  }

  async disconnect(): Promise<void> {
    clearTimeout(this.retryTimer)
    await Promise.all(Array.from(this.stops.keys(), (channel) => this.unsubscribe(channel)))
  }

  private retryLater(): void {
    this.retryTimer ??= setTimeout(() => {
      this.retryTimer = undefined
      this.retry()
    }, RETRY_MS)
    unref(this.retryTimer)
  }

  private async record(
    namespaces: ReplicatedMap<FirstUse>,
    { namespace }: CacheBusMessage,
  ): Promise<void> {
    if (namespace === undefined || namespaces.size >= 2 * MAX_NAMESPACES) return
    const key = fitName(namespaces.size < MAX_NAMESPACES ? namespace : withOuterNames(namespace)[0])
    if (namespaces.has(key)) return
    // A failure to record the namespace is ignored, because the message is delivered anyway.
    await namespaces
      .set(key, key === namespace ? this.id : [this.id, namespace])
      .catch(() => undefined)
  }
}

function namespaceOf(key: string, use: FirstUse | undefined): string {
  return typeof use === 'object' ? use[1] : key
}

/**
 * Returns a namespace and its parents. For `shop:users:7`, these are `shop`, `shop:users` and
 * `shop:users:7`.
 */
function withOuterNames(namespace: string): string[] {
  return namespace.split(':').map((_, index, words) => words.slice(0, index + 1).join(':'))
}

async function open(channel: string, options: AdapterOptions) {
  const cluster = await clusterOf(options)
  return {
    all: new Channel<Envelope>(cluster, channel),
    /**
     * The namespaces that have appeared in messages. A cache that may have missed a message must
     * clear all its namespaces. We record them because bentocache does not tell us which ones a
     * cache has.
     */
    namespaces: internalsOf(cluster).map<FirstUse>(fitName(channel)),
  }
}

/**
 * Keeps the in-memory caches of all processes in sync. A process that may have missed a change
 * clears its own cache.
 *
 * ```ts
 * const bus = hearsayBusDriver()
 * const memory = bentostore().useL1Layer(memoryDriver()).useBus(bus)
 * const cache = new BentoCache({ default: 'memory', stores: { memory }, plugins: [bus] })
 * ```
 *
 * The driver is also a plugin. Unless it is listed under `plugins`, another process's `deleteByTag`
 * clears the whole namespace in this process's memory, including its grace values.
 */
export function hearsayBusDriver(
  options: AdapterOptions = {},
): CreateBusDriverResult & BentoCachePlugin {
  calls.check('hearsayBusDriver', arguments)
  let stores: Stores | undefined
  return {
    // Turn off bentocache's own retry timer, which would keep the process running after it has left
    // the cluster.
    options: { retryQueue: { enabled: true, retryInterval: false } },
    factory: () => new HearsayBus(options ?? {}, stores),
    register(bentocache) {
      stores = bentocache
    },
  }
}

import type { CreateBusDriverResult } from 'bentocache/types'
import { joinCluster } from '../join-cluster.ts'
import { Channel } from './channel/channel.ts'
import { internalsOf } from './support/internals.ts'

type Bus = ReturnType<CreateBusDriverResult['factory']>
type Message = Parameters<Bus['publish']>[1]

interface Said {
  /** The sending bus, which must not get it back. */
  readonly by: string
  readonly message: Message
}

class HearsayBus implements Bus {
  private id = ''
  private readonly stops = new Map<string, () => void>()

  setId(id: string): this {
    this.id = id
    return this
  }

  /** Nothing waits for it: what is published before the others can be reached is kept for them. */
  onReconnect(): void {}

  async publish(channel: string, message: Message): Promise<void> {
    const { all, namespaces } = await open(channel)
    const { namespace } = message as { readonly namespace?: string }
    if (namespace !== undefined && !namespaces.has(namespace)) {
      // Without this, the message still arrives.
      await namespaces.set(namespace, this.id).catch(() => undefined)
    }
    all.send({ by: this.id, message }, { self: true })
  }

  async subscribe<Heard extends Message>(
    channel: string,
    hear: (message: Heard) => unknown,
  ): Promise<void> {
    const { all, namespaces } = await open(channel)
    const clear = (namespace: string): void => {
      hear({ type: 'clear', keys: [], namespace } as Message as Heard)
    }
    const stops = [
      all.hear(
        ({ by, message }) => {
          if (by !== this.id) hear(message as Heard)
        },
        () => {
          for (const [namespace] of namespaces) clear(namespace)
        },
      ),
      // Its first message may have been missed.
      namespaces.on('change', ({ key, value }) => {
        if (value !== this.id) clear(key)
      }),
    ]
    this.stops.set(channel, () => {
      for (const stop of stops) stop()
    })
  }

  unsubscribe(channel: string): Promise<void> {
    this.stops.get(channel)?.()
    this.stops.delete(channel)
    return Promise.resolve()
  }

  async disconnect(): Promise<void> {
    await Promise.all(Array.from(this.stops.keys(), (channel) => this.unsubscribe(channel)))
  }
}

async function open(channel: string) {
  const cluster = await joinCluster()
  return {
    all: new Channel<Said>(cluster, channel),
    /**
     * Those that messages were about. A cache that may have missed one has to clear them, and
     * bentocache does not tell us which it has.
     */
    namespaces: internalsOf(cluster).map<string>(channel),
  }
}

/**
 * Keeps the memory caches of all processes in step. If a process may have missed a change, it clears its own.
 *
 * ```ts
 * bentostore().useL1Layer(memoryDriver()).useBus(hearsayBusDriver())
 * ```
 */
export function hearsayBusDriver(): CreateBusDriverResult {
  return { options: {}, factory: () => new HearsayBus() }
}

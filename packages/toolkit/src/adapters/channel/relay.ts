import type { Cluster } from '../../cluster.ts'
import type { Stop } from '../../common/emitter.ts'
import { type AdapterOptions, clusterOf } from '../support/options.ts'
import { Channel, type SendOptions } from './channel.ts'
import { snapshot } from './snapshot.ts'

interface RelayOptions<Message> extends AdapterOptions, Pick<SendOptions, 'self'> {
  readonly receive: (message: Message) => void
  /** Called when a message may have been missed. */
  readonly missed?: () => void
}

/**
 * A channel that can be used before the process has joined. Messages keep their order, and have the
 * content that they had when `send` was called.
 */
export class Relay<Message extends object> {
  /** Rejects if the process cannot join. */
  readonly opened: Promise<Cluster>
  private readonly self: boolean
  private readonly waiting: (() => void)[] = []
  private channel: Channel<Message> | undefined
  private stop: Stop | undefined
  private isClosed = false

  constructor(name: string, options: RelayOptions<Message>) {
    this.self = options.self ?? true
    this.opened = this.open(name, options)
  }

  /** @param fallback sent instead if the message would not arrive, or not unchanged */
  send(message: Message, fallback?: Message): void {
    if (this.isClosed) return
    if (this.channel === undefined) {
      const copy = snapshot(message, fallback !== undefined) ?? message
      this.waiting.push(() => {
        this.transmit(copy, fallback)
      })
    } else this.transmit(message, fallback)
  }

  close(): void {
    this.isClosed = true
    this.stop?.()
  }

  private transmit(message: Message, fallback: Message | undefined): void {
    const { channel, self } = this
    const exact = fallback !== undefined
    if (channel?.send(message, { self, exact }) === false && exact) channel.send(fallback, { self })
  }

  private async open(name: string, options: RelayOptions<Message>): Promise<Cluster> {
    const cluster = await clusterOf(options).catch((error: unknown) => {
      this.close()
      throw error
    })
    this.channel = new Channel(cluster, name)
    if (!this.isClosed) this.stop = this.channel.hear(options.receive, options.missed)
    for (const send of this.waiting.splice(0)) send()
    return cluster
  }
}

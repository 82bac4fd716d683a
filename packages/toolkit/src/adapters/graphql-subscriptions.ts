import { randomUUID } from 'node:crypto'
import { PubSub } from 'graphql-subscriptions'
import { Relay } from './channel/relay.ts'

interface Envelope {
  /** The id of the sending instance, which has already notified its own subscribers. */
  readonly by: string
  readonly trigger: string
  readonly payload: unknown
}

/**
 * A `PubSub` of graphql-subscriptions that reaches the subscribers of all servers.
 *
 * ```ts
 * const pubsub = new HearsayPubSub()
 * await pubsub.publish('PRICE', { price: 499 })
 * ```
 */
export class HearsayPubSub extends PubSub {
  private readonly id = randomUUID()
  private readonly relay = new Relay<Envelope>('graphql-subscriptions', {
    throws: true,
    receive: ({ by, trigger, payload }) => {
      if (by !== this.id) void super.publish(trigger, payload)
    },
  })

  override async publish(trigger: string, payload: unknown): Promise<void> {
    const sent = this.relay.publish({ by: this.id, trigger, payload })
    const publishLocally = async (): Promise<void> => await super.publish(trigger, payload)
    await Promise.all([sent, publishLocally()])
  }

  /**
   * Resolves once every later publish, on any server, will reach the listener. Like `Topic.ready`,
   * it waits only briefly for a server that does not answer.
   */
  override async subscribe(...given: Parameters<PubSub['subscribe']>): Promise<number> {
    const [id] = await Promise.all([super.subscribe(...given), this.relay.ready()])
    return id
  }
}

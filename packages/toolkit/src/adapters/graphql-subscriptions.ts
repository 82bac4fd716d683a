import { PubSub } from 'graphql-subscriptions'
import { relay } from './channel/relay.ts'

interface Said {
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
  private readonly tell = relay<Said>('graphql-subscriptions', ({ trigger, payload }) => {
    void super.publish(trigger, payload)
  })

  override async publish(trigger: string, payload: unknown): Promise<void> {
    await this.tell({ trigger, payload })
  }
}

import { randomUUID } from 'node:crypto'
import { Relay } from './channel/relay.ts'

interface Envelope {
  /** The id of the sending instance, which has already notified its own subscribers. */
  readonly by: string
  readonly type: string
  readonly detail: unknown
}

/**
 * Lets the `createPubSub` of GraphQL Yoga reach the subscribers of all servers.
 *
 * ```ts
 * const pubSub = createPubSub({ eventTarget: new HearsayEventTarget() })
 * ```
 */
export class HearsayEventTarget extends EventTarget {
  private readonly id = randomUUID()
  private readonly relay = new Relay<Envelope>('graphql-yoga', {
    throws: true,
    receive: ({ by, type, detail }) => {
      if (by !== this.id) super.dispatchEvent(new CustomEvent(type, { detail }))
    },
  })

  override dispatchEvent(event: Event): boolean {
    const { type, detail } = event as Event & { readonly detail: unknown }
    this.relay.send({ by: this.id, type, detail })
    return super.dispatchEvent(event)
  }
}

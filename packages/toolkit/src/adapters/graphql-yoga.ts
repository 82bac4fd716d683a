import { relay } from './channel/relay.ts'

interface Said {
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
  private readonly tell = relay<Said>('graphql-yoga', ({ type, detail }) => {
    super.dispatchEvent(new CustomEvent(type, { detail }))
  })

  override dispatchEvent(event: Event): boolean {
    const { type, detail } = event as Event & { readonly detail: unknown }
    void this.tell({ type, detail })
    return true
  }
}

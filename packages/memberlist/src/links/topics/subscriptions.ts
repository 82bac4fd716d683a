import { SegmentedMap } from '../../segmented-map.ts'

/**
 * This process's subscription to one topic. All its listeners on that topic share the subscription.
 */
export interface Subscription {
  readonly topic: string
  /** Later subscriptions have greater ids. */
  readonly id: number
  readonly since: number
  isActive: boolean
  /**
   * Whether the application is waiting for the peers to confirm this subscription. While it waits,
   * earlier messages are not reported as missed. The application expects only the messages that are
   * published after the confirmation.
   */
  isAwaited: boolean
}

/** The subscriptions of this process, by topic and in the order of their ids. */
export class Subscriptions {
  private readonly byTopic = new SegmentedMap<string, Subscription>()
  /** The subscriptions in id order. Ended ones are removed only once they are the majority. */
  private ordered: Subscription[] = []
  lastId = 0

  get size(): number {
    return this.byTopic.size
  }

  get(topic: string): Subscription | undefined {
    return this.byTopic.get(topic)
  }

  add(now: number, topic: string): void {
    const subscription = { topic, id: ++this.lastId, since: now, isActive: true, isAwaited: false }
    this.byTopic.set(topic, subscription)
    this.ordered.push(subscription)
  }

  remove(topic: string): Subscription | undefined {
    const subscription = this.byTopic.get(topic)
    if (subscription === undefined) return undefined
    subscription.isActive = false
    this.byTopic.delete(topic)
    if (this.ordered.length > 2 * this.size) {
      this.ordered = this.ordered.filter(({ isActive }) => isActive)
    }
    return subscription
  }

  withId(id: number): Subscription | undefined {
    const found = this.ordered.at(this.indexAfter(id - 1))
    return found?.id === id && found.isActive ? found : undefined
  }

  /** Returns the first `count` active subscriptions whose id is greater than `id`. */
  after(id: number, count: number): Subscription[] {
    const { ordered } = this
    const found: Subscription[] = []
    for (let at = this.indexAfter(id); at < ordered.length && found.length < count; at++) {
      if (ordered[at].isActive) found.push(ordered[at])
    }
    return found
  }

  private indexAfter(id: number): number {
    let low = 0
    let high = this.ordered.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.ordered[middle].id <= id) low = middle + 1
      else high = middle
    }
    return low
  }
}

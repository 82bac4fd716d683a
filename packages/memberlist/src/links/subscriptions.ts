import { SegmentedMap } from '../segmented-map.ts'

/** What this process wants to hear: one for each topic, however many listeners it has. */
export interface Subscription {
  readonly topic: string
  /** Later subscriptions have greater tickets. */
  readonly ticket: number
  readonly since: number
  isActive: boolean
}

/** The subscriptions of this process, by topic and in the order of their tickets. */
export class Subscriptions {
  private readonly byTopic = new SegmentedMap<string, Subscription>()
  /** Ended ones stay until they are the majority. */
  private ordered: Subscription[] = []
  private lastTicket = 0

  get size(): number {
    return this.byTopic.size
  }

  has(topic: string): boolean {
    return this.byTopic.has(topic)
  }

  add(now: number, topic: string): void {
    const subscription = { topic, ticket: ++this.lastTicket, since: now, isActive: true }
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

  withTicket(ticket: number): Subscription | undefined {
    const found = this.ordered.at(this.indexAfter(ticket - 1))
    return found?.ticket === ticket && found.isActive ? found : undefined
  }

  /** The first `count` of those with a greater ticket. */
  after(ticket: number, count: number): Subscription[] {
    const { ordered } = this
    const found: Subscription[] = []
    for (let at = this.indexAfter(ticket); at < ordered.length && found.length < count; at++) {
      if (ordered[at].isActive) found.push(ordered[at])
    }
    return found
  }

  private indexAfter(ticket: number): number {
    let low = 0
    let high = this.ordered.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.ordered[middle].ticket <= ticket) low = middle + 1
      else high = middle
    }
    return low
  }
}

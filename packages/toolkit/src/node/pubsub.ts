import type { GapReason, LinkNode, Run } from '@hearsay/memberlist/internal'
import { decodeValues } from '../codec/values.ts'
import type { Clock } from '../runtime/runtime.ts'
import type { KeepAlive } from './keep-alive.ts'
import { Outbox, type Published } from './outbox.ts'

/** Receives the messages of one topic. */
export interface Subscription {
  deliver(value: unknown, from: string): void
  gap(from: string, reason: GapReason): void
}

/** Publishes to all processes, and routes what arrives to the subscription of its topic. */
export class PubSub {
  private readonly subscriptions = new Map<string, Subscription>()
  private readonly outbox: Outbox
  private links: LinkNode | undefined
  private self = ''

  constructor(clock: Clock, keepAlive: KeepAlive) {
    this.outbox = new Outbox(
      {
        clock,
        send: (topic, publication, settled) => {
          if (this.links === undefined) settled(0)
          else this.links.publish(topic, publication, settled)
        },
        deliver: (topic, publication) => this.deliver(topic, this.self, publication),
      },
      keepAlive,
    )
  }

  attach(self: string, links: LinkNode): void {
    this.self = self
    this.links = links
    for (const topic of this.subscriptions.keys()) links.subscribe(topic)
  }

  /** @throws HearsayError ERR_DATA, ERR_TOO_LARGE */
  publish(topic: string, value: unknown, self: boolean): Promise<Published> {
    return this.outbox.add(topic, value, self)
  }

  /** A topic has one subscription in a node. */
  subscribe(topic: string, subscription: Subscription): void {
    this.links?.subscribe(topic)
    this.subscriptions.set(topic, subscription)
  }

  unsubscribe(topic: string): void {
    if (this.subscriptions.delete(topic)) this.links?.unsubscribe(topic)
  }

  /** Returns whether this node subscribes to the topic. */
  deliver(topic: string, from: string, run: Pick<Run, 'form' | 'count' | 'data'>): boolean {
    const subscription = this.subscriptions.get(topic)
    if (subscription === undefined) return false
    const values = decodeValues(run)
    // The sequence numbers are right, so the link is fine. Only the messages of this run are lost.
    if (values === undefined) subscription.gap(from, 'missed')
    else for (const value of values) subscription.deliver(value, from)
    return true
  }

  gap(topic: string, from: string, reason: GapReason): void {
    this.subscriptions.get(topic)?.gap(from, reason)
  }

  /** Sends what is queued, because there may be no other turn of the event loop. */
  end(): void {
    this.outbox.end()
  }
}

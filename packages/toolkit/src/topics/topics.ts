import type { GapReason } from '@hearsay/memberlist/links'
import { share } from '../codec/values.ts'
import { RESERVED } from '../common/checks.ts'
import { Named } from '../common/named.ts'
import { ownCopy } from '../common/size.ts'
import { WarningInterval } from '../common/warning-interval.ts'
import type { Feature } from '../node/feature.ts'
import type { Subscription } from '../node/messages/inbox.ts'
import type { ClusterNode } from '../node/node.ts'
import { type Gap, Topic, type TopicHost, type TopicStats } from './topic.ts'

class TopicSubscription implements Subscription {
  private readonly topic: Topic<unknown>
  private readonly isOfAdapter: boolean

  constructor(topic: Topic<unknown>, isOfAdapter: boolean) {
    this.topic = topic
    this.isOfAdapter = isOfAdapter
  }

  deliver(value: unknown, from: string, headers?: string, bytes?: number): void {
    this.topic.deliver(this.isOfAdapter ? value : share(value), from, headers, bytes)
  }

  gap(from: string, reason: GapReason): void {
    this.topic.missed({ from, reason })
  }
}

/** The topics of a process. */
export class Topics implements Feature {
  readonly totals = { published: 0, received: 0, gaps: 0 }
  private readonly byName: Named<Topic<unknown>>
  private readonly node: ClusterNode
  private readonly host: TopicHost
  private readonly warnings = new WarningInterval()

  constructor(node: ClusterNode) {
    this.node = node
    this.byName = new Named(node.clock)
    this.host = {
      publish: (name, data, self, headers) => {
        if (node.isClosed) node.checkOpen(`nothing can be published on "${name}"`)
        return node.pubsub.publish(name, data, self, headers)
      },
      setListening: (topic, isListening) =>
        isListening ? this.subscribe(topic) : this.unsubscribe(topic),
      ready: (name) => node.keepAlive.during(node.pubsub.ready(name)),
      onUnhandledGap: (name, gap) => this.onUnhandledGap(name, gap),
      nextSlice: () => node.pubsub.nextSlice(),
      member: () => node.self.name,
      failed: (what, error, name) => node.failed(what, error, { kind: 'topic', name }),
      warn: (text) => node.logger.warn(text),
      readers: new Set(),
      totals: this.totals,
      lateCalls: node.lateCalls,
      slices: node.slices,
      share: node.memory.shares.messages,
    }
  }

  get<Data>(name: string): Topic<Data> {
    const known = this.byName.get(name)
    if (known !== undefined) return known as Topic<Data>
    const topic = new Topic<unknown>(ownCopy(name), this.host)
    this.byName.keep(topic.name, topic)
    return topic as Topic<Data>
  }

  get all(): Iterable<Topic<unknown>> {
    return this.byName.values()
  }

  stats(): TopicStats[] {
    const all: TopicStats[] = []
    for (const topic of this.all) {
      const stats = topic.stats()
      if (stats.listeners + stats.published + stats.received > 0) all.push(stats)
    }
    return all
  }

  stop(): void {
    for (const end of this.host.readers) end()
  }

  /**
   * Warns that messages may have been lost on a topic that an adapter, such as Socket.IO's, uses
   * internally. The application cannot listen for `gap` events there. Its own topics cause no
   * warning, because it can listen on those.
   */
  private onUnhandledGap(name: string, { from, reason }: Gap): void {
    const { clock, logger } = this.node
    // Do not warn after we have left, since nothing is listening any more. Gaps are expected then:
    // if another process leaves at the same time, we miss its goodbye, and that counts as a gap.
    if (this.node.isClosed) return
    if (!name.startsWith(RESERVED) || !this.warnings.admit(clock.now())) return
    logger.warn(
      `Messages from ${from} on ${JSON.stringify(name)} may have been lost (${reason}), and the ` +
        'adapter cannot tell its subscribers. `stats().messages.gaps` counts these cases.',
    )
  }

  private subscribe(topic: Topic<unknown>): void {
    const { node } = this
    // For an adapter's topic, do not freeze the messages or keep the process alive. The adapter's
    // framework modifies messages, and decides itself when the process may exit.
    const isOfAdapter = topic.name.startsWith(RESERVED)
    node.checkOpen(`it cannot subscribe to "${topic.name}"`)
    node.pubsub.subscribe(topic.name, new TopicSubscription(topic, isOfAdapter), false)
    this.byName.keep(topic.name, topic)
    if (!isOfAdapter) node.keepAlive.hold()
  }

  private unsubscribe({ name }: Topic<unknown>): void {
    this.node.pubsub.unsubscribe(name)
    if (!name.startsWith(RESERVED)) this.node.keepAlive.release()
  }
}

import { share } from '../codec/values.ts'
import { RESERVED } from '../common/checks.ts'
import { Named } from '../common/named.ts'
import type { Feature } from '../node/feature.ts'
import type { ClusterNode } from '../node/node.ts'
import { Topic, type TopicStats } from './topic.ts'

/** The topics of a process. */
export class Topics implements Feature {
  private readonly byName = new Named<Topic<unknown>>()
  private readonly node: ClusterNode

  constructor(node: ClusterNode) {
    this.node = node
  }

  get<Data>(name: string): Topic<Data> {
    const known = this.byName.get(name)
    if (known !== undefined) return known as Topic<Data>
    const { node } = this
    const topic: Topic<unknown> = new Topic(name, {
      publish: (_name, data, self) => {
        if (node.isClosed) node.checkOpen(`nothing can be published on "${name}"`)
        return node.pubsub.publish(name, data, self)
      },
      setListening: (_name, isListening) =>
        isListening ? this.subscribe(topic) : this.unsubscribe(topic),
      failed: (what, error) => node.failed(what, error),
    })
    this.byName.keep(name, topic)
    return topic as Topic<Data>
  }

  stats(): TopicStats[] {
    return Array.from(this.byName.values(), (topic) => topic.stats()).filter(
      ({ listeners, published, received }) => listeners + published + received > 0,
    )
  }

  stop(): void {
    for (const topic of this.byName.values()) topic.end()
  }

  private subscribe(topic: Topic<unknown>): void {
    const { node } = this
    // An adapter's host modifies what it receives, and decides by itself when the process may end.
    const isOfAdapter = topic.name.startsWith(RESERVED)
    node.checkOpen(`nothing can be heard on "${topic.name}"`)
    node.pubsub.subscribe(topic.name, {
      deliver: (value, from) => topic.deliver(isOfAdapter ? value : share(value), from),
      gap: (from, reason) => topic.missed({ from, reason }),
    })
    this.byName.keep(topic.name, topic)
    if (!isOfAdapter) node.keepAlive.hold()
  }

  private unsubscribe({ name }: Topic<unknown>): void {
    this.node.pubsub.unsubscribe(name)
    if (!name.startsWith(RESERVED)) this.node.keepAlive.release()
  }
}

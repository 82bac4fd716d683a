import type { GapReason } from '@hearsay/memberlist/internal'
import { share } from '../codec/values.ts'
import { RESERVED } from '../common/checks.ts'
import { Named } from '../common/named.ts'
import type { Road } from '../road.ts'
import { Topic, type TopicStats } from './topic.ts'

/** The topics of a process. */
export class Topics {
  private readonly byName = new Named<Topic<unknown>>()
  private readonly road: Road
  private readonly failed: (what: string, error: unknown) => void

  constructor(road: Road, failed: (what: string, error: unknown) => void) {
    this.road = road
    this.failed = failed
  }

  get<Data>(name: string): Topic<Data> {
    const known = this.byName.get(name)
    if (known !== undefined) return known as Topic<Data>
    const { road } = this
    // Subscriptions of plugs do not keep the process alive. Their host does, if it wants to.
    const isOfPlug = name.startsWith(RESERVED)
    const topic = new Topic<unknown>(name, {
      publish: (...given) => road.publish(...given),
      setListening: (_name, isListening) => {
        if (isListening) road.checkOpen(`nothing can be heard on "${name}"`)
        this.byName.keep(name, topic)
        road.setListening(name, isListening)
        if (isOfPlug) return
        if (isListening) road.keepAlive.hold()
        else road.keepAlive.release()
      },
      failed: this.failed,
    })
    this.byName.keep(name, topic)
    return topic as Topic<Data>
  }

  deliver(name: string, from: string, value: unknown): void {
    // Host packages modify what they get.
    const isOfPlug = name.startsWith(RESERVED)
    this.byName.get(name)?.deliver(isOfPlug ? value : share(value), from)
  }

  missed(name: string, from: string, reason: GapReason): void {
    this.byName.get(name)?.missed({ from, reason })
  }

  /** Of those that it has to do with. */
  stats(): TopicStats[] {
    return Array.from(this.byName.values(), (topic) => topic.stats()).filter(
      ({ listeners, published, received }) => listeners + published + received > 0,
    )
  }

  /** This process has left. */
  end(): void {
    for (const topic of this.byName.values()) topic.end()
  }
}

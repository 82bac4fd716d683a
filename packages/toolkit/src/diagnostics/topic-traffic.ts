import { sleep } from '../common/timing.ts'
import type { ClusterNode } from '../node/node.ts'
import type { TopicStats } from '../topics/topic.ts'
import { Topics } from '../topics/topics.ts'
import { compareText, eachInSlices, FirstItems } from './slices.ts'

/** Agents ask by this name how many messages a second each topic has. */
export const TOPIC_RATES = 'hearsay:topic-rates'
/** How long a process watches its topics for that. */
export const RATE_SAMPLE_MS = 1_000
const MAX_RATES = 1_000

export interface TopicRate extends TopicStats {
  readonly publishedPerSecond: number
  readonly receivedPerSecond: number
}

/** The counters at an earlier moment. A topic that is let go takes its entry with it. */
type Sample = WeakMap<object, Pick<TopicStats, 'published' | 'received'>>

interface Change {
  readonly stats: TopicStats
  readonly published: number
  readonly received: number
}

/** Finds the busiest topics by comparing their counters at two moments, so publishing pays nothing. */
export class TopicTraffic {
  private readonly node: ClusterNode
  private readonly lastAsked: Sample = new WeakMap()
  /** Those who ask at the same time share one pass. */
  private ranking: Promise<TopicStats[]> | undefined
  private measuring: Promise<unknown> | undefined

  constructor(node: ClusterNode) {
    this.node = node
    node.requests.handle(TOPIC_RATES, () => {
      this.measuring ??= this.measure().finally(() => (this.measuring = undefined))
      return this.measuring
    })
  }

  /** The topics with the most messages since the previous call. */
  busiest(limit: number): Promise<TopicStats[]> {
    this.ranking ??= this.changes(this.lastAsked, limit)
      .then(({ items }) => items.map(({ stats }) => stats))
      .finally(() => (this.ranking = undefined))
    return this.ranking
  }

  private async measure(): Promise<{ topics: TopicRate[]; isTruncated: boolean }> {
    const { clock } = this.node
    const sample: Sample = new WeakMap()
    const startedAt = clock.now()
    await this.changes(sample, 0)
    await sleep(clock, RATE_SAMPLE_MS)
    const seconds = (clock.now() - startedAt) / 1_000
    const { items, isTruncated } = await this.changes(sample, MAX_RATES)
    const topics = items.map(({ stats, published, received }) => ({
      ...stats,
      publishedPerSecond: published / seconds,
      receivedPerSecond: received / seconds,
    }))
    return { topics, isTruncated }
  }

  /** Compares each topic with the sample, and then updates the sample. */
  private async changes(sample: Sample, limit: number): Promise<FirstItems<Change>> {
    const busiest = new FirstItems(limit, byTraffic)
    await eachInSlices(this.node.clock, this.node.use(Topics).all, (topic) => {
      const stats = topic.stats()
      if (stats.listeners + stats.published + stats.received === 0) return
      const { published = 0, received = 0 } = sample.get(topic) ?? {}
      sample.set(topic, { published: stats.published, received: stats.received })
      busiest.add({
        stats,
        published: stats.published - published,
        received: stats.received - received,
      })
    })
    return busiest
  }
}

function byTraffic(one: Change, other: Change): number {
  return (
    messagesOf(other) - messagesOf(one) ||
    other.stats.listeners - one.stats.listeners ||
    messagesOf(other.stats) - messagesOf(one.stats) ||
    compareText(one.stats.name, other.stats.name)
  )
}

function messagesOf({ published, received }: Pick<TopicStats, 'published' | 'received'>): number {
  return published + received
}

import { amount, anything, fields, flag, list, text } from '../common/shapes.ts'
import { sleep } from '../common/timing.ts'
import type { ClusterNode } from '../node/node.ts'
import type { TopicStats } from '../topics/topic.ts'
import type { Topics } from '../topics/topics.ts'
import { compareText, eachInSlices, FirstItems } from './listing.ts'
import { askEveryone } from './survey.ts'

const TOPIC_RATES = 'hearsay:topic-rates'
/** How long a process watches its topics to measure their rates. */
const RATE_SAMPLE_MS = 1_000
const MAX_RATES = 1_000

/** The traffic of one topic in the whole cluster. */
export interface TopicRate {
  readonly name: string
  /** The number of messages that are published on the topic each second. */
  readonly perSecond: number
  /**
   * The number of messages that the current members have published on the topic since they joined.
   * It can be too low, because each member reports only its busiest topics.
   */
  readonly published: number
  /** The number of members that subscribe to the topic. */
  readonly subscribers: number
}

export interface TopicRates {
  /** The topics, busiest first. */
  readonly topics: readonly TopicRate[]
  readonly isTruncated: boolean
  readonly silent: readonly string[]
}

/** One member's answer, which counts only its own messages and subscriptions. */
type MemberRates = Omit<TopicRates, 'silent'>
const isMemberRates = fields<MemberRates>({
  topics: list(fields({ name: text, perSecond: amount, published: amount, subscribers: amount })),
  isTruncated: flag,
})

/**
 * Each topic's counters at an earlier moment. An entry disappears when its topic is garbage
 * collected.
 */
type Sample = WeakMap<object, Pick<TopicStats, 'published' | 'received'>>

interface Change {
  readonly stats: TopicStats
  readonly published: number
  readonly received: number
}

/**
 * Finds the busiest topics by comparing their counters at two moments, which adds no cost to
 * publishing.
 */
export class TopicTraffic {
  private readonly node: ClusterNode
  private readonly topics: Topics
  private readonly lastAsked: Sample = new WeakMap()
  /** The ranking in progress. Concurrent callers share it. */
  private ranking: Promise<TopicStats[]> | undefined
  private measuring: Promise<unknown> | undefined

  constructor(node: ClusterNode, topics: Topics) {
    this.node = node
    this.topics = topics
    node.requests.handle(TOPIC_RATES, anything, () => {
      this.measuring ??= this.measure().finally(() => (this.measuring = undefined))
      return this.measuring
    })
  }

  /** Returns the topics with the most messages since the previous call. */
  busiest(limit: number): Promise<TopicStats[]> {
    this.ranking ??= this.changes(this.lastAsked, limit)
      .then(({ items }) => items.map(({ stats }) => stats))
      .finally(() => (this.ranking = undefined))
    return this.ranking
  }

  /**
   * Asks every member to measure its topics for a second, and waits up to `timeoutMs` beyond that
   * for the answers.
   */
  async rates(timeoutMs: number): Promise<TopicRates> {
    const sums = new Map<string, TopicRate>()
    let isTruncated = false
    const silent = await askEveryone(this.node, {
      handler: TOPIC_RATES,
      request: undefined,
      timeoutMs: RATE_SAMPLE_MS + timeoutMs,
      isAnswer: isMemberRates,
      take: (_member, answer) => {
        isTruncated ||= answer.isTruncated
        for (const { name, perSecond, published, subscribers } of answer.topics) {
          const sum = sums.get(name)
          sums.set(name, {
            name,
            perSecond: perSecond + (sum?.perSecond ?? 0),
            published: published + (sum?.published ?? 0),
            subscribers: subscribers + (sum?.subscribers ?? 0),
          })
        }
      },
    })
    const busiest = new FirstItems(MAX_RATES, byRate)
    await eachInSlices(this.node, sums.values(), (topic) => busiest.add(topic))
    return { topics: busiest.items, isTruncated: isTruncated || busiest.isTruncated, silent }
  }

  private async measure(): Promise<MemberRates> {
    const { clock } = this.node
    const sample: Sample = new WeakMap()
    const startedAt = clock.now()
    await this.changes(sample, 0)
    await sleep(clock, RATE_SAMPLE_MS)
    const seconds = (clock.now() - startedAt) / 1_000
    const { items, isTruncated } = await this.changes(sample, MAX_RATES)
    const topics = items.map(({ stats, published }) => ({
      name: stats.name,
      perSecond: published / seconds,
      published: stats.published,
      subscribers: Math.min(1, stats.listeners),
    }))
    return { topics, isTruncated }
  }

  /**
   * Returns the topics whose counters have grown most since `sample` was taken, and stores the
   * current counters in `sample`.
   */
  private async changes(sample: Sample, limit: number): Promise<FirstItems<Change>> {
    const busiest = new FirstItems(limit, byTraffic)
    await eachInSlices(this.node, this.topics.all, (topic) => {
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

function byRate(one: TopicRate, other: TopicRate): number {
  return (
    other.perSecond - one.perSecond ||
    other.subscribers - one.subscribers ||
    other.published - one.published ||
    compareText(one.name, other.name)
  )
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

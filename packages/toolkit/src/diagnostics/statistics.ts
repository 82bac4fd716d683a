import type { LinkState } from '@hearsay/memberlist/links'
import { anything } from '../common/shapes.ts'
import type { ClaimStats } from '../leases/claims/claims.ts'
import { Leasing } from '../leases/leasing.ts'
import type { LockStats } from '../leases/locks/locks.ts'
import type { SingletonStats } from '../leases/singletons/singletons.ts'
import { type LimiterStats, Limiters } from '../limiter/limiters.ts'
import { type MapStats, Maps } from '../map/maps.ts'
import type { MemoryStats } from '../node/load/memory.ts'
import type { ClusterNode } from '../node/node.ts'
import { LiveObjects } from '../objects/live-objects.ts'
import type { ObjectStats } from '../objects/stats.ts'
import { Handlers, type RequestStats } from '../requests/handlers.ts'
import { Streaming, type StreamStats } from '../streams/streaming.ts'
import type { MessageStats, TopicStats } from '../topics/topic.ts'
import { Topics } from '../topics/topics.ts'
import type { TopicTraffic } from './topic-traffic.ts'

export type { LinkState }

/**
 * Statistics of this process's activity in the cluster. Counters start when it joins, and only
 * grow. The exception is the counters of an idle topic, which may be forgotten (see `topics`).
 */
export interface ClusterStats extends RequestStats {
  /** The number of current members, including this process. */
  readonly members: number
  /** The current or most recent event loop lag of the main thread. */
  readonly lagMs: number
  /** The open connections with other processes. */
  readonly links: readonly LinkState[]
  /**
   * The topics that this process subscribes to, or on which it has published or received messages.
   * If there are more than 10,000 topics, those without listeners may be missing.
   */
  readonly topics: readonly TopicStats[]
  readonly messages: MessageStats
  readonly memory: MemoryStats
  readonly maps: MapStats
  readonly limiters: LimiterStats
  readonly claims: ClaimStats
  readonly singletons: readonly SingletonStats[]
  readonly locks: LockStats
  readonly objects: ObjectStats
  readonly streams: StreamStats
  /** The number of messages from other processes that were dropped as malformed. */
  readonly malformed: number
}

/** The name of the request with which agents fetch a process's statistics. */
export const STATISTICS = 'hearsay:stats'
/** The response to an agent lists at most this many topics, the busiest first. */
export const MAX_REPORTED_TOPICS = 1_000

/** Collects the figures of all features, for `stats()` and for agents. */
export class Statistics {
  private readonly node: ClusterNode

  constructor(node: ClusterNode, traffic: TopicTraffic) {
    this.node = node
    node.requests.handle(STATISTICS, anything, async () =>
      this.read(await traffic.busiest(MAX_REPORTED_TOPICS)),
    )
  }

  read(topics = this.node.use(Topics).stats()): ClusterStats {
    const { node } = this
    const { claims, singletons, locks } = node.use(Leasing)
    return {
      members: node.membership.members.length,
      lagMs: node.lag.ms,
      links: node.linkStates,
      malformed: node.malformed,
      memory: node.memory.stats(),
      topics,
      messages: { ...node.use(Topics).totals },
      claims: claims.stats(),
      singletons: singletons.stats(),
      locks: locks.stats(),
      objects: { ...node.use(LiveObjects).counts },
      streams: node.use(Streaming).stats(),
      maps: node.use(Maps).stats(),
      limiters: node.use(Limiters).stats(),
      ...node.use(Handlers).stats(),
    }
  }
}

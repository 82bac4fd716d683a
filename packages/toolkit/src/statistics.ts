import type { LinkState } from '@hearsay/memberlist/internal'
import type { TopicStats } from './topics/topic.ts'

export type { LinkState, TopicStats }

/** What this process does in the cluster. Counters start when it joins, and only grow. */
export interface ClusterStats {
  /** Present processes, this one included. */
  readonly members: number
  /** How long the main thread is blocked, or was last. */
  readonly lagMs: number
  /** Open connections with other processes. */
  readonly links: readonly LinkState[]
  /** The topics that it published on or subscribed to. */
  readonly topics: readonly TopicStats[]
  /** The names of its handlers. */
  readonly handlers: readonly string[]
  /** The number of questions that it asked, and that its handlers got. */
  readonly asked: number
  readonly handled: number
}

/** The name of the question by which agents ask for the statistics of a process. */
export const STATISTICS = 'hearsay:stats'
/** The number of topics in an answer to agents. */
export const TOPICS_TOLD = 1_000

/** The part of the statistics that an agent gets. */
export function toldOf(stats: ClusterStats): ClusterStats {
  return { ...stats, topics: stats.topics.slice(0, TOPICS_TOLD) }
}

import { signal } from '@preact/signals'
import type { Links, Owners, Topics } from '../api/types.ts'
import { topicRates } from '../logic/topic-rates.ts'
import { client } from './session.ts'

export interface TopicsRead {
  readonly topics: Topics
  readonly links: Links
  readonly owners: Owners
  /** Messages a second since the previous read, by topic. */
  readonly rates: ReadonlyMap<string, number>
  readonly at: number
}

/**
 * The latest data for the Topics view, or undefined before the first read. It is read only while
 * the view is open, because each read queries all members.
 */
export const topicsRead = signal<TopicsRead | undefined>(undefined)

export async function pollTopics(signal: AbortSignal): Promise<void> {
  const options = { signal, timeoutMs: 8_000 }
  const [topics, links, owners] = await Promise.all([
    client.json<Topics>('v1/topics', options),
    client.json<Links>('v1/links', options),
    client.json<Owners>('v1/owners', options),
  ])
  const at = Date.now()
  const before = topicsRead.value ?? { topics, at }
  const rates = topicRates(before.topics, topics, at - before.at)
  topicsRead.value = { topics, links, owners, rates, at }
}

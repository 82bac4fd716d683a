import type { Topics } from '../api/types.ts'

/**
 * Computes each topic's messages per second from two snapshots of the message counters. A publisher
 * that is missing from either snapshot is ignored, because a snapshot may omit a member or its
 * quiet topics.
 */
export function topicRates(before: Topics, now: Topics, elapsedMs: number): Map<string, number> {
  const earlier = new Map(before.topics.map(({ name, publishers }) => [name, publishers]))
  return new Map(
    now.topics.map(({ name, publishers }) => {
      const counts = new Map(earlier.get(name)?.map(({ member, messages }) => [member, messages]))
      const added = publishers.reduce(
        (sum, { member, messages }) =>
          sum + Math.max(0, messages - (counts.get(member) ?? messages)),
        0,
      )
      return [name, (1_000 * added) / Math.max(1, elapsedMs)]
    }),
  )
}

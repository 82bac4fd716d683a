import type { Topics } from '../api/types.ts'

/**
 * The messages a second of each topic between two readings. A publisher counts only if both have it,
 * since a reading may lack a member, or the topics that were quiet.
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

import { expect, it } from 'vitest'
import type { Memberlist } from '../../src/index.ts'
import { asGo, VirtualCluster } from './virtual-cluster.ts'

it('fetches restarted Go members back as soon as their seed answers', {
  tags: 'slow',
}, async () => {
  await using cluster = new VirtualCluster()
  async function startGoMembers(): Promise<Memberlist[]> {
    const lists: Memberlist[] = []
    for (const index of [1, 2, 3, 4]) {
      const options = { at: { host: `10.0.1.${index}`, port: 7946 }, reconnectIntervalMs: 0 }
      lists.push(await asGo(() => cluster.start(`go-${index}`, options)))
    }
    return lists
  }
  const [seed, ...others] = await startGoMembers()
  const ours = await cluster.start('ours', { reconnectIntervalMs: 30_000 })
  for (const list of [...others, ours]) await cluster.join(list, seed)
  await Promise.all([seed, ...others].map((list) => list.shutdown()))
  await cluster.until(() => ours.members.length === 1)
  await cluster.elapse(10_000)
  await startGoMembers()
  await cluster.until(() => ours.members.length > 1, 3_000)
  await cluster.elapse(7_000)
  expect(ours.members).toHaveLength(5)
})

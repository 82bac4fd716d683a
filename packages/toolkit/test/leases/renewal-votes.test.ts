import { expect, it } from 'vitest'
import { PeerLiveness } from '../../src/leases/peers/machine/liveness.ts'
import { RenewalVotes } from '../../src/leases/peers/machine/renewal-votes.ts'

it('if only acceptors that recently stalled have voted for a lease renewal, it needs the votes of all remaining acceptors, and a vote from one that has left does not count', () => {
  const statuses = { a: 'up', b: 'up', c: 'unreachable' }
  const host = { holderNow: () => 0, statusOf: (id) => statuses[id] }
  const epoch = { number: 1, lineage: 1, minimum: 1, acceptors: ['a', 'b', 'c'] }
  const votes = new RenewalVotes(host, new PeerLiveness(host), epoch)
  const vote = (from) => votes.add(from, { epoch: 1, stamp: 100, isDoubtful: true })
  vote('b')
  statuses.b = 'absent'
  expect(vote('a')).toBe(Number.NEGATIVE_INFINITY)
  expect(vote('c')).toBe(100)
})

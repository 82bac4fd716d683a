import { expect, it } from 'vitest'
import { PeerLiveness } from '../../src/leases/peers/machine/liveness.ts'
import { RenewalVotes } from '../../src/leases/peers/machine/renewal-votes.ts'

it('a lease renewal needs the votes of all remaining acceptors when every vote so far comes from an acceptor that had stalled, and ignores the vote of an acceptor that has left', () => {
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

// A virtual machine runs one process, so these tests give the vote's parts a host of their own.
import { describe, expect, it } from 'vitest'
import { type ChoiceParts, chooseAcceptors } from '../../src/leases/peers/machine/choose.ts'
import type { Host, Peer } from '../../src/leases/peers/machine/host.ts'
import { PeerLiveness } from '../../src/leases/peers/machine/liveness.ts'
import { Majority } from '../../src/leases/peers/machine/majority.ts'

/** The view of the first process. The letter of an id names its host. */
function viewOf(ids: string) {
  const all = ids.split(' ')
  const state = { now: 0, gone: [] as string[] }
  const peerOf = (id: string): Peer => {
    return { id, host: id[0], address: id, isReady: true, isLeaving: false }
  }
  const host: Partial<Host> = {
    self: all[0],
    leaseMs: 6_000,
    keepsMajority: true,
    now: () => state.now,
    holderNow: () => state.now,
    minimum: () => 1,
    peers: () => all.filter((id) => !state.gone.includes(id)).map(peerOf),
    statusOf: (id) => (state.gone.includes(id) ? 'absent' : 'up'),
    hasGivenUpJoining: () => false,
    reportOf: () => undefined,
    announceSide: () => undefined,
  }
  return { host: host as Host, state }
}

describe('with several workers on a host', () => {
  it.each([
    ['a1 a2 b1 b2 c1 c2', 'c1 c2', 'majority'],
    ['a1 a2 b1 b2 c1 c2', 'b1 b2 c1 c2', 'minority'],
    ['a1 a2 b1 b2', 'b1 b2', 'minority'],
    ['a1 a2 a3 b1 c1', 'b1 c1', 'majority'],
    ['a1 b1 c1 c2 c3', 'c1 c2 c3', 'minority'],
    // No split runs through a host.
    ['a1 a2 a3', 'a2 a3', 'majority'],
  ])('the first of %s is, without %s, in a %s', (ids, gone, side) => {
    const { host, state } = viewOf(ids)
    const majority = new Majority(host)
    majority.update()
    state.gone = gone.split(' ')
    for (; state.now < 60_000; state.now += 500) majority.update()
    expect(majority.side).toBe(side)
  })

  it.each([
    ['a1 a2 a3 a4 a5', 'a1 a2 a3'],
    ['a1 a2 a3 a4 b1', 'a1 a2 a3 a4 b1'],
    ['a1 a2 a3 a4 a5 b1 b2 b3 b4 b5 c1 c2 c3 c4 c5', 'a1 a2 a3 b1 b2 b3 c1 c2 c3'],
  ])('the acceptors of %s are %s', (ids, acceptors) => {
    const { host } = viewOf(ids)
    const parts: ChoiceParts = { host, liveness: new PeerLiveness(host), leaseLeftMs: () => 0 }
    expect(chooseAcceptors(parts, []).sort().join(' ')).toBe(acceptors)
  })
})

// What each role of the vote does with the verdict on its side. electorate.test.ts has the verdicts.
import { describe, expect, it } from 'vitest'
import { Leader } from '../../src/leases/peers/machine/leader.ts'
import { LeaseTable } from '../../src/leases/peers/machine/lease-table.ts'
import { Proposer } from '../../src/leases/peers/machine/proposer.ts'
import { Tokens } from '../../src/leases/peers/machine/tokens.ts'
import { View } from './view.ts'

const lock = { name: 'x', owner: 'b', ticket: 1, stamp: 0, leaseMs: 6_000 }

describe('the leader', () => {
  /** Asks for a claim and a lock, and says which of them the leader has recorded. */
  function ask({ host, machine, electorate, epochs }: View) {
    const table = new LeaseTable()
    const parts = { host, claims: machine.log, tokens: new Tokens(), electorate }
    const leader = new Leader(parts, epochs.current, table)
    leader.onClaim('a', { key: 'job', holder: 'call', ttlMs: 1_000, ageMs: 0, stamp: 0 })
    leader.onAcquire('b', { ...lock, waitedMs: 0, floor: 0 })
    return { claim: machine.log.get('job') !== undefined, lock: table.get('x') !== undefined }
  }
  const withProposal = () =>
    new View('a b c d e').epoch('a b c').epoch('a d e', undefined, { hasBegun: false })

  it('grants claims and locks while its side is the majority', () => {
    expect(ask(withProposal())).toEqual({ claim: true, lock: true })
  })

  it('grants nothing once its side has stopped, even if it reaches all its followers', () => {
    expect(ask(withProposal().lose('d e'))).toEqual({ claim: false, lock: false })
  })

  it('leaves a key free if too few acceptors could confirm the claim', () => {
    const view = new View('a b c').epoch('a b c').set('b', 'stuck').set('c', 'stuck')
    expect(ask(view).claim).toBe(false)
  })

  it.each([
    ['c', []],
    ['d', ['collect', 'pull', 'collect']],
  ])('whose only possible witness is c, in an epoch with the witness %s, sends %j', (id, sent) => {
    const view = new View('a b c').epoch('a b', id).set('c', 'stuck')
    view.machine.succession.advance(true)
    expect(view.sent).toEqual(sent)
  })
})

describe('a follower that is cut off from its leader', () => {
  function cutOffFor(durationMs: number) {
    const view = new View('b a').epoch('a b')
    view.machine.acceptor.install(view.epochs.current, new LeaseTable())
    return view.set('a', 'unreachable').pass(durationMs)
  }

  it.each([
    [4_500, ['renewed']],
    [5_000, []],
  ])('for %i ms answers a renewal with %j', (durationMs, sent) => {
    const view = cutOffFor(durationMs)
    view.machine.receive('b', { type: 'renew', epoch: 1, stamp: 0, leaseMs: 6_000 })
    expect(view.sent).toEqual(sent)
  })

  it('for 5 s does not vote for a grant that still arrives', () => {
    const chain = { epoch: 1, client: 'b', quorum: 2, voters: [0], route: [1] }
    const votesAfter = (durationMs: number) => {
      const view = cutOffFor(durationMs)
      view.machine.receive('a', { type: 'grant', ...lock, token: 1, chain })
      return view.sent
    }
    expect(votesAfter(0)).toEqual(['grant'])
    expect(votesAfter(5_000)).toEqual([])
  })

  it.each([
    [4_500, false],
    [5_000, true],
  ])('for %i ms is doubtful: %s', (durationMs, isDoubtful) => {
    const { machine } = cutOffFor(durationMs)
    machine.reconsider()
    expect(machine.acceptor.isDoubtful).toBe(isDoubtful)
  })

  it('proposes no epoch', () => {
    const view = cutOffFor(0)
    view.machine.succession.advance(false)
    expect(view.sent).toEqual([])
  })

  it('objects to the proposal of another process, even to a forced one', () => {
    const { succession } = cutOffFor(0).machine
    expect(succession.onCollect('c', { isForced: true }, false)).toBe(true)
  })
})

it('the second in line waits its turn again after a short outage, since the leader may be back too', () => {
  const view = new View('c a b').epoch('a b c')
  const advance = () => view.machine.succession.advance(false)
  view.listed = ['a', 'b', 'c']
  view.set('a', 'unreachable')
  advance()
  view.set('b', 'unreachable').pass(2_000)
  advance()
  view.set('b', 'up')
  advance()
  expect(view.sent).toEqual([])
  view.pass(1_000)
  advance()
  expect(view.sent).toContain('collect')
})

it.each([
  [4_499, false],
  [4_500, true],
])('a process that has stood still for %i ms is doubtful: %s', (durationMs, isDoubtful) => {
  const view = new View('a')
  view.time += durationMs
  view.machine.wake()
  expect(view.machine.acceptor.isDoubtful).toBe(isDoubtful)
})

describe.each([
  ['the first epoch', () => new View('a b c')],
  ['a recovery', () => new View('a b c a2').epoch('a2').lose('a2')],
])('the proposer of %s, to which every listed process has answered,', (_, start) => {
  function proposes(view: View) {
    const replication = {
      onOffer: () => undefined,
      prefetch: () => undefined,
      hasFetched: () => true,
    }
    const proposer = new Proposer({ ...view, replication, leaseLeftMs: () => 0 }, 2, false)
    for (const id of view.listed) proposer.onState(id, { round: 2, objects: false, end: 0 })
    proposer.advance()
    return proposer.proposal !== undefined
  }

  it('waits until a process has been silent for 8 s and its lease', () => {
    const view = start().lose('c')
    expect(proposes(view.pass(13_500))).toBe(false)
    expect(proposes(view.pass(500))).toBe(true)
  })

  it('waits until it has finished joining', () => {
    const view = start().pass(10_000)
    view.joining.add('a')
    expect(proposes(view)).toBe(false)
    view.joining.clear()
    expect(proposes(view)).toBe(true)
  })
})

describe('a process that has copied claims up to position 5, and has pulled the next page,', () => {
  const page = { claims: [], known: [], isLast: false }

  function copying(offered: number) {
    const view = new View('a b')
    const { replication } = view.machine
    replication.onOffer('b', { end: offered })
    replication.onPage('b', { ...page, after: 0, cursor: 5 })
    view.sent.length = 0
    return { view, replication }
  }

  it.each([
    { after: 5, cursor: 8, fetched: 8, sent: ['pull'] },
    { after: 0, cursor: 8, fetched: 8, sent: [] },
    { after: 0, cursor: 3, fetched: 5, sent: [] },
    { after: 6, cursor: 8, fetched: 5, sent: [] },
  ])(
    'is at $fetched after a page from $after to $cursor, and sends $sent',
    ({ after, cursor, fetched, sent }) => {
      const { view, replication } = copying(20)
      replication.onPage('b', { ...page, after, cursor })
      const has = (position: number) => replication.hasFetched('b', position)
      expect([has(fetched), has(fetched + 1), view.sent]).toEqual([true, false, sent])
    },
  )

  it('pulls again on an offer a second later, since the page may be lost', () => {
    const { view, replication } = copying(20)
    view.pass(1_000)
    replication.onOffer('b', { end: 20 })
    expect(view.sent).toEqual(['pull'])
  })

  it('pulls at once on an offer after the last page', () => {
    const { view, replication } = copying(8)
    replication.onPage('b', { ...page, after: 5, cursor: 8, isLast: true })
    replication.onOffer('b', { end: 9 })
    expect(view.sent).toEqual(['copied', 'pull'])
  })

  it.each([
    { offered: 20, isLast: true },
    { offered: 8, isLast: false },
  ])('goes on after a page up to 8 if more is to come: %o', ({ offered, isLast }) => {
    const { view, replication } = copying(offered)
    replication.onPage('b', { ...page, after: 5, cursor: 8, isLast })
    expect(view.sent).toEqual(['pull'])
  })

  it('takes no claim from a late copy of the first page', () => {
    const { view, replication } = copying(20)
    const claims = [['job', 2_000, 'call', 1, 'b', 1]]
    replication.onPage('b', { ...page, after: 0, cursor: 5, claims })
    expect(view.machine.log.size).toBe(0)
  })

  it('goes on when that page arrives after a longer one', () => {
    const { view, replication } = copying(20)
    replication.onPage('b', { ...page, after: 0, cursor: 8 })
    replication.onPage('b', { ...page, after: 5, cursor: 8 })
    expect(view.sent).toEqual(['pull'])
  })

  it.each([
    [1_005, ['pull']],
    [1_006, []],
  ])('from a log that ends at %i, prefetches with %j', (end, sent) => {
    const { view, replication } = copying(end)
    replication.prefetch('b')
    expect(view.sent).toEqual(sent)
  })
})

it('a proposer repeats its request, but not its pull, which may be answered with a long page', () => {
  const view = new View('a b').epoch('a b')
  view.machine.succession.advance(false)
  view.pass(500).machine.succession.advance(false)
  expect(view.sent).toEqual(['collect', 'pull', 'collect', 'collect', 'collect'])
})

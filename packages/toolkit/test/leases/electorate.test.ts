// Each clause of the rule for splits, as one process sees it. majority.test.ts runs whole clusters.
import { describe, expect, it, vi } from 'vitest'
import { Followers } from '../../src/leases/peers/machine/followers.ts'
import { Leader } from '../../src/leases/peers/machine/leader.ts'
import { LeaseTable } from '../../src/leases/peers/machine/lease-table.ts'
import { isHistory, isSideReport } from '../../src/leases/peers/machine/validate.ts'
import { pair, placeOf, split, View } from './view.ts'

describe('an acceptor', () => {
  it('is silent if no link reaches it, even while gossip lists it', () => {
    expect(pair().set('b', 'unreachable').electorate.silent).toEqual(['b'])
  })

  it('is not silent on our own host', () => {
    expect(new View('a1 a2').epoch('a1 a2').lose('a2').electorate.silent).toEqual([])
  })

  it('is not silent on our own host if only the epoch says where it ran', () => {
    expect(new View('a3').epoch('a1 b1').electorate.silent).toEqual(['b1'])
  })

  it('is not silent while it is blocked, until gossip suspects it', () => {
    const view = pair().set('b', 'stuck')
    expect(view.electorate.silent).toEqual([])
    view.suspected.add('b')
    expect(view.electorate.silent).toEqual(['b'])
  })

  it('is not silent with an explicit `minimum`', () => {
    expect(new View('a b', false).epoch('a b').lose('b').electorate.silent).toEqual([])
  })

  it.each([
    ['a goodbye', (view) => view.liveness.depart('b', 'left')],
    ['its `bye`', (view) => view.liveness.end('b')],
    ['a crash', (view) => view.liveness.seeEndOfLast((id) => id === 'b')],
    ['another process at its address', (view) => view.meet('b+')],
    ['an operator', (view) => view.electorate.forget('b')],
    ['another process', (view) => view.meet('a2', { ended: ['b'] })],
  ])('is not silent once %s shows its end', (_, show) => {
    const view = pair().lose('b').pass(10_000)
    show(view)
    expect(view.pass(0).side).toBe('majority')
  })

  it('stays silent after a mere failure', () => {
    const view = pair().lose('b')
    view.liveness.depart('b', 'failed')
    expect(view.electorate.silent).toEqual(['b'])
  })

  it('stays silent if a later process with its name crashes at another address', () => {
    const view = pair().lose('b').pass(1_000).meet('c').lose('c')
    view.liveness.seeEndOfLast((id) => id !== 'a')
    expect(view.electorate.silent).toEqual(['b'])
  })

  it('can be silent again if a link has worked for 3 s after its supposed end', () => {
    const view = pair()
    view.liveness.seeEnd('b')
    expect(view.pass(3_000).lose('b').electorate.silent).toEqual(['b'])
  })

  it('cannot be forgotten while a link reaches it', () => {
    const view = pair()
    expect(view.electorate.forget('b')).toBe(false)
    expect(view.lose('b').electorate.silent).toEqual(['b'])
  })

  it('has its end passed on for as long as the epoch is open', () => {
    const view = pair().lose('b')
    view.liveness.seeEnd('b')
    view.time += 3_600_000
    view.pass(0).liveness.sweep()
    expect(view.pass(0).announced.report.ended).toEqual(['b'])
    expect(view.epoch('a').announced.report.ended).toEqual([])
  })
})

describe('the choice of acceptors', () => {
  it.each([
    ['a1 a2 a3 a4 a5', 'a1 a2 a3', undefined],
    ['a b', 'a b', undefined],
    ['a1 a2 a3 a4 b1', 'a1 a2 a3 a4 b1', undefined],
    ['a1 a2 a3 a4 a5 b1 b2 b3 b4 b5', 'a1 a2 a3 a4 b1 b2 b3 b4', undefined],
    ['a b c', 'a b c', undefined],
    ['a b c d', 'a c d', 'b'],
    ['a b c d e f', 'a c d e f', 'b'],
    ['a1 a2 a3 b1 c1', 'a1 b1 c1', undefined],
    ['a1 a2 b1 b2 c1 c2', 'a1 a2 b2 c1 c2', undefined],
    ['a1 a2 a3 a4 b1 b2 b3 b4 c1 c2 c3 c4', 'a1 a2 a3 b1 b2 b3 c1 c2 c3', undefined],
    ['a1 a2 a3 b1 b2 b3 c1 c2 c3 d1 d2 d3', 'a1 a2 b1 b2 c1 c2 d1 d2 d3', undefined],
    ['a b c d e f g h i j', 'a c d e f g h i j', 'b'],
    ['a b c d e f g h i j k l m n o p', 'a f g h i j k l m', 'b'],
  ])('among %s is %s, with the witness %s', (ids, acceptors, witness) => {
    expect(new View(ids).choose()).toEqual({ acceptors, witness })
  })

  it('gives the new half of a deploy a majority, with 2 to 13 hosts and 1 to 4 workers', () => {
    const outvoted = []
    for (let half = 2; half <= 13; half++) {
      for (const workers of [1, 2, 3, 4]) {
        const hosts = [...'abcdefghijklmnopqrstuvwxyz'.slice(0, 2 * half)]
        const ids = hosts.flatMap((host) => Array.from({ length: workers }, (_, n) => host + n))
        const acceptors = split(new View(ids.join(' ')).choose().acceptors)
        const young = acceptors.filter((id) => id >= hosts[half])
        if (2 * young.length <= acceptors.length) outvoted.push([half, workers])
      }
    }
    expect(outvoted).toEqual([])
  })

  it('is three of the oldest with an explicit `minimum`, without a witness', () => {
    expect(new View('a b c d', false).choose()).toEqual({ acceptors: 'a b c', witness: undefined })
  })

  describe.each([
    ['gossip suspects it', (view, id) => view.suspected.add(id)],
    ['1.5 s have passed', (view) => view.pass(500)],
  ])('replaces a silent acceptor, which may only be busy, once %s', (_, show) => {
    it('by the witness', () => {
      const view = new View('a b c d').epoch('a c d', 'b').set('d', 'unreachable')
      expect(view.pass(1_000).choose()).toEqual({ acceptors: 'a c d', witness: 'b' })
      show(view, 'd')
      expect(view.choose()).toEqual({ acceptors: 'a b c', witness: 'd' })
    })

    it('even if all nine seats are taken', () => {
      const view = new View('a b c d e f g h i j').epoch('a c d e f g h i j', 'b')
      expect(view.set('j', 'unreachable').pass(1_000).choose().acceptors).toBe('a c d e f g h i j')
      show(view, 'j')
      expect(view.choose().acceptors).toBe('a b c d e f g h i')
    })
  })

  it('replaces a silent acceptor at once if its steps are too long for a lease', () => {
    const view = new View('a b c d').epoch('a c d', 'b').set('d', 'stuck').pass(2_000)
    expect(view.set('d', 'up').set('d', 'unreachable').choose().acceptors).toBe('a b c')
  })

  it('lets no newcomer displace a live acceptor beside one that has just fallen silent', () => {
    const view = new View('a b c').epoch('a b c').meet('d').pass(3_000).set('c', 'unreachable')
    expect(view.choose().acceptors).toBe('a b c')
    expect(view.pass(3_000).choose().acceptors).toBe('a b d')
  })

  it('keeps a silent acceptor without a replacement for 10 s, and then makes it the witness', () => {
    const view = new View('a b c').epoch('a b c').set('c', 'unreachable')
    expect(view.pass(9_500).choose()).toEqual({ acceptors: 'a b c', witness: undefined })
    expect(view.pass(500).choose()).toEqual({ acceptors: 'a b', witness: 'c' })
  })

  it.each([
    ['is silent', () => undefined],
    ['has ended', (view) => view.liveness.seeEnd('e')],
  ])('makes the number odd by dropping an acceptor that %s, and not the oldest', (_, show) => {
    const view = new View('a b c d e').epoch('a b c d e').lose('c').set('e', 'unreachable')
    show(view)
    expect(view.choose().acceptors).toBe('a b d')
  })

  it('lets a newcomer displace an acceptor once all the followers have spoken', () => {
    const view = new View('a b c').epoch('a b c').meet('d').pass(500)
    view.liveness.heard('b')
    expect(view.choose().acceptors).toBe('a b c')
    view.liveness.heard('c')
    expect(view.choose().acceptors).toBe('a c d')
  })

  it('lets a newcomer displace an acceptor after 3 s, by when a cut link would show', () => {
    const view = new View('a b c').epoch('a b c').meet('d')
    expect(view.pass(2_500).choose().acceptors).toBe('a b c')
    expect(view.pass(500).choose().acceptors).toBe('a c d')
  })

  it('adds no seat for a newcomer while a follower has not spoken', () => {
    const view = new View('a b1').epoch('a b1').pass(5_000).meet('c').pass(500)
    expect(view.choose().acceptors).toBe('a b1')
    view.liveness.heard('b1')
    expect(view.choose().acceptors).toBe('a b1 c')
  })

  it('seats only the first of two starts while that one has not spoken', () => {
    const view = new View('a').epoch('a').pass(5_000).meet('b').pass(500).meet('c')
    expect(view.choose().acceptors).toBe('a b')
  })

  it('seats neither of two starts that were met together until they have spoken', () => {
    expect(new View('a').epoch('a').meet('b c').choose().acceptors).toBe('a')
  })

  it('counts a message from the instant in which the newcomer was met', () => {
    const view = new View('a b').epoch('a b').meet('c')
    view.liveness.heard('b')
    expect(view.choose().acceptors).toBe('a b c')
  })

  it('does not count a message from before the newcomer was met', () => {
    const view = new View('a b').epoch('a b')
    view.liveness.heard('b')
    view.time += 1
    expect(view.meet('c').choose().acceptors).toBe('a b')
  })

  it('keeps an acceptor that the leader has only just met', () => {
    expect(new View('a b').meet('c').epoch('a b c').choose().acceptors).toBe('a b c')
  })

  it('lets no newcomer wait for a process that is out of reach', () => {
    const view = new View('a b').epoch('a b').set('b', 'unreachable').pass(5_000).meet('c')
    expect(view.choose().acceptors).toBe('a c')
  })

  it('lets no newcomer wait with an explicit `minimum`', () => {
    expect(new View('a b', false).epoch('a b').meet('c').choose().acceptors).toBe('a b c')
  })

  it('gives a young process its seat back at once after a silence, so that the new half keeps its majority', () => {
    const view = new View('a b c d').epoch('a b c', 'd').set('d', 'unreachable').set('d', 'up')
    expect(view.choose().acceptors).toBe('a c d')
  })

  it('takes a seat from the host that has the most, even if an acceptor elsewhere has ended', () => {
    const view = new View('a b c1 c2').epoch('a b c1')
    view.liveness.seeEnd('b')
    expect(view.set('b', 'unreachable').choose().acceptors).toBe('a b c2')
  })

  it('gives no new seat to a blocked process', () => {
    expect(new View('a b c').epoch('a b').set('c', 'stuck').choose().acceptors).toBe('a b')
  })

  it('lets neither of two hosts have most acceptors once there has been a third', () => {
    const view = new View('a1 a2 a3 b1').epoch('a1 b1', 'c1')
    expect(view.choose()).toEqual({ acceptors: 'a1 b1', witness: 'c1' })
  })

  it('drops a witness whose end was seen', () => {
    const view = new View('a b').epoch('a b', 'c')
    view.liveness.seeEnd('c')
    expect(view.choose().witness).toBeUndefined()
  })

  it('prefers a live witness to a silent one', () => {
    expect(new View('a b c d').epoch('a c d', 'e').choose().witness).toBe('b')
  })

  it.each([
    ['is silent', () => undefined],
    ['has ended', (view) => view.liveness.seeEnd('c')],
  ])('replaces a witness that %s while gossip still lists it', (_, show) => {
    const view = new View('a b c d').epoch('a b', 'c').set('c', 'unreachable').set('d', 'stuck')
    show(view)
    expect(view.choose().witness).toBe('d')
  })

  it('keeps a live witness', () => {
    const view = new View('a b c d e f g h i j k l').epoch('a d e f g h i j k', 'l')
    expect(view.choose().witness).toBe('l')
  })

  it.each(['joining', 'leaving'])('takes no witness that is %s', (state) => {
    const view = new View('a b c d e f g h i j')
    view.leaving.add('b')
    view[state].add('k')
    expect(view.meet('k').set('k', 'stuck').choose().witness).toBeUndefined()
  })
})

describe('a side', () => {
  it.each([
    ['a b c', 'a b c', undefined, 'c', 'majority'],
    ['a b c', 'a b c', undefined, 'b c', 'minority'],
    ['a b', 'a b', undefined, 'b', 'minority'],
    ['a b c', 'a b', 'c', 'b', 'majority'],
    ['a b c', 'a b', 'c', 'b c', 'minority'],
    ['c a b', 'a b', 'c', 'a b', 'minority'],
    // Hosts count only for the last resort.
    ['a1 a2 b', 'a1 a2 b', undefined, 'b', 'majority'],
    // Processes that are not acceptors count for neither side.
    ['a b c d e f g', 'a b c', 'd', 'c d e f g', 'majority'],
    ['a b c d e f g', 'a b c', 'd', 'b c', 'minority'],
  ])('of %s with the acceptors %s and the witness %s is, without %s, a %s', (...row) => {
    const [ids, acceptors, witness, lost, side] = row
    expect(new View(ids).epoch(acceptors, witness).lose(lost).pass(200_000).side).toBe(side)
  })

  it('does not count a blocked acceptor for itself', () => {
    expect(new View('a b c').epoch('a b c').set('b', 'stuck').lose('c').side).toBe('new-minority')
  })

  it('stops granting at once, and renewing after 5 s', () => {
    const view = pair().lose('b')
    expect(view.electorate.mayGrant).toBe(false)
    expect(view.pass(4_500).side).toBe('new-minority')
    expect(view.pass(500).side).toBe('minority')
  })

  it('stops, and names the silent, if it loses in a proposal that may have begun', () => {
    const view = new View('b a c d e').epoch('a b c').epoch('a d e', undefined, { hasBegun: false })
    expect(view.lose('a d e').pass(5_000).side).toBe('minority')
    expect(view.electorate.silent).toEqual(['a', 'd', 'e'])
  })

  it('tells newcomers its epoch only when it has stopped', () => {
    const view = new View('b a').epoch('a b')
    expect(view.announced.history).toBeUndefined()
    expect(view.lose('a').announced.history).toEqual(view.epochs.history)
    expect(view.epoch('a b d').announced.history).toEqual(view.epochs.history)
  })

  it('does not announce its epoch if it goes on without a silent acceptor', () => {
    expect(new View('b a c').epoch('a b c').lose('c').announced.history).toBeUndefined()
  })

  it('tells newcomers its epoch if the loss of the witness stops it', () => {
    const view = new View('b a c').epoch('a b', 'c').lose('a').lose('c')
    expect(view.announced.history).toEqual(view.epochs.history)
  })

  it('tells newcomers of a later epoch with the same silent acceptors', () => {
    const view = new View('b a').epoch('a b').lose('a').epoch('a b')
    expect(view.announced.history.current).toBe(2)
  })

  it('does not repeat a report that has not changed', () => {
    const view = pair().lose('b')
    const announceSide = vi.spyOn(view.host, 'announceSide')
    view.pass(60_000)
    expect(announceSide).not.toHaveBeenCalled()
  })

  it.each([
    [6_000, 14_000],
    [30_000, 38_000],
  ])('recovers from a silent process with a lease of %i ms after %i ms', (leaseMs, waitMs) => {
    const view = new View('a b c').epoch('a b c').meet('d', { leaseMs }).lose('d')
    expect(view.pass(waitMs - 500).mayRecover).toBe(false)
    expect(view.pass(500).mayRecover).toBe(true)
  })

  it('with most acceptors recovers after 14 s even while gossip lists the silent one', () => {
    const view = new View('a b c').epoch('a b c').set('c', 'unreachable')
    expect(view.pass(14_000).mayRecover).toBe(true)
  })

  it('never recovers as a minority', () => {
    expect(pair().lose('b').pass(60_000).mayRecover).toBe(false)
  })

  it('recovers 3 s after the end that lets it go on, by when it would know a successor', () => {
    const view = pair().lose('b').pass(60_000)
    view.liveness.seeEnd('b')
    expect(view.pass(2_500).mayRecover).toBe(false)
    expect(view.pass(500).mayRecover).toBe(true)
  })

  it('waits as long after a split of only a second', () => {
    const view = pair().lose('b').pass(1_000)
    view.liveness.seeEnd('b')
    expect(view.pass(2_500).mayRecover).toBe(false)
  })

  it('recovers at once after the end of a process that gossip has reached all the time', () => {
    const view = pair().set('b', 'unreachable').pass(60_000)
    view.liveness.seeEnd('b')
    expect(view.pass(0).mayRecover).toBe(true)
  })

  it('recovers at once after an end if it has had the majority all the time', () => {
    const view = new View('a b c').epoch('a b c').lose('c').pass(60_000)
    for (const id of ['b', 'c']) view.liveness.seeEnd(id)
    expect(view.lose('b').mayRecover).toBe(true)
  })

  it('recovers at once when a new host breaks a long tie, since nothing has ended', () => {
    expect(pair().lose('b').pass(60_000).meet('c').mayRecover).toBe(true)
  })

  it('recovers in a tie only when it has had the witness for as long as a lease can last', () => {
    const view = new View('a b').epoch('a b', 'c').lose('b').pass(60_000).meet('c')
    expect(view.pass(13_500).mayRecover).toBe(false)
    expect(view.pass(500).mayRecover).toBe(true)
  })

  it('does not count that time while gossip lists the silent acceptor', () => {
    const view = new View('a b c').epoch('a b', 'c').set('b', 'unreachable').pass(60_000)
    expect(view.lose('b').pass(13_500).mayRecover).toBe(false)
  })
})

describe('the leader of two', () => {
  const votesNeeded = (view: View, followers: number[] = []) =>
    new Leader(view, view.epochs.current, new LeaseTable()).quorumWith(followers)
  const withWitness = () => new View('a b c').epoch('a b', 'c')

  it('waits for a follower that it reaches', () => {
    expect(votesNeeded(pair(), [1])).toBe(2)
  })

  it('decides alone while its follower is blocked', () => {
    expect(votesNeeded(pair().set('b', 'stuck'))).toBe(1)
  })

  it('does not if there is a witness, with which the follower could go on', () => {
    expect(votesNeeded(withWitness().set('b', 'stuck'))).toBe(2)
  })

  it('decides alone once its follower has ended', () => {
    const view = withWitness().lose('b')
    view.liveness.seeEnd('b')
    expect(votesNeeded(view)).toBe(1)
  })

  it('decides without a silent follower only if it still reaches the witness 3 s later', () => {
    const view = withWitness().set('b', 'unreachable')
    expect(votesNeeded(view.pass(2_500))).toBe(2)
    expect(votesNeeded(view.pass(500))).toBe(1)
    view.statuses.c = 'unreachable'
    expect(votesNeeded(view)).toBe(2)
  })

  it('waits for the recovery once gossip suspects its follower, since the witness may move', () => {
    const view = withWitness().set('b', 'unreachable').pass(3_000)
    view.suspected.add('b')
    expect(votesNeeded(view)).toBe(2)
  })

  it('also waits once gossip has dropped its follower', () => {
    expect(votesNeeded(withWitness().lose('b').pass(3_000))).toBe(2)
  })

  it('does not wait if a new host has broken the tie', () => {
    expect(votesNeeded(pair().lose('b').pass(3_000).meet('c'))).toBe(1)
  })
})

describe('the last resort', () => {
  const lastOfThree = () => new View('a b c').epoch('a b c').lose('b c')

  it('applies at once in a tie', () => {
    expect(pair().lose('b').meet('c').side).toBe('majority')
  })

  it('otherwise applies after 120 s', () => {
    const view = lastOfThree().meet('d e')
    expect(view.pass(119_500).side).toBe('minority')
    expect(view.pass(500).side).toBe('majority')
  })

  it('does not start that wait again for a newcomer', () => {
    const { report } = lastOfThree().pass(120_000).announced
    expect(new View('d e').meet('a', report).epoch('a b c').side).toBe('majority')
  })

  it('needs more hosts than are silent', () => {
    expect(lastOfThree().meet('d1 d2 d3').pass(200_000).side).toBe('minority')
  })

  it('needs a new host, even in a tie against fewer hosts', () => {
    expect(new View('a b c1 c2').epoch('a b c1 c2').lose('c1 c2').side).toBe('new-minority')
  })

  it('takes no new process on the host of an acceptor for a new host', () => {
    const view = new View('a b c1 c2 c3').epoch('a b c1 c2 c3').lose('c1 c2 c3').meet('a2')
    expect(view.pass(200_000).side).toBe('minority')
  })

  it('takes no restart for a new host while most acceptors are silent', () => {
    const ids = 'c d e a1 a2 a3 b1 b2 b3'
    const view = new View(ids).epoch(ids).lose('a1 a2 a3 b1 b2 b3 e').meet('e+')
    expect(view.pass(200_000).side).toBe('minority')
    expect(view.meet('f').side).toBe('majority')
  })

  it('lets a restart break a tie, in which the other side has stopped', () => {
    expect(new View('a b c').epoch('a b c').lose('b c').meet('b+').side).toBe('majority')
  })

  it('counts a silent host that comes back with fewer workers', () => {
    const view = new View('a b1 b2 b3 b4').epoch('a b1 b2 b3 b4').lose('b1 b2 b3 b4').meet('b1+')
    expect(view.pass(120_000).side).toBe('majority')
  })

  it('does not count a process that is still joining', () => {
    const view = pair().lose('b')
    view.joining.add('c')
    expect(view.meet('c').side).toBe('new-minority')
  })

  it.each([
    [{ unmet: ['b'] }, 'majority'],
    [{ unmet: [] }, 'new-minority'],
    [{}, 'new-minority'],
  ])('in an epoch with a witness, makes a side whose newcomer reports %o a %s', (report, side) => {
    expect(new View('a b').epoch('a b', 'c').lose('b').meet('d', report).side).toBe(side)
  })

  it('hears from each process which silent acceptors it has never met', () => {
    expect(new View('d a b').lose('b').epoch('a b c').announced.report.unmet).toEqual(['c'])
  })
})

describe('a process without an epoch', () => {
  it.each([
    ['a b c', 'c', 'majority'],
    ['a b1 b2 b3 c', 'b1 b2 b3', 'majority'],
    ['a1 a2 a3 b', 'b', 'new-minority'],
  ])('among %s is, without %s, in a %s', (ids, lost, side) => {
    expect(new View(ids).lose(lost).side).toBe(side)
  })

  it('waits for a process that it knows only from gossip, and reports it as never met', () => {
    const view = new View('a').set('b', 'unreachable').meet('b')
    expect(view.side).toBe('new-minority')
    expect(view.announced.report.unmet).toEqual(['b'])
  })

  it('does not wait for a process that gossip has never listed', () => {
    const view = new View('a')
    view.liveness.heard('b')
    expect(view.pass(0).side).toBe('majority')
  })

  it('counts the host of a process whose report has not arrived', () => {
    const view = new View('a b c')
    view.host.reportOf = () => undefined
    expect(view.lose('c').side).toBe('majority')
  })

  it('counts the silent hosts that others report, but not those of its own last report', () => {
    const report = { silent: [placeOf('b')] }
    const view = new View('a1')
    view.reports.a1 = report
    expect(view.pass(0).side).toBe('majority')
    expect(view.meet('a2', report).side).toBe('new-minority')
  })

  it('passes on the end of any process', () => {
    const view = new View('a b').lose('b')
    view.liveness.seeEnd('b')
    expect(view.pass(0).announced.report.ended).toEqual(['b'])
  })

  it('announces no epoch when it stops', () => {
    expect(new View('a b').lose('b').announced.history).toBeUndefined()
  })

  it('does not wait for a process that vanished while it joined', () => {
    const view = new View('a')
    view.joining.add('b')
    expect(view.meet('b').lose('b').side).toBe('majority')
  })

  it.each([
    ['a1 a2 a3', ['b:1', 'c:1'], 'new-minority'],
    ['a b', ['c:1', 'd:1'], 'new-minority'],
    ['a b', ['c:1'], 'majority'],
    ['a b', ['c:1', 'c:2', 'c:3'], 'majority'],
  ])('among %s is, after a timeout with %j unanswered, in a %s', (ids, addresses, side) => {
    const view = new View(ids)
    Object.assign(view.search, { addresses, hasTimedOut: true })
    expect(view.pass(0).side).toBe(side)
  })

  it('tells the others of its unanswered addresses after a timeout', () => {
    const view = new View('a')
    Object.assign(view.search, { addresses: ['b:1'], hasTimedOut: true })
    expect(view.pass(0).announced.report.unanswered).toEqual(['b:1'])
  })

  it('ignores unanswered addresses with an explicit `minimum`', () => {
    const view = new View('a', false)
    Object.assign(view.search, { addresses: ['b:1'], hasTimedOut: true })
    expect(view.pass(0).side).toBe('majority')
  })

  it('ignores unanswered addresses before a timeout', () => {
    const view = new View('a')
    view.search.addresses = ['b:1']
    expect(view.pass(0).side).toBe('majority')
  })

  it('takes over the addresses of a process that has timed out, until it has tried its own', () => {
    const view = new View('a2')
    view.search.isComplete = false
    expect(view.meet('a1', { unanswered: ['b:1'] }).electorate.unanswered).toEqual(['b:1'])
    Object.assign(view.search, { addresses: ['c:1'], isComplete: true })
    expect(view.electorate.unanswered).toEqual(['c:1'])
  })

  it('stops counting addresses once it knows an epoch', () => {
    const view = new View('a')
    Object.assign(view.search, { addresses: ['b:1'], hasTimedOut: true })
    expect(view.epoch('a').electorate.unanswered).toEqual([])
  })
})

describe('beside 0.15', () => {
  it('an acceptor that we never met, in an epoch without places, is silent until it ends', () => {
    const view = new View('b').epoch('a b', undefined, { hasPlaces: false })
    expect(view.electorate.silent).toEqual(['a'])
    view.liveness.seeEndOfLast((id) => id === 'a')
    expect(view.electorate.silent).toEqual([])
  })

  it('a report stays valid if we do not know where a silent acceptor runs', () => {
    const view = new View('b').epoch('a b', undefined, { hasPlaces: false })
    expect(isSideReport(view.announced.report)).toBe(true)
  })

  it('a report has the fields that 0.15 requires', () => {
    expect(pair().lose('b').announced.report).toMatchObject({
      leaseMs: 6_000,
      silent: [{ id: 'b', host: 'b', address: 'b', leaseMs: 6_000 }],
      forgotten: [],
      ended: [],
      unanswered: [],
    })
  })

  it('its reports and epochs are valid', () => {
    const report = { leaseMs: 6_000, silent: [], forgotten: ['a'], ended: [], unanswered: [] }
    const epoch = { number: 1, acceptors: ['a'], minimum: 1, lineage: 1 }
    expect(isSideReport(report)).toBe(true)
    expect(isHistory({ open: [epoch], current: 1, established: 1 })).toBe(true)
  })
})

describe('the roll call', () => {
  /** Begins to lead the current epoch. Returns a function that calls the roll. */
  function lead({ host, machine, epochs, liveness }: View) {
    const start = { epoch: epochs.current, history: epochs.history, table: new LeaseTable() }
    const followers = new Followers(host, machine.replication, { ...start, end: 7 })
    const send = vi.spyOn(host, 'send')
    return () => {
      send.mockClear()
      followers.callRoll(liveness)
      return send.mock.calls
    }
  }

  it('covers a newcomer that was met before the epoch began, and offers no claims', () => {
    const callRoll = lead(new View('a b').meet('c').pass(500).epoch('a b'))
    expect(callRoll()).toEqual([['b', { type: 'offer', end: 0 }]])
  })

  it('is not repeated if the older of two newcomers was met last', () => {
    const view = new View('a b').epoch('a b')
    const callRoll = lead(view)
    view.meet('d').pass(500).meet('c').listed.sort()
    expect(callRoll().map(([to]) => to)).toEqual(['b', 'd'])
    expect(callRoll()).toEqual([])
  })
})

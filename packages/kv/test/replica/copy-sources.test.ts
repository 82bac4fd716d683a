// What must hold: a member reports a lost source while it lacks that source's keys, and no longer.
import { describe, expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { NumberRanges } from '../../src/replica/number-ranges.ts'
import { busySource, Copier, halfCopy, neighbourOf } from './copier.ts'

const [a2, b2] = ['a', 'b'].map(neighbourOf)
const newcomer = () => new Copier('newcomer')
const peerWith = (source, ...keys) => new Copier('peer').take(source, ...keys)
/** The report of a peer that has not finished its own copy. */
const stillCopying = { unfinished: ['source'], awaited: [] }

describe('A source that goes away is missed', () => {
  it('if it had keys, and has answered no comparison', () => {
    const source = busySource('a')
    expect(newcomer().meet(source).lose(source).lost).toEqual(['source'])
  })

  it('if its last answer ended in the middle of a leaf', () => {
    const source = busySource('a', a2)
    expect(newcomer().offer(source).take(source, 'a').lose(source).lost).toEqual(['source'])
  })

  it('if only the large new value of a key that we hold is missing', () => {
    const source = busySource('a', a2)
    const member = newcomer().take(source, a2).offer(source.write(a2))
    expect(member.hearOf(source, a2).fetch(source, 'a').lose(source).lost).toEqual(['source'])
  })

  it('if it had sent no history', () => {
    const source = busySource('a')
    expect(newcomer().offer(source, { history: undefined }).lose(source).lost).toEqual(['source'])
  })

  it('if its full history has forgotten the writer of the missing key', () => {
    const source = new Copier('source').take(new Copier('writer', 'a'), 'a')
    const member = newcomer()
    const { history } = member.state
    const origin = (_, index) => ({ originId: `${index}`, numbers: new NumberRanges([1, 1]) })
    history.merge(Array.from({ length: kvLimits.origins }, origin))
    expect(member.offer(source, { history }).lose(source).lost).toEqual(['source'])
  })

  it('if it restarts unnoticed, and answers a comparison without its keys', () => {
    const member = newcomer().offer(busySource('a'))
    expect(member.copy(new Copier('source', 'new')).lost).toEqual(['source'])
  })

  it('if it restarts unnoticed, and copies our part', () => {
    const source = busySource('a', 'b')
    const member = newcomer().offer(source).fetch(source, 'a')
    expect(member.match(new Copier('source').copy(member)).lost).toEqual(['source'])
  })

  it('even if it returns with other keys, goes away again, and a peer has those', () => {
    const { donor: member } = halfCopy()
    const emptied = new Copier('source', 'new')
    member.offer(emptied).lose(emptied).copy(peerWith(emptied, 'new'))
    expect(member.lost).toEqual(['source'])
  })

  it('unless 16 others are missed already', () => {
    const member = newcomer()
    for (let index = 0; index < 20; index++) {
      const source = new Copier(`source ${index}`, 'a')
      member.meet(source).lose(source)
    }
    expect(member.lost).toHaveLength(16)
  })
})

describe('A source that goes away is not missed', () => {
  it('if it was empty', () => {
    const source = new Copier('source')
    expect(newcomer().write('new').meet(source).lose(source).lost).toEqual([])
  })

  it('if we had copied it, although it has written since', () => {
    const source = busySource('a')
    expect(newcomer().copy(source).meet(source.write('b')).lose(source).lost).toEqual([])
  })

  it('if it has handed over its keys before any comparison', () => {
    const source = busySource('a')
    expect(newcomer().meet(source).take(source, 'a').lose(source).lost).toEqual([])
  })

  it('if all its writes have arrived, although we have replaced one', () => {
    const source = new Copier('source', 'a')
    expect(newcomer().offer(source).take(source, 'a').write('a').lose(source).lost).toEqual([])
  })

  it('if it has pushed the offered leaves, while we wrote other keys', () => {
    const source = busySource('a')
    expect(newcomer().offer(source).take(source, 'a').write('new').lose(source).lost).toEqual([])
  })

  it('if its large value has arrived after the last leaf', () => {
    const source = busySource('a', a2)
    const member = newcomer().offer(source).hearOf(source, a2).fetch(source, 'a')
    expect(member.take(source, a2).lose(source).lost).toEqual([])
  })
})

describe('A running source', () => {
  it('is awaited until it is copied', () => {
    const source = busySource('a')
    const member = newcomer().offer(source)
    expect(member.awaited).toEqual(['source'])
    expect(member.copy(source).awaited).toEqual([])
  })

  it('is not reported as lost when a comparison starts over', () => {
    const source = busySource('a')
    expect(newcomer().offer(source).offer(source).lost).toEqual([])
  })

  it('is reported as unfinished until all its writes have arrived', () => {
    const source = new Copier('source', 'a')
    const member = newcomer().offer(source)
    expect(member.sources.unfinished()).toEqual(['source'])
    expect(member.take(source, 'a').sources.unfinished()).toEqual([])
  })

  it('is not reported as unfinished again in later comparisons', () => {
    const source = busySource('a')
    expect(newcomer().copy(source).offer(source.write('b')).sources.unfinished()).toEqual([])
  })
})

describe('The wait for a lost source ends', () => {
  it('when a peer has supplied the rest, although keys were overwritten', () => {
    const { source, donor: member } = halfCopy()
    expect(member.copy(new Copier('peer').copy(source).write('c')).lost).toEqual([])
  })

  it('when the same process is copied after all, although a tombstone has ended', () => {
    const { source, donor: member } = halfCopy()
    expect(member.copy(source.drop('d')).lost).toEqual([])
  })

  it('when the rest arrives from a peer that had failed to supply it before', () => {
    const { source, donor: member } = halfCopy()
    const peer = peerWith(source, 'a', 'b')
    expect(member.copy(peer).copy(peer.take(source, 'c', 'd')).lost).toEqual([])
  })

  it('at any peer, if we had started with keys in every offered leaf', () => {
    const source = busySource('a')
    const member = newcomer().take(source, 'a').offer(source.write('a')).lose(source)
    expect(member.copy(peerWith(member, 'a'), stillCopying).lost).toEqual([])
  })

  it('at any peer, if all leaves and large values have arrived', () => {
    const source = busySource('a', a2)
    const member = newcomer().write('new').offer(source).hearOf(source, a2).fetch(source, 'a')
    expect(member.lose(source).copy(peerWith(source, a2), stillCopying).lost).toEqual([])
  })

  it('only once the peer has finished its own copy, if the source made no offer', () => {
    const source = busySource('a', 'b')
    const member = newcomer().meet(source).lose(source)
    const peer = new Copier('peer').offer(source).fetch(source, 'a')
    expect(member.copy(peer).lost).toEqual(['source'])
    expect(member.copy(peer.copy(source).write('new')).lost).toEqual([])
  })

  it('when an operator dismisses it', () => {
    const { donor: member } = halfCopy()
    expect(member.sources.dismiss('source')).toBe(true)
    expect(member.lost).toEqual([])
  })
})

describe('The wait for a lost source goes on', () => {
  it('beside a peer that has the same part and does not know it', () => {
    const { source, donor: member } = halfCopy()
    expect(member.copy(peerWith(source, 'a', 'b')).lost).toEqual(['source'])
  })

  it("when that peer's new writes fill the missing leaves", () => {
    const source = busySource('a', 'b')
    const member = newcomer().offer(source).fetch(source, 'a').lose(source)
    const peer = peerWith(source, 'a')
    expect(member.copy(peer).copy(peer.write(b2)).lost).toEqual(['source'])
  })

  it('when a peer that was empty gets new writes', () => {
    const [source, peer] = [busySource('a'), new Copier('peer')]
    const member = newcomer().meet(source).lose(source).match(peer)
    expect(member.copy(peer.write('new')).lost).toEqual(['source'])
  })

  it('while a large value is missing', () => {
    const source = busySource('a', a2)
    const member = newcomer().offer(source).hearOf(source, a2).fetch(source, 'a').lose(source)
    expect(member.copy(peerWith(source, 'a')).lost).toEqual(['source'])
  })

  it.each([
    ['the first comparison', (member, source) => member.offer(source).take(source, 'a')],
    [
      'an earlier comparison',
      (member, source) => member.offer(source).take(source, 'a').offer(source),
    ],
    ['the copy that we copied', (member, source, peer) => member.copy(peer).offer(source)],
  ])('beside an unfinished peer, if %s ended in the middle of a leaf', (_, begin) => {
    const source = busySource('a', a2)
    const peer = new Copier('peer').offer(source).take(source, 'a')
    expect(begin(newcomer(), source, peer).lose(source).copy(peer).lost).toEqual(['source'])
  })
})

describe('A member that has lost a source', () => {
  it('looks for the keys once more at a peer that it had copied before', () => {
    const source = busySource('a', a2)
    const peer = peerWith(source, 'a')
    const member = newcomer().copy(peer).meet(source).lose(source)
    expect(member.match(peer).awaited).toEqual(['peer'])
    expect(member.copy(peer, stillCopying).awaited).toEqual([])
  })

  it('compares even with peers whose checksums are equal, until the wait ends', () => {
    const { sources } = halfCopy().donor
    expect(sources.wantsReports).toBe(true)
    sources.dismiss('source')
    expect(sources.wantsReports).toBe(false)
  })
})

describe('A member that has copied a half copy', () => {
  it('misses the same source', () => {
    expect(newcomer().copy(halfCopy().donor).lost).toEqual(['source'])
  })

  it('misses a source whose crash its donor has not noticed yet', () => {
    const source = busySource('a', 'b')
    const donor = new Copier('donor').offer(source).fetch(source, 'a')
    expect(newcomer().copy(donor).lost).toEqual(['source'])
  })

  it('passes the wait on to the next member', () => {
    expect(new Copier('next').copy(newcomer().copy(halfCopy().donor)).lost).toEqual(['source'])
  })

  it('does not wait if its donor was ready before the loss', () => {
    const { donor } = halfCopy()
    donor.sources.isWaiting = false
    expect(newcomer().copy(donor).lost).toEqual([])
  })

  it("does not wait if nobody has asked it to, as in an application's maps", () => {
    const member = newcomer()
    member.sources.isWaiting = false
    expect(member.copy(halfCopy().donor).lost).toEqual([])
  })

  it('keeps asking its peers whether the wait is over', () => {
    expect(newcomer().copy(halfCopy().donor).sources.wantsReports).toBe(true)
  })

  it('asks its donor again when a member leaves, which may have handed over the rest', () => {
    const [{ donor }, other] = [halfCopy(), new Copier('other')]
    const member = newcomer().copy(donor)
    expect(member.awaited).toEqual([])
    expect(member.meet(other).lose(other).awaited).toEqual(['donor'])
  })

  it('keeps waiting when its donor goes away', () => {
    const { donor } = halfCopy()
    expect(newcomer().copy(donor).lose(donor).lost).toEqual(['source'])
  })

  it('stays dismissed although its donor has not been told yet', () => {
    const { donor } = halfCopy()
    const member = newcomer().copy(donor)
    expect(member.sources.dismiss('source')).toBe(true)
    expect(member.copy(donor).lost).toEqual([])
  })

  it("is complete as soon as the source's large values have arrived", () => {
    const { source, donor } = halfCopy()
    const member = newcomer().copy(donor).offer(source).take(source, 'c', 'd').match(source)
    expect(member.lost).toEqual([])
    expect(member.awaited).toEqual([])
  })

  it('is complete if the source hands over the rest and leaves', () => {
    const { source, donor } = halfCopy()
    expect(newcomer().copy(donor).meet(source).take(source, 'c', 'd').lose(source).lost).toEqual([])
  })

  it.each([
    ['no keys', () => new Copier('source')],
    ['the same half', (donor) => new Copier('source').copy(donor)],
    ['keys that have not arrived', () => busySource('c')],
  ])('stays unfinished if the source returns and leaves with %s', (_, restart) => {
    const { donor } = halfCopy()
    const source = restart(donor)
    expect(newcomer().copy(donor).meet(source).lose(source).sources.unfinished()).toEqual([
      'source',
    ])
  })
})

describe('In an ordinary scale-up, a member does not wait', () => {
  it('for a write that its donor is fetching from another new member', () => {
    const donor = new Copier('donor', 'a', 'b').offer(new Copier('other', 'new'))
    expect(newcomer().copy(donor).lost).toEqual([])
  })
})

describe("A member's report of the sources that it has copied", () => {
  const source = busySource('a')

  it('covers the period in which it kept up with a source', () => {
    const member = newcomer().copy(source).wait(8_000).match(source).wait(8_000).match(source)
    expect(member.sources.copied()).toEqual([{ name: 'source', firstMs: 16_000, lastMs: 0 }])
  })

  it('does not cover a long gap, in which the source may have lost keys', () => {
    const member = newcomer().copy(source).wait(3_600_000).match(source)
    expect(member.sources.copied()).toEqual([{ name: 'source', firstMs: 0, lastMs: 0 }])
  })

  it('leaves out a source that was still empty', () => {
    expect(newcomer().match(new Copier('source')).sources.copied()).toEqual([])
  })

  it('leaves out a source that has returned with other keys', () => {
    expect(newcomer().copy(source).lose(source).meet(busySource('b')).sources.copied()).toEqual([])
  })

  it('is empty while the member itself lacks the keys of a lost source', () => {
    const other = new Copier('other', 'b')
    expect(newcomer().copy(source).meet(other).lose(other).sources.copied()).toEqual([])
  })

  it('does not grow with the number of deploys', () => {
    const member = newcomer().take(source, 'a')
    for (let index = 0; index < 300; index++) {
      const other = { name: `${index}`, state: source.state }
      member.match(other).lose(other)
    }
    expect(member.sources.copied()).toHaveLength(256)
  })
})

describe('A peer that reports having copied a lost source', () => {
  const source = busySource('a', 'b')
  const inStep = { name: 'source', firstMs: 60_000, lastMs: 1_000 }
  const covered = (member, report) => member.lose(source).wait(1_000).sources.coveredBy([report])
  const withNewestWrite = (changes) => newcomer().offer(source, changes).take(source, 'b')

  it('replaces it if the two were in step at the time of the offer', () => {
    expect(covered(withNewestWrite(), inStep)).toEqual(['source'])
  })

  it.each([
    ['met the source only after the offer', { firstMs: 500, lastMs: 0 }],
    ['had long been cut off from the source', { lastMs: 30_000 }],
  ])('does not replace it if the peer %s', (_, period) => {
    expect(covered(withNewestWrite(), { ...inStep, ...period })).toEqual([])
  })

  it.each([
    ['made no offer', () => newcomer().meet(source)],
    ['sent no history', () => withNewestWrite({ history: undefined })],
    ['may have sent its newest write to nobody', () => newcomer().offer(source).take(source, 'a')],
  ])('does not replace it if the source %s', (_, begin) => {
    expect(covered(begin(), inStep)).toEqual([])
  })
})

import { describe, expect, it } from 'vitest'
import { Copier, halfCopy } from './copier.ts'

describe('A member that has copied a half copy', () => {
  function inherit() {
    const { source, donor } = halfCopy()
    return { source, donor, member: new Copier('member').copy(donor) }
  }

  it('keeps waiting beside another copy of that half', () => {
    const { donor, member } = inherit()
    expect(member.copy(new Copier('sibling').copy(donor)).lost).toEqual(['source'])
  })

  it('keeps waiting beside a peer that has only new writes', () => {
    expect(inherit().member.copy(new Copier('peer', 'new')).lost).toEqual(['source'])
  })

  it('keeps waiting beside an empty peer, while its own first values are still under way', () => {
    const member = new Copier('member').offer(halfCopy().donor)
    expect(member.copy(new Copier('peer')).lost).toEqual(['source'])
  })

  it('stops waiting when the source is dismissed at the donor alone', () => {
    const { donor, member } = inherit()
    donor.sources.dismiss('source')
    expect(member.copy(donor).lost).toEqual([])
  })

  it('waits until it has fetched the rest that the donor has got meanwhile', () => {
    const { source, donor, member } = inherit()
    expect(member.offer(donor.copy(source)).lost).toEqual(['source'])
    expect(member.copy(donor).lost).toEqual([])
  })

  it('is complete once it has copied a peer with all keys', () => {
    const { source, member } = inherit()
    expect(member.copy(new Copier('peer').copy(source)).sources.unfinished()).toEqual([])
  })

  it('stops waiting, but stays unfinished, when the donor stops waiting', () => {
    const { donor, member } = inherit()
    donor.sources.isWaiting = false
    expect(member.copy(donor).lost).toEqual([])
    expect(member.sources.unfinished()).toEqual(['source'])
  })
})

it('a source that restarts empty, and copies a half of its own keys, misses the rest', () => {
  expect(new Copier('source').copy(halfCopy().donor).lost).toEqual(['source'])
})

it('an old loss at a donor that names no wait does not hold up a new member', () => {
  const member = new Copier('member').copy(halfCopy().donor, { awaited: [] })
  expect(member.lost).toEqual([])
  expect(member.sources.unfinished()).toEqual(['source'])
})

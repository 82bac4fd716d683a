import { describe, expect, it } from 'vitest'
import { busySource, Copier, halfCopy } from './copier.ts'

describe('After a restart, a member with a half copy', () => {
  it('still waits for its source, also after a second restart', () => {
    expect(halfCopy().donor.restart().restart().lost).toEqual(['source'])
  })

  it('waits for the source that was still sending when the member crashed', () => {
    const source = busySource('a', 'b', 'c', 'd')
    const member = new Copier('member').offer(source).fetch(source, 'a')
    expect(member.restart().lost).toEqual(['source'])
  })

  it('waits for a source that went away before its first answer', () => {
    const source = busySource('a')
    expect(new Copier('member').meet(source).lose(source).restart().lost).toEqual(['source'])
  })

  it('keeps waiting beside a peer that takes the same half for the whole', () => {
    const { source, donor } = halfCopy()
    const peer = new Copier('peer').take(source, 'a', 'b')
    expect(donor.restart().copy(peer).lost).toEqual(['source'])
  })

  it('makes a new member wait too', () => {
    expect(new Copier('member').copy(halfCopy().donor.restart()).lost).toEqual(['source'])
  })

  it('is complete once it has copied the source, which has restarted too', () => {
    const { source, donor } = halfCopy()
    expect(donor.restart().copy(source.restart()).lost).toEqual([])
  })

  it('leaves no mark on its disk once it is complete', () => {
    const { source, donor } = halfCopy()
    expect(donor.restart().copy(source).write().disk.meta.has('copy')).toBe(false)
  })

  it('does not wait for a source that was dismissed', () => {
    const { donor } = halfCopy()
    donor.restart().sources.dismiss('source')
    expect(donor.restart().lost).toEqual([])
  })

  it('still waits if the disk had refused the first batch with the mark', () => {
    const { donor } = halfCopy()
    donor.replica.refused(donor.at, [donor.replica.batches.take()])
    expect(donor.restart().lost).toEqual(['source'])
  })

  it('does not wait if it had been ready before it lost the source', () => {
    const { donor } = halfCopy()
    donor.sources.isWaiting = false
    expect(donor.restart().lost).toEqual([])
  })
})

it('a member that crashes right after the last key has arrived is complete after its restart', () => {
  const source = new Copier('source', 'a', 'b')
  const member = new Copier('member').offer(source).fetch(source, 'a', 'b')
  expect(member.restart().lost).toEqual([])
})

it('a member that has copied a half copy still waits after its restart', () => {
  expect(new Copier('member').copy(halfCopy().donor).restart().lost).toEqual(['source'])
})

it('later batches do not repeat an unchanged mark', () => {
  expect(halfCopy().donor.write('x').replica.batches.take().copy).toBeUndefined()
})

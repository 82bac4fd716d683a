import { describe, expect, it } from 'vitest'
import { ownerOf, ownersOf } from '../../src/node/members/rendezvous.ts'

const keys = Array.from({ length: 2_000 }, (_, index) => `document-${index}`)
const members = Array.from({ length: 10 }, (_, index) => `web-${index}:7946`)

describe('the member that is chosen to own a key', () => {
  it('does not depend on the order of the members', () => {
    const reversed = [...members].reverse()
    expect(keys.map((key) => ownerOf(key, reversed))).toEqual(
      keys.map((key) => ownerOf(key, members)),
    )
  })

  it('changes only for the keys of a member that leaves', () => {
    const gone = members[3]
    const others = members.filter((member) => member !== gone)
    for (const key of keys) {
      const before = ownerOf(key, members)
      if (before !== gone) expect(ownerOf(key, others)).toBe(before)
    }
  })

  it('differs from key to key, so that keys are spread evenly over the members', () => {
    const counts = members.map(
      (member) => keys.filter((key) => ownerOf(key, members) === member).length,
    )
    // Each member owns 200 keys on average, and 55 is four standard deviations.
    for (const count of counts) expect(Math.abs(count - 200)).toBeLessThan(55)
  })

  it('is undefined if there are no members', () => {
    expect(ownerOf('a', [])).toBeUndefined()
  })

  it('is the first member in a per-key ranking, and the order of that ranking stays the same when a member leaves', () => {
    for (const key of keys.slice(0, 200)) {
      const three = ownersOf(key, members, 3)
      expect(three[0]).toBe(ownerOf(key, members))
      const others = members.filter((member) => member !== three[1])
      expect(ownersOf(key, others, 2)).toEqual([three[0], three[2]])
    }
    expect(ownersOf('a', ['b'], 3)).toEqual(['b'])
  })
})

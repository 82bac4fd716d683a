import { describe, expect, it } from 'vitest'
import { CopySources } from '../../src/replica/copy-sources.ts'

/** The source goes away before its only leaf is done, and our other peer had not finished either. */
function lose(leafSumAtOffer) {
  let leafSum = leafSumAtOffer
  const sources = new CopySources({ entries: { leafSum: () => leafSum } }, {}, () => 0)
  const [source, peer] = ['source', 'peer'].map((name) => ({ name, sum: 1, isCopied: false }))
  sources.offered(source, { originId: 's', history: undefined, leaves: new Map([[7, 2]]) }, 0)
  leafSum = 1
  sources.interrupted(source)
  sources.caughtUp(peer, { unfinished: ['source'] })
  return { sources, peer }
}

describe('a source that went away in the middle of a leaf', () => {
  it('is missed by a new member until the peer has finished its own copy', () => {
    const { sources, peer } = lose(0)
    expect(sources.lostNames).toEqual(['source'])
    sources.caughtUp(peer, { unfinished: [] })
    expect(sources.lostNames).toEqual([])
  })

  it('is not missed by a member that had that leaf before', () => {
    expect(lose(1).sources.lostNames).toEqual([])
  })
})

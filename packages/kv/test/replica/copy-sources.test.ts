import { describe, expect, it } from 'vitest'
import { CopySources } from '../../src/replica/copy-sources.ts'

function replica() {
  let now = 0
  const sources = new CopySources({ entries: { total: 1 } }, () => now)
  const catchUp = (at, sum = 1) => {
    now = at
    sources.caughtUp({ name: 'source', sum })
  }
  return { sources, catchUp, report: () => sources.copied(new Map()) }
}

it('a source that made no offer is replaced only once the peer has finished copying it', () => {
  const { sources } = replica()
  const peer = { name: 'peer', sum: 1 }
  sources.interrupted({ name: 'source', isCopied: false, sum: 2 })
  const lostAfter = (unfinished) => {
    sources.caughtUp(peer, { unfinished })
    return sources.lostNames
  }
  expect(lostAfter(['source'])).toEqual(['source'])
  expect(lostAfter([])).toEqual([])
})

describe("a replica's report of the members that it has copied", () => {
  it('covers the period in which it kept up with a member', () => {
    const { catchUp, report } = replica()
    for (const at of [0, 8_000, 16_000]) catchUp(at)
    expect(report()).toEqual([{ name: 'source', firstMs: 16_000, lastMs: 0 }])
  })

  it('does not cover a long gap, in which the member may have lost keys', () => {
    const { catchUp, report } = replica()
    for (const at of [0, 3_600_000]) catchUp(at)
    expect(report()).toEqual([{ name: 'source', firstMs: 0, lastMs: 0 }])
  })

  it('leaves out a member that was still empty', () => {
    const { catchUp, report } = replica()
    catchUp(0, 0)
    expect(report()).toEqual([])
  })

  it('is empty while the replica itself lacks the keys of a lost source', () => {
    const { sources, catchUp, report } = replica()
    catchUp(0)
    sources.interrupted({ name: 'other', isCopied: false, sum: 2 })
    expect(report()).toEqual([])
  })
})

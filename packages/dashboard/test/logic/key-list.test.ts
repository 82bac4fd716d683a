import { describe, expect, it } from 'vitest'
import { RESERVED } from '../../../toolkit/src/common/checks.ts'
import { prefixOf } from '../../../toolkit/src/map/map-index.ts'
import { withoutRecords } from '../../src/logic/key-list.ts'

const record = `${prefixOf(`${RESERVED}jobs`)}run`

describe('withoutRecords', () => {
  it("removes the keys of the toolkit's own maps, and keeps similar keys of the user", () => {
    const entries = [record, 'hearsay/a', 'hearsay:a'].map((key) => ({ key }))
    expect(withoutRecords({ entries, next: 'hearsay:a' })).toEqual({
      entries: entries.slice(1),
      next: 'hearsay:a',
    })
  })

  it('skips all further records if the page ends among them', () => {
    const { next } = withoutRecords({ entries: [], next: record })
    expect([next > `${prefixOf(`${RESERVED}zz`)}zz`, next < 'hearsay%3B']).toEqual([true, true])
  })
})

import { expect, test, vi } from 'vitest'
import { SuccessorSearch } from '../../src/daemon/lifecycle/successor-search.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'

test.each([
  ['it is alone', {}, true],
  ['all others leave too', { b: false, c: false }, true],
  ['one member stays', { b: false, c: true }, false],
  ['one member is too busy to answer', { b: false, c: undefined }, false],
])(
  'A leaving agent correctly decides whether it holds the last copy of the data when %s',
  async (_, stays, isLast) => {
    const names = Object.keys(stays)
    const ask = vi.fn(async (name) => stays[name])
    const search = new SuccessorSearch({
      list: new FakeMemberlist(names.map((name) => memberOf(name, { speaks: { map: true } }))),
      store: { wire: 'native', stats: () => ({ bytes: 1, peers: names.length }) },
      peers: { names, ask, answer: () => {} },
      isLeaving: () => true,
    })
    await search.run()
    expect(await search.isLast()).toBe(isLast)
    if (!isLast) expect(ask).toHaveBeenCalledTimes(names.length)
  },
)

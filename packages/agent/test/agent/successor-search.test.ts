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

test.each([
  ['it stays', { copying: true }, [], 1, ['copying']],
  ['it does not answer', {}, [], 1, ['copying']],
  ['it leaves too', { copying: false }, [], 1, []],
  ['a member with all keys stays', { copying: true, holder: true }, ['holder'], 1, []],
  ['the member with all keys leaves', { copying: true, holder: false }, ['holder'], 1, ['copying']],
  ['the agent has no keys', { copying: true }, [], 0, []],
])(
  'A leaving agent decides whether a member with an unfinished copy is stranded when %s',
  async (_, stays, holders, bytes, stranded) => {
    const search = new SuccessorSearch({
      list: new FakeMemberlist(),
      store: { wire: 'native', stats: () => ({ bytes }) },
      peers: { ask: async (name) => stays[name], answer: () => {} },
      isLeaving: () => true,
    })
    expect(await search.stranded({ holders, unfinished: ['copying'] })).toEqual(stranded)
  },
)

test.each([
  ['is not stranded', undefined, []],
  ['is stranded if it is back', true, ['copying']],
])('A member that crashes during the handover %s', async (_, stays, stranded) => {
  const list = new FakeMemberlist()
  const search = new SuccessorSearch({
    list,
    store: { wire: 'native', stats: () => ({ bytes: 1 }) },
    peers: { ask: async () => stays, answer: () => {} },
    isLeaving: () => true,
  })
  await search.run()
  for (const listener of list.internal.crashListeners) listener('copying')
  expect(await search.stranded({ holders: [], unfinished: ['copying'] })).toEqual(stranded)
})

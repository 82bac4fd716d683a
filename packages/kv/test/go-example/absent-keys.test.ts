import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { openGoExampleStore } from '../../src/go-example/go-example-store.ts'
import { deleteAbsent } from '../../src/stores/base-store.ts'
import { FakeList } from './fake-list.ts'

test.for([
  ['packet', 'key'],
  ['stream', '\u0001'.repeat(500)],
])('the delete of a key that only another member has is sent once, by %s', async ([by, key]) => {
  const lists = FakeList.connected('one', 'two')
  await using one = await openGoExampleStore()
  await using two = await openGoExampleStore()
  await two.put(key, Buffer.from('value'))
  await one.attach(lists[0].asMemberlist)
  await two.attach(lists[1].asMemberlist)
  await deleteAbsent(one, key)
  await nextTurn()
  expect(two.get(key)).toBeUndefined()
  expect(lists[0].sent).toMatchObject([{ by, to: 'two' }])
})

import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { openGoExampleStore } from '../../src/go-example/go-example-store.ts'
import { deleteAbsent } from '../../src/stores/base-store.ts'
import { FakeList } from './fake-list.ts'

test('When a missing key is deleted and then written, a Go example store keeps the value even if the delete (a packet) arrives after the write (a stream)', async () => {
  const lists = FakeList.connected('one', 'two')
  const packets = []
  lists[0].send = async (_, bytes) => void packets.push(bytes)
  await using one = await openGoExampleStore()
  await using two = await openGoExampleStore()
  await one.attach(lists[0].asMemberlist)
  await two.attach(lists[1].asMemberlist)
  await deleteAbsent(one, 'key')
  await one.put('key', Buffer.alloc(3_000, 'v'))
  await nextTurn()
  for (const bytes of packets) lists[1].receive(bytes, lists[0])
  expect(two.get('key')?.value).toHaveLength(3_000)
})

import { expect, test } from 'vitest'
import { Spreader } from '../../src/go-example/spreader.ts'
import { FakeList } from './fake-list.ts'

test('A large update counts towards the limit until it is sent, even if it was replaced', async () => {
  const [list] = FakeList.connected('one', 'two')
  list.sendReliable = () => Promise.resolve()
  const spreader = new Spreader(list.asMemberlist)
  spreader.spread('key', new Uint8Array(64 * 1024 * 1024))
  spreader.spread('key', new Uint8Array(1))
  expect(() => spreader.checkLoad()).toThrow('Try again')
  await spreader.handOver('two')
  expect(() => spreader.checkLoad()).not.toThrow()
})

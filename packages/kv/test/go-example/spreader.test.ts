import { setImmediate as nextTurn } from 'node:timers/promises'
import { limits, MemberlistError } from '@hearsay/memberlist'
import { expect, onTestFinished, test, vi } from 'vitest'
import { decodeUpdates, encodeUpdate } from '../../src/go-example/message.ts'
import { Spreader } from '../../src/go-example/spreader.ts'
import { FakeList } from './fake-list.ts'

const MEBIBYTE = new Uint8Array(1024 * 1024)

/**
 * Messages to `slow` stay in flight until the test finishes them. Messages to `quick` arrive at
 * once.
 */
function start() {
  const [list, slow] = FakeList.connected('writer', 'slow', 'quick')
  const underWay = []
  const missed = {}
  list.sendReliable = (to, bytes) =>
    new Promise((resolve, reject) => {
      if (to === 'quick') resolve()
      else if (underWay.length < limits.userStreams) underWay.push({ bytes, resolve, reject })
      else reject(new MemberlistError('ERR_OVERLOAD', 'Too many.'))
    })
  const spreader = new Spreader(list.asMemberlist, (member, count) => {
    missed[member] = (missed[member] ?? 0) + count
  })
  let keys = 0
  const write = async (count: number, update?: Uint8Array) => {
    for (let index = 0; index < count; index++) {
      const key = String(keys++)
      spreader.checkLoad()
      spreader.spread(key, update ?? encodeUpdate({ action: 'add', key, value: 'x'.repeat(1_000) }))
    }
    await nextTurn()
  }
  const receive = async () => {
    const messages: Uint8Array[] = []
    while (underWay.length > 0) {
      for (const { bytes, resolve } of underWay.splice(0)) resolve(messages.push(bytes))
      await nextTurn()
    }
    return messages
  }
  return { slow, spreader, underWay, missed, write, receive }
}

test('Spreader delivers each large update exactly once, even if there are more than sendReliable can queue', async () => {
  const { write, receive, missed } = start()
  await write(2_500)
  const keys = (await receive()).flatMap(decodeUpdates).map(({ key }) => Number(key))
  expect(keys).toEqual(Array.from({ length: 2_500 }, (_, key) => key))
  expect(missed).toEqual({})
})

test('Spreader keeps batching updates even when some of them must wait for an earlier update to the same key', async () => {
  const { spreader, underWay, write, receive } = start()
  const hotKeys = Array.from({ length: 50 }, (_, index) => `hot/${index}`)
  for (const letter of 'ab') {
    const value = letter.repeat(8_000)
    for (const key of hotKeys) spreader.spread(key, encodeUpdate({ action: 'add', key, value }))
  }
  await write(600)
  // Twelve single updates go at once, and the other 1.3 MB fill about twenty batches of 64 KiB.
  expect(underWay.length).toBeLessThan(40)
  const updates = (await receive()).flatMap(decodeUpdates)
  const latest = new Map(updates.map(({ key, value }) => [key, value]))
  expect(latest.size).toBe(650)
  expect(hotKeys.filter((key) => !latest.get(key).startsWith('b'))).toEqual([])
})

test('Spreader counts an update towards its byte limit while it waits for an earlier update to the same key', async () => {
  const { slow, spreader, missed } = start()
  const keys = ['a', 'b', 'c', 'd', 'e', 'f']
  const large = new Uint8Array(16 * MEBIBYTE.length)
  for (const key of keys) spreader.spread(key, new Uint8Array(2_000))
  for (const key of keys.slice(0, 4)) spreader.spread(key, large)
  await spreader.handOver('quick')
  expect(() => spreader.checkLoad()).toThrow('wait to be sent to slow')
  slow.state = 'suspect'
  for (const key of keys.slice(4)) spreader.spread(key, large)
  expect(missed).toEqual({ slow: 2 })
})

test('Spreader retries an update while the application’s own messages fill the send queue', async () => {
  const { write, underWay, missed } = start()
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  underWay.length = limits.userStreams
  await write(1)
  underWay.length = 0
  await vi.advanceTimersByTimeAsync(1_000)
  expect([underWay.length, missed]).toEqual([1, {}])
})

test('Spreader refuses writes while a healthy member is 64 MiB behind, and that member misses no update', async () => {
  const { write, receive, missed } = start()
  await write(64, MEBIBYTE)
  await expect(write(1)).rejects.toThrow('64 updates wait to be sent to slow')
  expect(await receive()).toHaveLength(64)
  await write(1)
  expect(missed).toEqual({})
})

test.each([
  ['is suspected', ({ slow }) => (slow.state = 'suspect')],
  ['lets a stream time out', ({ underWay }) => underWay.shift().reject(new Error('Too slow.'))],
])(
  'If a member %s, Spreader keeps accepting writes and counts the updates that this member misses',
  async (_what, stall) => {
    const cluster = start()
    const { spreader, write, receive, missed } = cluster
    await write(64, MEBIBYTE)
    stall(cluster)
    await nextTurn()
    await write(10, MEBIBYTE)
    expect(await spreader.handOver('quick')).toBe(true)
    const handedOver = spreader.handOver('slow')
    expect(await receive()).toHaveLength(64)
    expect([missed, await handedOver]).toEqual([{ slow: 10 }, false])
  },
)

test('Spreader sends a huge update to only a few members at a time, to limit the number of copies in memory', {
  tags: 'slow',
}, () => {
  const [list] = FakeList.connected(...'abcdefghijkl')
  let copies = 0
  list.sendReliable = () => new Promise(() => copies++)
  new Spreader(list.asMemberlist, vi.fn()).spread('key', new Uint8Array(16 * MEBIBYTE.length))
  expect(copies).toBe(8)
})

test('Spreader counts a large update towards its limit until it is sent, even if its key was written again', async () => {
  const [list] = FakeList.connected('one', 'two')
  list.sendReliable = () => Promise.resolve()
  const spreader = new Spreader(list.asMemberlist, vi.fn())
  spreader.spread('key', new Uint8Array(64 * 1024 * 1024))
  spreader.spread('key', new Uint8Array(1))
  expect(() => spreader.checkLoad()).toThrow('Try again')
  await spreader.handOver('two')
  expect(() => spreader.checkLoad()).not.toThrow()
})

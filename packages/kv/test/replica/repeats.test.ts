import { describe, expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { sender } from './sender.ts'

it('a long message is repeated to a member only after the original was delivered or lost', async () => {
  const { finish, send } = await sender(0)
  expect(send('b', Buffer.alloc(2_000, 1))).toHaveLength(1)
  expect(send('b', Buffer.alloc(2_000, 1))).toHaveLength(0)
  expect(send('c', Buffer.alloc(2_000, 1))).toHaveLength(1)
  expect(send('b', Buffer.alloc(2_000, 2))).toHaveLength(1)
  await finish()
  expect(send('b', Buffer.alloc(2_000, 1))).toHaveLength(1)
})

it('a short message is repeated while the original is on its way', async () => {
  const { send } = await sender(0)
  send('b', Buffer.alloc(100))
  expect(send('b', Buffer.alloc(100))).toHaveLength(1)
})

const lack = (request) => ({ type: 'lack', request, room: 0, leaves: [] })
const fetchOf = (key) => ({ type: 'fetch', keys: [key] })

describe.each([
  ['leaves', lack(1), lack(2)],
  ['values', fetchOf('key 0'), fetchOf('key 1')],
])('A request for %s that arrives while an answer is on its way', (_, first, other) => {
  it.each([
    ['gets no answer if it is a repetition', first, 0, true, 0],
    ['gets no answer if the first was delivered after a stall', first, 10_000, true, 0],
    ['is answered if it is new', other, 0, true, 1],
    ['is answered again if the link has stalled and lost the answer', first, 10_000, false, 1],
    ['is answered again if a moving link has lost the answer', first, 0, false, 1],
  ])('%s', async (_name, second, stalledMs, isDelivered, answers) => {
    const { finish, hear, link } = await sender(2)
    link.stalledMs = () => stalledMs
    hear(first)
    hear(second)
    expect(await finish(isDelivered)).toHaveLength(answers)
  })
})

it('repeats an undelivered announcement behind much data that was sent one way', async () => {
  const { announce, driver, write } = await sender()
  announce()
  // The first push is still under way, so the second one is queued.
  for (const bytes of [1, 90_000]) {
    write(`${bytes}`, bytes)
    driver.saver.save()
  }
  expect(announce()).toHaveLength(0)
  driver.drain(driver.replica.peers.all, () => {})
  expect(announce()).toHaveLength(1)
})

it.each([
  ['once behind much data', 50, [1, 0]],
  ['never behind little data', 1, [0, 0]],
])('repeats an undelivered announcement %s', async (_, count, expected) => {
  const { announce, fetch } = await sender()
  announce()
  fetch(count)
  expect([announce().length, announce().length]).toEqual(expected)
})

it.each([
  ['announces the writes of a recent answer', 500, 1],
  ['does not announce the writes of a slow answer', 3_000, 0],
])('%s', async (_, ms, expected) => {
  const { announce, fetch, wait } = await sender()
  fetch(10)
  wait(ms)
  expect(announce(10)).toHaveLength(expected)
})

it('does not send a distant peer longer answers of values that pushes also carry', async () => {
  const { fetch, finish, wait } = await sender()
  fetch()
  wait(150)
  await finish()
  expect(fetch()[0].length).toBeLessThanOrEqual(kvLimits.messageBytes)
})

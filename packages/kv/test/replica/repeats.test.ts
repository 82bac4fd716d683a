import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { ReplicaDriver } from '../../src/driver/replica-driver.ts'
import { kvLimits } from '../../src/limits.ts'
import { defaultKvSettings } from '../../src/settings.ts'
import { encodeMessage } from '../../src/wire/message.ts'

/** A replica with 2 MB of small values, whose link to "b" moves but has delivered nothing yet. */
async function sender() {
  let now = 0
  const clock = { now: () => now, wallNow: () => 1_800_000_000_000, after() {}, defer() {} }
  const driver = await ReplicaDriver.open(defaultKvSettings, undefined, {
    clock,
    random: () => 0.5,
  })
  const sent = []
  const send = (_member, bytes) => new Promise((deliver) => sent.push({ bytes, deliver }))
  driver.start('a', send, () => 0)
  const keys = Array.from({ length: 200 }, (_, index) => `key ${index}`)
  const writes = keys.map((key) =>
    driver.replica.write(driver.instant(), key, new Uint8Array(10_000), { ttlMs: 0, acks: 0 }),
  )
  driver.saver.save()
  await setImmediate()
  driver.present('b')
  const sentBy = (act) => {
    sent.length = 0
    act()
    return [...sent]
  }
  return {
    announce: (count = 200) =>
      sentBy(() => driver.replica.announce(driver.instant(), 'b', writes.slice(0, count))),
    fetch: (count = 200) =>
      sentBy(() => driver.heard('b', encodeMessage({ type: 'fetch', keys: keys.slice(0, count) }))),
    wait: (ms) => (now += ms),
  }
}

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
  const { fetch, wait } = await sender()
  const [first] = fetch()
  wait(150)
  first.deliver(true)
  await setImmediate()
  expect(fetch()[0].bytes.length).toBeLessThanOrEqual(kvLimits.messageBytes)
})

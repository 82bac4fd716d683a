import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { ReplicaDriver } from '../../src/driver/replica-driver.ts'
import { kvLimits } from '../../src/limits.ts'
import { AnswerSize } from '../../src/replica/answer-size.ts'
import { defaultKvSettings } from '../../src/settings.ts'
import { attach } from '../../src/stores/attachment.ts'
import { encodeMessage } from '../../src/wire/message.ts'

it.each([
  ['grow for a distant peer', 150, true],
  ['stay small for a nearby peer that has become busy', 2, false],
])('answers %s', (_, firstMs, isLarger) => {
  const size = new AnswerSize()
  const admitsLarger = () => size.admits(1, 2 * kvLimits.messageBytes)
  size.started(0)
  size.finished(firstMs, true)
  size.started(1_000)
  admitsLarger()
  size.finished(1_200, true)
  expect(admitsLarger()).toBe(isLarger)
})

const failure = (ms) => ({ ms, reply: undefined })
const delivery = (ms) => ({ ms, reply: { form: 1, data: new Uint8Array() } })

it.each([
  ['grow for a distant peer after a send that failed at once', [failure(0), delivery(150)], true],
  ['do not grow after a send that failed', [failure(150)], false],
])('answers %s', async (_, sends, isLarger) => {
  let now = 0
  const clock = { now: () => now, wallNow: () => 1_800_000_000_000, after() {}, defer() {} }
  const driver = await ReplicaDriver.open(defaultKvSettings, undefined, {
    clock,
    random: () => 0.5,
  })
  const list = { announce() {}, on() {}, local: { name: 'a' }, members: [], internal: {} }
  const pending = []
  await attach(driver, list, { answer() {}, ask: () => new Promise((end) => pending.push(end)) })
  const keys = ['one', 'two']
  const value = new Uint8Array(kvLimits.messageBytes)
  for (const key of keys) driver.replica.write(driver.instant(), key, value, { ttlMs: 0, acks: 0 })
  driver.saver.save()
  await setImmediate()
  driver.present('b')
  for (const { ms, reply } of sends) {
    driver.heard('b', encodeMessage({ type: 'fetch', keys }))
    now += ms
    for (const end of pending.splice(0)) end(reply)
    await setImmediate()
  }
  expect(driver.replica.peers.get('b').answerSize.admits(1, 2 * value.length)).toBe(isLarger)
})

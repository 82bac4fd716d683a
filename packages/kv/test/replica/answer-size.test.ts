import { expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { AnswerSize } from '../../src/replica/answer-size.ts'
import { sender } from './sender.ts'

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

const failure = (ms) => ({ ms, isDelivered: false })
const delivery = (ms) => ({ ms, isDelivered: true })

it.each([
  ['grow for a distant peer after a send that failed at once', [failure(0), delivery(150)], true],
  ['do not grow after a send that failed', [failure(150)], false],
])('answers %s', async (_, sends, isLarger) => {
  const { driver, fetch, finish, wait } = await sender(2, kvLimits.messageBytes)
  for (const { ms, isDelivered } of sends) {
    fetch()
    wait(ms)
    await finish(isDelivered)
  }
  expect(driver.replica.peers.get('b').answerSize.admits(1, 2 * kvLimits.messageBytes)).toBe(
    isLarger,
  )
})

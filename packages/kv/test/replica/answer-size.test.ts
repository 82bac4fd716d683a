import { expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { AnswerSize } from '../../src/replica/answer-size.ts'

it.each([
  ['grow for a distant peer', 150, true],
  ['stay small for a nearby peer that has become busy', 2, false],
])('answers %s', (_, firstMs, isLarger) => {
  const size = new AnswerSize()
  const admitsLarger = () => size.admits(1, 2 * kvLimits.messageBytes)
  size.started(0)
  size.finished(firstMs)
  size.started(1_000)
  admitsLarger()
  size.finished(1_200)
  expect(admitsLarger()).toBe(isLarger)
})

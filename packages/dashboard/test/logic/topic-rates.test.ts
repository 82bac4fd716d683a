import { expect, it } from 'vitest'
import { topicRates } from '../../src/logic/topic-rates.ts'

const reading = (counts: Record<string, number>) => {
  const publishers = Object.entries(counts).map(([member, messages]) => ({ member, messages }))
  return { topics: [{ name: 'orders', publishers, subscribers: [], gaps: 0 }], incomplete: [] }
}

it('topicRates ignores a publisher that has appeared or restarted between the two samples', () => {
  const [before, now] = [reading({ a: 10, b: 500 }), reading({ a: 30, b: 3, c: 9_000 })]
  expect(topicRates(before, now, 2_000).get('orders')).toBe(10)
})

import { expect, it } from 'vitest'
import { topicRates } from '../../src/logic/topic-rates.ts'

const reading = (counts: Record<string, number>) => {
  const publishers = Object.entries(counts).map(([member, messages]) => ({ member, messages }))
  return { topics: [{ name: 'orders', publishers, subscribers: [], gaps: 0 }], incomplete: [] }
}

it('counts neither a publisher that was missing before, nor one that has restarted', () => {
  const [before, now] = [reading({ a: 10, b: 500 }), reading({ a: 30, b: 3, c: 9_000 })]
  expect(topicRates(before, now, 2_000).get('orders')).toBe(10)
})

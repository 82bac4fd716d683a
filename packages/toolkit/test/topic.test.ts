import { expect, it } from 'vitest'
import { Topic } from '../src/topics/topic.ts'
import { fakeClock } from './fake-clock.ts'
import { nodeParts } from './node-parts.ts'

it('a loop over a topic that falls too far behind is told of each publisher whose messages it misses', async () => {
  const { slices, memory } = nodeParts(fakeClock)
  const warnings = []
  const topic = new Topic<number>('t', {
    publish: () => Promise.resolve({ receivers: 0 }),
    setListening: () => undefined,
    warn: (text) => warnings.push(text),
    readers: new Set(),
    totals: { published: 0, received: 0, gaps: 0 },
    slices,
    share: memory.shares.messages,
    failed: () => undefined,
  })
  const gaps: string[] = []
  topic.on('gap', ({ from }) => gaps.push(from))
  const messages = topic[Symbol.asyncIterator]()
  for (let number = 0; number < 10_000; number++) topic.deliver(number, number % 2 ? 'a' : 'b')
  expect(gaps).toEqual([])
  topic.deliver(10_000, 'c')
  expect(gaps).toEqual(['b', 'a'])
  expect(warnings).toHaveLength(1)
  expect(await messages.next()).toEqual({ done: false, value: { data: 10_000, from: 'c' } })
})

import { describe, expect, it } from 'vitest'
import { headlineTable } from '../../bench/publish/headline.ts'

describe("The README's table of figures", () => {
  it('compares a rate with the fastest rival', () => {
    const json = { ours: 200, redis: 50, redisTls: 100, nats: 80 }
    expect(headlineTable('en', '', 'throughput', { results: { json } })).toContain(
      '| 200 | Redis with TLS: 100 | 2.0× better |',
    )
  })

  it('compares a cost with the cheapest rival', () => {
    const headline = { ours: 80, go: 40, etcd: 20 }
    expect(headlineTable('en', '', 'memory', { results: { headline } })).toContain(
      '| 80 MiB | etcd: 20 MiB | **4.0× worse** |',
    )
  })
})

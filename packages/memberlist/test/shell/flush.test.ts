import { describe, expect, it } from 'vitest'
import type { Memberlist } from '../../src/index.ts'
import { failure } from './errors.ts'
import { VirtualCluster } from './virtual-cluster.ts'

/** Two members with Go's interval of gossip, of which `a` has queued numbered broadcasts of 1 kB. */
async function withBacklog(cluster: VirtualCluster, count: number) {
  const [a, b] = await cluster.startAll(['a', 'b'], { gossipIntervalMs: 200 })
  const heard = new Set<number>()
  b.on('message', ({ bytes }) => heard.add(Buffer.from(bytes).readUInt32BE()))
  const outcomes = Array.from({ length: count }, (_, index) => {
    const bytes = Buffer.alloc(1_000)
    bytes.writeUInt32BE(index)
    return a.broadcast(bytes).finished
  })
  return { a, b, heard, outcomes: Promise.all(outcomes), warnings: warningsOf(a) }
}

function warningsOf(list: Memberlist): string[] {
  const warnings: string[] = []
  list.on('warning', ({ code, text }) => warnings.push(`${code}: ${text}`))
  return warnings
}

describe('leaving with queued broadcasts', () => {
  it('sends all broadcasts before the leave message', { tags: 'slow' }, async () => {
    await using cluster = new VirtualCluster()
    const { a, b, heard, outcomes, warnings } = await withBacklog(cluster, 500)
    let heardAtGoodbye = 0
    b.on('leave', () => (heardAtGoodbye = heard.size))
    await cluster.finish(a[Symbol.asyncDispose]())
    expect(heardAtGoodbye).toBe(500)
    expect(new Set(await outcomes)).toEqual(new Set(['sent']))
    expect(warnings).toEqual([])
  })

  it('finishes within the timeout even if broadcasts remain, still sends the leave message, and warns about the unsent broadcasts', {
    tags: 'slow',
  }, async () => {
    await using cluster = new VirtualCluster()
    const { a, b, outcomes, warnings } = await withBacklog(cluster, 3_000)
    const startedAt = performance.now()
    await cluster.finish(a.leave({ timeoutMs: 2_000 }))
    expect(performance.now() - startedAt).toBeLessThanOrEqual(2_000)
    expect(b.member('a')?.state).toBe('left')
    expect(warnings).toEqual([
      expect.stringMatching(
        /^overload: .* 3000 broadcasts still queued, 13\d\d of them never sent/,
      ),
    ])
    await a.shutdown()
    expect(new Set(await outcomes)).toEqual(new Set(['shed']))
  })

  it('returns at once, without a warning, if the member is alone', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    const warnings = warningsOf(a)
    a.broadcast(Buffer.from('unheard'))
    expect(await a.flush()).toBe(1)
    await a.leave()
    expect(warnings).toEqual([])
  })
})

describe('flush()', () => {
  it('empties the broadcast queue without leaving the cluster', async () => {
    await using cluster = new VirtualCluster()
    const { a, b, heard } = await withBacklog(cluster, 100)
    expect(await cluster.finish(a.flush({ timeoutMs: 500 }))).toBe(0)
    expect(heard.size).toBe(100)
    expect(b.member('a')?.state).toBe('alive')
  })

  it('sends at the same rate however many callers are waiting, and returns the number of unsent broadcasts to each caller', async () => {
    await using cluster = new VirtualCluster()
    const { a, heard } = await withBacklog(cluster, 1_000)
    const calls = Array.from({ length: 10 }, () => a.flush({ timeoutMs: 100 }))
    expect(await cluster.finish(Promise.all(calls))).toEqual(Array(10).fill(1_000))
    expect(heard.size).toBeLessThan(200)
  })

  it("sends short messages in bursts that are small enough for a Go member's receive queue", async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'], { gossipIntervalMs: 0, probeIntervalMs: 0 })
    let heard = 0
    b.on('message', () => heard++)
    for (let index = 0; index < 1_000; index++) a.broadcast(Buffer.alloc(47))
    await cluster.finish(a.flush({ timeoutMs: 0 }))
    expect(heard).toBeGreaterThanOrEqual(128)
    expect(heard).toBeLessThan(160)
  })

  it('stops when its signal fires or the member shuts down', async () => {
    await using cluster = new VirtualCluster()
    const { a } = await withBacklog(cluster, 1_000)
    const stop = new AbortController()
    const aborted = failure('ERR_ABORTED', a.flush({ signal: stop.signal }))
    const closed = failure('ERR_CLOSED', a.flush())
    stop.abort()
    await cluster.finish(aborted)
    await a.shutdown()
    await cluster.finish(closed)
  })
})

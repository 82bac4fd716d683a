// @module-tag simulation
// @module-tag all-only
import { describe, expect, it } from 'vitest'
import { anything } from '../../src/common/shapes.ts'
import { COPY, streamLimits } from '../../src/streams/protocol.ts'
import { deploy } from '../leases/support.ts'

const MIB = 2 ** 20
const answers = ({ cluster }) => cluster.streams('answers')
const bytesAt = ({ cluster }) => cluster.stats().streams.bytes
/** It is too large to move in one request. */
const large = ['x', new Uint8Array(9 * MIB), 'yz']

/** The length of each chunk, and then the code of the error, if there is one. */
async function lengths(process) {
  const seen = []
  try {
    for await (const { data } of await answers(process).read('chat')) seen.push(data.length)
  } catch (error) {
    seen.push(error.code)
  }
  return seen
}

async function join(...heapsMib: number[]) {
  const { world } = await deploy(0)
  const all = []
  for (const each of heapsMib) all.push(await world.join({}, { heapBytes: each * MIB }))
  await world.advance(3_000)
  return { world, all }
}

describe('a large stream', () => {
  it('delivers chunks of the maximum size, even if they need heavy escaping or are sent along with other chunks or an error', async () => {
    const { all } = await join(4_096, 4_096)
    const { chunkBytes } = streamLimits
    const quotes = '"'.repeat(chunkBytes / 2 - 2)
    await answers(all[0]).start('chat', function* () {
      yield* ['x'.repeat(5_000), quotes, new Uint8Array(chunkBytes)]
      throw new Error('long'.repeat(2_000))
    })
    const expected = [5_000, quotes.length, chunkBytes, 'ERR_HANDLER']
    expect(await lengths(all[1])).toEqual(expected)
    await all[0].stop()
    expect([await lengths(all[1]), all[1].cluster.stats().streams.count]).toEqual([expected, 1])
  })

  it.each([
    ['a chunk beyond the limit', 4_096, [streamLimits.chunkBytes + 1], 0],
    ['a chunk beyond a sixteenth of the heap', 64, [4 * MIB, 4 * MIB + 1], 1],
    ['more than 64 MiB', 4_096, Array(5).fill(13 * MIB), 4],
    ['more than a sixteenth of the heap', 256, Array(4).fill(5 * MIB), 3],
    ['more than 8 MiB in a small heap', 96, Array(9).fill(1_000_000), 8],
  ])(
    'ends with ERR_TOO_LARGE when its producer yields %s, and leaves room for other streams',
    async (_, heapMib, sizes, count) => {
      const { all } = await join(heapMib)
      await answers(all[0]).start('chat', () => sizes.map((size) => new Uint8Array(size)))
      expect(await lengths(all[0])).toEqual([...sizes.slice(0, count), 'ERR_TOO_LARGE'])
      await answers(all[0]).start('other', () => ['x'])
    },
  )

  it('shares half of the memory budget with other large streams, and leaves the rest to small streams', async () => {
    const { all } = await join(256)
    const chunks = Array(3).fill(new Uint8Array(5 * MIB))
    await answers(all[0]).start('first', () => chunks)
    await answers(all[0]).start('chat', () => chunks)
    expect(await lengths(all[0])).toEqual([5 * MIB, 'ERR_OVERLOAD'])
    await answers(all[0]).start('chat', () => [new Uint8Array(7 * MIB)])
    expect(await lengths(all[0])).toEqual([7 * MIB])
  })

  it.each([
    [2, 4],
    [7, 1],
  ])(
    'that has a %i MiB chunk admits only the %i concurrent readers that fit into memory',
    async (mib, count) => {
      const { all } = await join(128)
      await answers(all[0]).start('chat', () => [new Uint8Array(mib * MIB), 'x'])
      const stream = await answers(all[0]).read('chat')
      const readers = Array.from({ length: 10 }, () => stream[Symbol.asyncIterator]())
      const results = await Promise.allSettled(readers.map((each) => each.next()))
      const codes = results.map((each) => each.status === 'rejected' && each.reason.code)
      expect(codes.filter(Boolean)).toEqual(Array(10 - count).fill('ERR_OVERLOAD'))
      expect(await all[0].cluster.claim('job', { ttlMs: 1_000 })).toBe(true)
      await Promise.all(readers.map((each, index) => (index % 2 ? each.next() : each.return())))
      expect(all[0].cluster.stats().memory.shares.calls.bytes).toBe(0)
      expect(await lengths(all[0])).toEqual([mib * MIB, 1])
    },
  )

  it('is handed over to another process only after the small streams, so that it cannot delay their handover', async () => {
    const { world, all } = await join(8_192, 8_192)
    all[1].node.requests.handle(COPY, anything, () => new Promise(() => undefined))
    for (let id = 0; id < 32; id++) await answers(all[0]).start(`${id}`, () => large)
    await answers(all[0]).start('chat', () => ['x'])
    await world.advance(100)
    void all[0].stop()
    await world.advance(3_000)
    expect(all[1].cluster.stats().streams.count).toBe(1)
  })

  it('is not handed over to a process that has too little memory or does not support streams', async () => {
    const { all } = await join(4_096, 4_096, 64, 4_096)
    all[3].node.requests.handle(COPY, anything, () => 0)()
    await answers(all[0]).start('chat', () => large)
    await lengths(all[0])
    const bytes = bytesAt(all[0])
    await all[0].stop()
    expect([all.slice(1).map(bytesAt), all[0].warnings]).toEqual([[bytes, 0, 0], []])
    expect(await lengths(all[2])).toEqual([1, 9 * MIB, 2])
  })

  it('is dropped with a warning if no process can take it over', async () => {
    const { all } = await join(4_096, 64)
    await answers(all[0]).start('chat', () => large)
    await all[0].stop()
    expect(all[0].warnings).toEqual([expect.stringContaining('no other process took them')])
  })

  it('frees its memory in the receiving process if the sending process crashes during a handover', async () => {
    const { world, all } = await join(4_096, 4_096)
    await answers(all[0]).start('chat', () => large)
    void all[0].stop()
    while (bytesAt(all[1]) === 0) await world.advance(0.1)
    all[0].crash()
    await world.advance(10_000)
    expect(all[1].cluster.stats().streams).toMatchObject({ count: 0, bytes: 0 })
  })
})

describe('slow readers of a stream', () => {
  const lines = Array.from({ length: 2_000 }, (_, n) => `${n} ✓`.padEnd(200, '.'))

  async function setUp(chunks: unknown[], count: number) {
    const { world, all } = await join(4_096, 128)
    await answers(all[0]).start('chat', () => chunks)
    await world.advance(100)
    const stream = await answers(all[1]).read('chat')
    const readers = Array.from({ length: count }, () => stream[Symbol.asyncIterator]())
    return { all, readers, heldBytes: () => all[1].cluster.stats().memory.shares.calls.bytes }
  }

  it('keep their unread pages within the memory budget, and still get each chunk once', async () => {
    const { readers, heldBytes } = await setUp(lines, 20)
    for (const each of readers) await each.next()
    expect(Math.ceil(heldBytes() / MIB)).toBe(4)
    for (const reader of [readers[0], readers[19]]) {
      const rest = []
      for await (const { data } of reader) rest.push(data)
      expect(rest).toEqual(lines.slice(1))
    }
    for (const each of readers) await each.return()
    expect(heldBytes()).toBe(0)
  })

  it('keep reading when their last page is evicted from memory, and request smaller pages afterwards', async () => {
    const { readers, heldBytes } = await setUp(lines.slice(0, 1_000), 20)
    for (const each of readers) await each.next()
    for (const each of readers.slice(1)) await each.return()
    for (const n of [1, 2]) expect((await readers[0].next()).value.data).toBe(lines[n])
    expect(heldBytes()).toBeLessThan(2_000)
  })

  it('count a shared page only once against the memory budget', async () => {
    const { readers, heldBytes } = await setUp(lines, 200)
    await Promise.all(readers.map((each) => each.next()))
    expect(Math.ceil(heldBytes() / MIB)).toBe(1)
  })

  it('get ERR_OVERLOAD when their copies of a chunk fill the memory budget, while the same number of fast readers succeed', async () => {
    const { all, readers } = await setUp(['x'.repeat(100_000), 'y'], 300)
    const quick = await Promise.all(readers.map(() => lengths(all[1])))
    expect(quick).toEqual(Array(300).fill([100_000, 1]))
    const results = await Promise.allSettled(readers.map((each) => each.next()))
    expect([results[70].status, results[90].reason?.code]).toEqual(['fulfilled', 'ERR_OVERLOAD'])
  })
})

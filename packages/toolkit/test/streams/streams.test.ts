import { EventEmitter, on } from 'node:events'
import { PassThrough } from 'node:stream'
import { describe, expect, it, vi } from 'vitest'
import { anything } from '../../src/common/shapes.ts'
import { FIND, streamLimits } from '../../src/streams/protocol.ts'
import { createTestNetwork } from '../../src/testing.ts'
import { deploy } from '../leases/support.ts'

const answers = ({ cluster }, options = {}) => cluster.streams('answers', options)
const upTo = (count) => Array.from({ length: count }, (_, index) => index)
const codeOf = (promise) => promise.then(() => 'resolved').catch((error) => error.code)

/** Yields 0, 1, 2 … with a pause before each. */
const counting = (world, count, pauseMs = 100) =>
  async function* ({ signal }) {
    for (let index = 0; index < count && !signal.aborted; index++) {
      await world.advance(pauseMs)
      yield index
    }
  }

async function collect(stream) {
  const seen = { data: [], ids: [], end: 'done', message: '' }
  try {
    for await (const { id, data } of stream) {
      seen.data.push(data)
      seen.ids.push(id)
    }
  } catch (error) {
    Object.assign(seen, { end: error.code, message: error.message })
  }
  return seen
}
const readAll = async (process, id, options = {}) =>
  collect(await answers(process).read(id, options))

describe('a stream', () => {
  it('gives early, late and resumed readers in any process the same chunks', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3)
    await answers(all[0]).start('chat', counting(world, 20))
    const early = readAll(all[1], 'chat')
    await world.advance(1_000)
    const [first, ...others] = await Promise.all([
      early,
      ...all.map((each) => readAll(each, 'chat')),
    ])
    expect(first).toMatchObject({ data: upTo(20), end: 'done' })
    for (const other of others) expect(other).toEqual(first)
    expect((await readAll(all[2], 'chat', { after: first.ids[16] })).data).toEqual([17, 18, 19])
    expect(await readAll(all[2], 'chat', { after: first.ids[19] })).toMatchObject({ data: [] })
    expect(all[0].cluster.stats().streams).toMatchObject({ count: 1, producing: 0, started: 1 })
  })

  it('can be read from another process right after it starts, even if the network is slow and a third process has crashed', {
    tags: 'slow',
  }, async () => {
    await using network = createTestNetwork({ latencyMs: 100 })
    const [a, b, c] = [await network.join(), await network.join(), await network.join()]
    await network.advance(3_000)
    network.crash(c)
    await a.streams('answers').start('chat', () => ['x'])
    expect((await readAll({ cluster: b }, 'chat')).data).toEqual(['x'])
    const since = network.now
    expect(await b.streams('answers').read('other')).toBeUndefined()
    expect(network.now - since).toBeLessThan(1_000)
  })

  it('delivers copies of dates, bytes and bigints, and many chunks from a synchronous producer', {
    tags: 'slow',
  }, async () => {
    const { all } = await deploy(2)
    const value = { at: new Date(5), bytes: Buffer.of(1), big: 2n, text: '\0"é' }
    await answers(all[0]).start('rich', function* () {
      const changing = [1]
      yield* [value, new Uint8Array([7]), null, changing]
      changing.push(2)
    })
    expect((await readAll(all[1], 'rich')).data).toEqual([value, Buffer.of(7), null, [1]])
    await answers(all[0]).start('many', async () => upTo(5_000))
    expect((await readAll(all[1], 'many')).data).toEqual(upTo(5_000))
  })

  it('continues when a reader aborts or stalls, and through a long pause between chunks', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(2)
    await answers(all[0]).start('chat', counting(world, 3, 20_000))
    const leaving = new AbortController()
    const left = readAll(all[1], 'chat', { signal: leaving.signal })
    const stalled = (await answers(all[1]).read('chat'))[Symbol.asyncIterator]()
    await stalled.next()
    leaving.abort()
    expect((await left).end).toBe('ERR_ABORTED')
    expect(await readAll(all[1], 'chat')).toMatchObject({ data: [0, 1, 2], end: 'done' })
    expect(all[1].cluster.stats().streams.waiting).toBe(0)
  })

  it('expires after keepMs, and frees its memory', async () => {
    const { world, all } = await deploy(2)
    await answers(all[0], { keepMs: 5_000 }).start('chat', () => ['x'])
    await world.advance(4_900)
    const late = await answers(all[1]).read('chat')
    await world.advance(200)
    expect(await answers(all[1]).read('chat')).toBeUndefined()
    expect((await collect(late)).end).toBe('ERR_MEMBER_GONE')
    expect(all[0].cluster.stats().streams).toMatchObject({ count: 0, bytes: 0 })
  })

  it('counts its producer against the memory budget only while the producer runs', async () => {
    const { world, all } = await deploy(1)
    const streams = answers(all[0], { keepMs: 5_000 })
    const bytes = () => all[0].cluster.stats().streams.bytes
    const start = () => streams.start('chat', () => new Promise(() => undefined))
    await start()
    const running = bytes()
    await start()
    expect(bytes()).toBe(running)
    await streams.cancel('chat')
    expect(bytes()).toBeLessThan(running / 2)
    await world.advance(5_100)
    expect(bytes()).toBe(0)
  })

  it('can be cancelled from any process, even if the producer ignores its signal', async () => {
    const { all } = await deploy(3)
    let given = AbortSignal.any([])
    await answers(all[0]).start('chat', async function* ({ signal }) {
      given = signal
      yield 'x'
      await new Promise(() => undefined)
    })
    const reading = readAll(all[1], 'chat')
    expect(await answers(all[2]).cancel('chat')).toBe(true)
    expect(given.aborted).toBe(true)
    expect(await reading).toMatchObject({ data: ['x'], end: 'ERR_ABORTED' })
    expect(await answers(all[2]).cancel('chat')).toBe(false)
    expect(await answers(all[2]).cancel('unknown')).toBe(false)
  })

  it('passes the error of its producer to readers and to the error event', async () => {
    const { all } = await deploy(2)
    const errors = []
    all[0].cluster.on('error', (error, origin) => errors.push([error.message, origin]))
    await answers(all[0]).start('chat', function* () {
      yield 'x'
      throw new Error('quota')
    })
    const seen = await readAll(all[1], 'chat')
    expect(seen).toMatchObject({ data: ['x'], end: 'ERR_HANDLER' })
    expect(seen.message).toContain('quota')
    expect(errors).toMatchObject([['quota', { source: 'stream', name: 'answers' }]])
  })

  it('is replaced when its id is started again, even by a process whose clock is behind', async () => {
    const { world, all } = await deploy(2)
    const behind = await world.join({}, { wallOffsetMs: -3_600_000 })
    await answers(all[0]).start('chat', counting(world, 100))
    const old = readAll(all[1], 'chat')
    await world.advance(350)
    await answers(behind).start('chat', () => ['a', 'b'])
    expect(all[0].cluster.stats().streams).toMatchObject({ count: 0, producing: 0, bytes: 0 })
    const { ids, ...seen } = await old
    expect(seen).toMatchObject({ data: [0, 1, 2], end: 'ERR_ABORTED' })
    expect((await readAll(all[1], 'chat', { after: ids[2] })).data).toEqual(['a', 'b'])
  })

  it('exists only once when all processes start it at the same time', async () => {
    const { world, all } = await deploy(3)
    await Promise.all(all.map((each) => answers(each).start('chat', () => [each.name])))
    await world.advance(10)
    expect(all.filter(({ cluster }) => cluster.stats().streams.count > 0)).toHaveLength(1)
    const seen = await Promise.all(all.map((each) => readAll(each, 'chat')))
    expect(new Set(seen.map(({ data }) => data[0])).size).toBe(1)
  })
})

describe('streams under faults', () => {
  it('run to completion and stay readable when a deploy replaces every process', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3)
    await answers(all[0], { keepMs: 600_000 }).start('chat', counting(world, 50))
    const reading = readAll(all[2], 'chat')
    const fresh = []
    for (const old of all) {
      fresh.push(await world.join())
      await old.stop()
    }
    const first = await reading
    expect(first).toMatchObject({ data: upTo(50), end: 'done' })
    expect((await readAll(fresh[2], 'chat', { after: first.ids[47] })).data).toEqual([48, 49])
    expect(all.flatMap(({ warnings }) => warnings)).toEqual([])
  })

  it('are aborted when drainTimeoutMs expires, and later readers get the chunks produced so far followed by an error', async () => {
    const { world, all } = await deploy(2, { drainTimeoutMs: 3_050 })
    await answers(all[0]).start('chat', counting(world, 1_000))
    await all[0].stop()
    expect(await readAll(all[1], 'chat')).toMatchObject({ data: upTo(30), end: 'ERR_MEMBER_GONE' })
    expect(all[0].warnings).toEqual([expect.stringContaining('drainTimeoutMs')])
  })

  it('are not handed over to a process that does not support streams', async () => {
    const { all } = await deploy(3)
    for (const name of [FIND, 'hearsay:stream-adopt'])
      all[2].node.requests.handle(name, anything, () => 0)()
    await answers(all[0]).start('chat', () => ['x'])
    await all[0].stop()
    expect(all[1].cluster.stats().streams.count).toBe(1)
  })

  it.each([
    ['a crash', (_, holder) => holder.crash()],
    ['a power cut', (_, holder) => holder.powerOff()],
    ['a split', (world, holder) => world.partition([holder])],
    ['a blocked thread', (_, holder) => holder.block(60_000)],
  ])(
    'give readers an error within 20 s when the producing process suffers %s',
    { tags: 'slow' },
    async (_, hit) => {
      const { world, all } = await deploy(3)
      await answers(all[0]).start('chat', counting(world, 20))
      const reading = readAll(all[1], 'chat')
      await world.advance(550)
      hit(world, all[0])
      const since = world.now
      expect(await codeOf(answers(all[2]).read('chat'))).toMatch(/ERR_(MEMBER_GONE|TIMEOUT)/)
      const { data, end } = await reading
      expect(end).toMatch(/ERR_(MEMBER_GONE|TIMEOUT)/)
      expect(data).toEqual(upTo(5))
      expect(world.now - since).toBeLessThan(20_000)
    },
  )

  it('lose no chunk while the producer and the reader are blocked for a while', async () => {
    const { world, all } = await deploy(2)
    await answers(all[0]).start('chat', counting(world, 20))
    const reading = readAll(all[1], 'chat')
    await world.advance(550)
    all[0].block(8_000)
    all[1].block(30_000)
    expect(await reading).toMatchObject({ data: upTo(20), end: 'done' })
  })

  it('abort their producer when its process crashes in a test network', async () => {
    await using network = createTestNetwork()
    const cluster = await network.join()
    let given = AbortSignal.any([])
    await cluster.streams('answers').start('chat', ({ signal }) => {
      given = signal
      return new Promise(() => undefined)
    })
    network.crash(cluster)
    expect(given.aborted).toBe(true)
  })
})

describe('the source of a stream', () => {
  const sources = {
    'a web stream': () => {
      const cancel = vi.fn()
      return [new ReadableStream({ cancel }), () => cancel.mock.calls.length > 0]
    },
    'a Node stream': (source = new PassThrough()) => [source, () => source.destroyed],
    'an iterator of events': (emitter = new EventEmitter()) => [
      on(emitter, 'data'),
      () => emitter.listenerCount('data') === 0,
    ],
  }

  it.each(Object.keys(sources))(
    'is closed by cancel() while it has no data, even if the producer returns the source only after the cancellation (source: %s)',
    async (kind) => {
      const { world, all } = await deploy(2)
      for (const delayMs of [0, 1_000]) {
        const [source, isClosed] = sources[kind]()
        await answers(all[0]).start('chat', () => world.advance(delayMs).then(() => source))
        await world.advance(100)
        expect([isClosed(), await answers(all[1]).cancel('chat')]).toEqual([false, true])
        await world.advance(1_000)
        expect([isClosed(), all[0].warnings]).toEqual([true, []])
      }
    },
  )

  it('passes an error that it throws to the readers, as the `cause` of their error', async () => {
    const { all } = await deploy(2)
    const failQuota = () => Promise.reject(Object.assign(new RangeError('quota'), { code: 429 }))
    await answers(all[0]).start('chat', failQuota)
    const chunks = (await answers(all[1]).read('chat'))[Symbol.asyncIterator]()
    const { cause } = await chunks.next().catch((error) => error)
    expect(cause).toMatchObject({ name: 'RangeError', message: 'quota', code: 429 })
    expect(cause.stack).toContain('failQuota')
  })
})

describe('the streams API', () => {
  it.each([
    [
      'a chunk that is too large',
      [new Uint8Array(streamLimits.chunkBytes + 1)],
      0,
      'ERR_TOO_LARGE',
    ],
    ['a chunk that cannot be encoded', ['x', () => 1], 1, 'ERR_DATA'],
  ])('aborts the producer when it yields %s', async (_, chunks, count, code) => {
    const { all } = await deploy(1)
    let given = AbortSignal.any([])
    await answers(all[0]).start('chat', ({ signal }) => {
      given = signal
      return chunks
    })
    const { data, end } = await readAll(all[0], 'chat')
    expect([data.length, end, given.aborted]).toEqual([count, code, true])
  })

  it('ends a stream that exceeds the memory budget, without affecting the existing streams', {
    tags: 'slow',
  }, async () => {
    const { world } = await deploy(0)
    const all = [await world.join({}, { heapBytes: 2 ** 23 })]
    await answers(all[0]).start('small', () => ['x'])
    await answers(all[0]).start('large', () => upTo(20_000))
    expect((await readAll(all[0], 'large')).end).toBe('ERR_OVERLOAD')
    expect(await codeOf(answers(all[0]).start('third', () => []))).toBe('ERR_OVERLOAD')
    expect(await readAll(all[0], 'small')).toMatchObject({ data: ['x'], end: 'done' })
  })

  it('refuses new streams under memory pressure, early enough that most running streams can finish', {
    tags: 'slow',
  }, async () => {
    const { world } = await deploy(0)
    const process = await world.join({}, { heapBytes: 2 ** 24 })
    const streams = answers(process, { keepMs: 5_000 })
    const produce = async function* () {
      for (const _ of upTo(5)) yield await world.advance(100).then(() => 'x'.repeat(4_000))
    }
    const starts = []
    for (const id of upTo(1_000)) {
      starts.push(await codeOf(streams.start(String(id), produce)))
      await world.advance(10)
    }
    expect(new Set(starts)).toEqual(new Set(['resolved', 'ERR_OVERLOAD']))
    const { started, failed } = process.cluster.stats().streams
    expect(failed).toBeLessThan(started / 5)
    await world.advance(6_000)
    expect(process.cluster.stats().streams).toMatchObject({ count: 0, bytes: 0 })
  })

  it('keeps other streams and cancel() working while one stream has too many readers', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(2)
    await answers(all[0]).start('hot', () => new Promise(() => undefined))
    await answers(all[0]).start('quiet', () => ['x'])
    const stream = await answers(all[1]).read('hot')
    const { bytes } = all[1].traffic
    const readers = Promise.all(upTo(5_100).map(() => collect(stream)))
    await world.advance(100)
    expect(all[1].traffic.bytes - bytes).toBeLessThan(10_000)
    expect((await readAll(all[1], 'quiet')).data).toEqual(['x'])
    expect(await answers(all[1]).cancel('hot')).toBe(true)
    const ends = (await world.during(readers)).map(({ end }) => end)
    expect(ends.filter((end) => end === 'ERR_ABORTED')).toHaveLength(5_000)
    expect(ends.at(-1)).toBe('ERR_OVERLOAD')
  })

  it.each([
    [700, 'done'],
    [5_000, 'ERR_OVERLOAD'],
  ])(
    'retries while an overloaded process refuses page requests for %i ms, and the read ends with "%s"',
    async (durationMs, end) => {
      const { world, all } = await deploy(2)
      await answers(all[0]).start('chat', () => ['x'])
      const { requests } = all[0].node.memory.shares
      requests.add(requests.maxBytes)
      world.after(durationMs, () => requests.release(requests.maxBytes))
      expect((await readAll(all[1], 'chat')).end).toBe(end)
    },
  )

  it('rejects invalid ids, cursors and options, and any call after the process has left the cluster', async () => {
    const { all } = await deploy(1)
    const streams = answers(all[0])
    await streams.start('__proto__', () => ['x'])
    const { ids } = await readAll(all[0], '__proto__', { after: null })
    for (const id of ['', undefined, 7, ['a'], 'é'.repeat(128)]) {
      expect(await codeOf(streams.read(id))).toBe('ERR_NAME')
    }
    for (const after of ['x', 5, [ids[0]], `${String(ids[0])}\n`, `${String(ids[0])}0`]) {
      expect(await codeOf(streams.read('__proto__', { after }))).toBe('ERR_CONFIG')
    }
    expect(await codeOf(streams.start('chat', ['x']))).toBe('ERR_CONFIG')
    expect(() => answers(all[0], { keepMs: 0 })).toThrow('keepMs from 1000')
    expect(() => all[0].cluster.streams('s', 5_000)).toThrow('such as { keepMs }, not a number')
    await expect(streams.read('__proto__', ids[0])).rejects.toThrow('such as { after }')
    for (const result of [5, 'text']) {
      await streams.start('wrong', () => result)
      const chunks = (await streams.read('wrong'))[Symbol.asyncIterator]()
      await expect(chunks.next()).rejects.toThrow('must return an iterable of chunks')
    }
    expect(await all[0].cluster.streams('other').read('__proto__')).toBeUndefined()
    await all[0].stop()
    expect(await codeOf(streams.read('chat'))).toBe('ERR_CLOSED')
  })
})

describe('the chunks of a stream', () => {
  it('can contain NaN and Infinity', async () => {
    const { all } = await deploy(2)
    const chunks = [Number.NaN, { mean: Number.NaN, range: [-Infinity, Infinity], text: '\0fNaN' }]
    await answers(all[0]).start('chat', () => chunks)
    expect((await readAll(all[1], 'chat')).data).toEqual(chunks)
  })
})

it.each([
  [9_000, 'found'],
  [60_000, 'ERR_TIMEOUT'],
])(
  'a joining process does not report a stream as missing while its producer is blocked for %i ms',
  { tags: 'slow' },
  async (blockMs, expected) => {
    const { world, all } = await deploy(1)
    await world.during(answers(all[0]).start('chat', () => [1]))
    all[0].block(blockMs)
    const newcomer = await world.join()
    const reading = answers(newcomer).read('chat')
    const outcome = reading.then((stream) => stream && 'found').catch(({ code }) => code)
    expect(await world.during(outcome)).toBe(expected)
  },
)

import { describe, expect, it, onTestFinished } from 'vitest'
import { Deployment } from '../../src/testing/deployment.ts'

/** The writer, a peer that confirms its writes at once, and a reader that is often busy. */
async function setUp() {
  const world = new Deployment(1, 1)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const [writer, other, reader] = [await world.join(), await world.join(), await world.join()]
  return { world, writer, other, reader, map: writer.cluster.map('m') }
}

/**
 * The ways for the writer to notify the reader. Each returns a function that makes the reader call
 * `read`.
 */
const channels = {
  message: (writer, reader, read) => {
    reader.topic('t').subscribe(read)
    return (news) => void writer.topic('t').publish(news)
  },
  request: (writer, reader, read) => {
    reader.handle('read', read)
    return (news) => void writer.ask(reader.self, 'read', news)
  },
  response: (writer, reader, read) => {
    const waiting = []
    writer.handle('next', () => new Promise((resolve) => waiting.push(resolve)))
    for (let count = 0; count < 20; count++) {
      reader.ask(writer.self, 'next', 0, { timeoutMs: 60_000 }).then(read, () => undefined)
    }
    return (news) => waiting.shift()(news)
  },
}

describe.each(Object.entries(channels))(
  "a map write reaches another process before the writer's next %s",
  (_name, connect) => {
    it.each([
      ['that was confirmed', {}, 0],
      ['that does not wait', { acks: 0 }, 0],
      ['of 64 KiB', {}, 65_536],
    ])(
      'even if the receiving process is busy (tested with a write %s)',
      { tags: 'slow' },
      async (_kind, options, length) => {
        const { world, writer, reader, map } = await setUp()
        const seen = []
        const read = (round) => {
          const copy = reader.cluster.map('m')
          seen.push([copy.has(`a${round}`), copy.has(`b${round}`), copy.has(`c${round}`)])
        }
        const tell = connect(writer.cluster, reader.cluster, read)
        for (let round = 0; round < 20; round++) await map.set(`c${round}`, 1, { acks: 2 })
        await world.advance(100)
        for (let round = 0; round < 20; round++) {
          if (round % 5 === 0) reader.block(50)
          await Promise.all(
            ['a', 'b'].map((key) => map.set(key + round, 'x'.repeat(length), options)),
          )
          await map.delete(`c${round}`, options)
          tell(round)
          if (round % 2 === 0) await world.advance(1)
        }
        await world.advance(500)
        expect(seen).toEqual(Array(20).fill([true, true, false]))
      },
    )
  },
)

it("a burst of map writes that overflows a slow peer's queue still arrives before the writer's next message", {
  tags: 'slow',
}, async () => {
  const { world, writer, reader, map } = await setUp()
  const size = new Promise((resolve) => {
    reader.cluster.topic('t').subscribe(() => resolve(reader.cluster.map('m').size))
  })
  await world.advance(100)
  for (let key = 0; key < 25_000; key++) void map.set(`k${key}`, key, { acks: 0 })
  void writer.cluster.topic('t').publish('done')
  expect(await world.during(size)).toBe(25_000)
})

it('when another process overwrites a map key that this process wrote, this process forwards the new value before it sends its next request', async () => {
  const { world, writer, other, reader, map } = await setUp()
  const value = new Promise((resolve) => {
    const send = channels.request(writer.cluster, reader.cluster, () =>
      resolve(reader.cluster.map('m').get('k')),
    )
    void world.advance(100).then(async () => {
      world.partition([other], [reader])
      reader.block(100)
      await map.set('first', 1)
      await map.set('k', 'written')
      await other.cluster.map('m').set('k', 'overwritten')
      send(0)
    })
  })
  expect(await world.during(value)).toBe('overwritten')
})

it('keys() and values() of a map follow the order of its entries', async () => {
  const { map } = await setUp()
  expect([[...map.keys()], [...map.values()]]).toEqual([[], []])
  await Promise.all([map.set('a', 1), map.set('b', 2), map.set('c', 3)])
  await map.delete('b')
  expect([...map.keys()].map((key, index) => [key, [...map.values()][index]])).toEqual([...map])
  expect(Object.fromEntries(map)).toEqual({ a: 1, c: 3 })
})

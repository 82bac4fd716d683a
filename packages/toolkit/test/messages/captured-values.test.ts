import { Readable } from 'node:stream'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { copyValue } from '../../src/codec/values.ts'
import { joinCluster } from '../../src/index.ts'
import { virtualCluster } from '../adapters/virtual.ts'

it.each([
  ['an object', () => ({ rooms: ['a'] }), (value) => value.rooms.push(new Set())],
  ['bytes', () => Buffer.of(1), (value) => value.fill(2)],
  ['nested bytes', () => ({ bytes: Buffer.of(1) }), (value) => value.bytes.fill(2)],
])(
  'changing %s right after a call to publish(), set(), ask() or track() does not affect what is sent',
  { tags: 'slow' },
  async (_, make, change) => {
    const { network, members } = await virtualCluster(2)
    const got = []
    for (const each of members) {
      each.topic('t').subscribe((value) => got.push(value))
      each.handle('h', (value) => void got.push(value))
    }
    await network.advance(100)
    const [here] = members
    const value = make()
    const calls = [
      here.topic('t').publish(value),
      here.topic('t').publish(value),
      here.map('m').set('key', value),
      ...members.map(({ self }) => here.ask(self, 'h', value)),
    ]
    here.presence('p').track('key', value)
    change(value)
    await Promise.all(calls)
    for (const each of [...members, await network.join()]) {
      got.push(each.map('m').get('key'), each.presence('p').list()[0].metas[0])
    }
    expect(got).toEqual(Array(12).fill(make()))
  },
)

it('joinCluster ignores changes to its options after the call', async () => {
  const meta = { zone: { name: 'a' } }
  const options = { app: 'test', name: 'one', thread: false, logger: false as const, meta }
  const joining = joinCluster(options)
  options.name = 'two'
  meta.zone.name = 'b'
  await using cluster = await joining
  expect(cluster.self).toMatchObject({ name: 'one', meta: { zone: { name: 'a' } } })
})

const Money = runInNewContext('(class { #cents = 5; get cents() { return this.#cents } })')

it.each<[string, unknown]>([
  ['an iterator', new Map([[1, 2]]).keys()],
  ['a generator', (function* () {})()],
  ['an async generator', (async function* () {})()],
  ['an iterable', { *[Symbol.iterator]() {} }],
  ['a stream', Readable.from([])],
  ['an instance with only private fields', new Money()],
  ['a WeakRef', new WeakRef({})],
  ['an AbortSignal', new AbortController().signal],
  ['a Map of another realm', runInNewContext('new Map([[1, 2]])')],
])('%s is rejected instead of being sent as an empty object', (_, value) => {
  expect(() => copyValue(value)).toThrow(expect.objectContaining({ code: 'ERR_DATA' }))
  expect(() => copyValue({ at: new Date(), total: value })).toThrow(/^`total/)
})

it('objects that are really empty, or have public fields or toJSON, are still sent', () => {
  class Filter {}
  class Point {
    x = 1
    move() {}
  }
  const empty = [{}, Object.create(null), runInNewContext('({})'), new Filter()]
  expect(copyValue(empty)).toEqual([{}, {}, {}, {}])
  expect(copyValue([new Point(), { toJSON: () => 'a' }, Object(1)])).toEqual([{ x: 1 }, 'a', 1])
})

import { local, MemberLinks, Memberlist, type MemberlistEvent } from '@hearsay/memberlist'
import { afterEach, expect, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import type { KeyValueStore } from '../../src/store.ts'
import { openNativeStore } from '../../src/stores/native-store.ts'

ignoreStalls()

const open: AsyncDisposable[] = []

afterEach(async () => {
  for (const each of open.splice(0).reverse()) await each[Symbol.asyncDispose]()
})

/** A member that has shut down must not be declared failed while its last writes are under way. */
const settings = { ...local(), tcpTimeoutMs: 60_000, probeIntervalMs: 600_000, crashWatch: false }

async function member(name: string): Promise<{ list: Memberlist; store: KeyValueStore }> {
  const store = await openNativeStore()
  const list = await Memberlist.create({ ...settings, name, bind: { host: '127.0.0.1', port: 0 } })
  open.push(list, store)
  return { list, store }
}

/** Resolves once that many others keep the map. */
async function peers(store: KeyValueStore, list: Memberlist, count: number): Promise<void> {
  while (store.stats().peers < count) await new Promise((resolve) => list.once('event', resolve))
}

test('Attaching a promise names the missing await, and leaves the store free to attach', async () => {
  const { list, store } = await member('a')
  await expect(store.attach(Promise.resolve(list))).rejects.toThrow('Is `await` missing?')
  await expect(store.attach(list)).resolves.toBeUndefined()
})

test('Opening a store on the promise of a storage names the missing await', async () => {
  await expect(openNativeStore({ storage: Promise.resolve() })).rejects.toThrow(
    'Put `await` before',
  )
})

test('A search time that is text, as from an environment variable, is refused as text', async () => {
  const { list, store } = await member('a')
  await store.attach(list)
  await expect(store.ready({ searchMs: '0' })).rejects.toThrow('searchMs must be a number')
})

test('Stores on real sockets replicate writes without emitting message events to the application', {
  tags: 'slow',
}, async () => {
  const [a, b, outsider] = [await member('a'), await member('b'), await member('outsider')]
  const messages: MemberlistEvent[] = []
  for (const { list } of [a, b, outsider]) list.on('message', (event) => messages.push(event))
  await a.store.put('before', Buffer.from('1'))
  for (const { list, store } of [a, b]) await store.attach(list)
  for (const { list } of [b, outsider]) await list.join([`127.0.0.1:${a.list.bound.port}`])
  await peers(a.store, a.list, 1)
  await peers(b.store, b.list, 1)

  const large = Buffer.alloc(16 * 1_024 * 1_024, 7)
  const { holders } = await a.store.put('large', large, { acks: 1, timeoutMs: 20_000 })
  expect(holders).toEqual(['b'])
  expect(b.store.get('large')?.value.length).toBe(large.length)
  while (b.store.get('before') === undefined) {
    await new Promise((resolve) => b.store.on('change', resolve))
  }
  expect(messages).toEqual([])
  expect(a.store.stats().peers).toBe(1)
})

test('attach() rejects if the store is already attached or closed', async () => {
  const { list, store } = await member('a')
  await store.attach(list)
  await expect(store.attach(list)).rejects.toMatchObject({ code: 'ERR_KV_OPTION' })
  await store[Symbol.asyncDispose]()
  await expect(store.attach(list)).rejects.toMatchObject({ code: 'ERR_KV_CLOSED' })
})

test.each([
  ['warns if the first is open', false, ['replaced']],
  ['does not warn if the first is closed', true, []],
])('Attaching a second store to a member %s', async (_, isClosed, expected) => {
  const { list, store } = await member('a')
  const second = await openNativeStore()
  open.push(second)
  const codes: string[] = []
  for (const each of [store, second]) each.on('warning', ({ code }) => codes.push(code))
  await store.attach(list)
  if (isClosed) await store.close()
  await second.attach(list)
  expect(codes).toEqual(expected)
})

test('A replaced store refuses writes and ends its watches, instead of going stale', async () => {
  const [{ list, store }, second] = [await member('a'), await openNativeStore()]
  open.push(second)
  second.on('warning', () => {})
  await store.attach(list)
  const next = store.watch().next()
  await second.attach(list)
  await expect(store.put('key', 'value')).rejects.toMatchObject({ code: 'ERR_KV_CLOSED' })
  expect((await next).done).toBe(true)
})

test('Closing a replaced store leaves its successor replicating', { tags: 'slow' }, async () => {
  const [a, b, second] = [await member('a'), await member('b'), await openNativeStore()]
  open.push(second)
  second.on('warning', () => {})
  await a.store.attach(a.list)
  await second.attach(a.list)
  await a.store.close()
  await b.store.attach(b.list)
  await b.list.join([`127.0.0.1:${a.list.bound.port}`])
  expect((await b.store.put('key', 'value', { acks: 1, timeoutMs: 10_000 })).holders).toEqual(['a'])
})

test.each(['close', 'shutdown'])(
  'A store that shares the links sends its last writes if it closes after list.%s()',
  { tags: 'slow' },
  async (stop) => {
    const [a, b] = [await member('a'), await member('b')]
    const before = await MemberLinks.open(a.list)
    for (const { list, store } of [a, b]) await store.attach(list)
    const after = await MemberLinks.open(b.list)
    before.handle('echo', (bytes) => bytes)
    await b.list.join([`127.0.0.1:${a.list.bound.port}`])
    await peers(a.store, a.list, 1)
    expect(String(await after.request('a', 'echo', 'x'))).toBe('x')
    await before.close()

    await Promise.all(['1', '2', '3'].map((key) => b.store.put(key, Buffer.alloc(400_000))))
    await b.list[stop]()
    await b.store.close()
    expect(a.store.stats().keys).toBe(3)
    await expect(after.request('a', 'echo')).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    await a.list.leave({ timeoutMs: 0 }).catch(() => undefined)
  },
)

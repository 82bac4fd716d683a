import { Buffer } from 'node:buffer'
import { describe, expect, it } from 'vitest'
import { openGoExampleStore } from '../../src/go-example/go-example-store.ts'
import { kvLimits } from '../../src/limits.ts'
import { openNativeStore, putAll } from '../../src/stores/native-store.ts'
import { CommandedStorage } from '../storage/commanded-storage.ts'

const entry = (key, value = Buffer.from('abc'), expiresAt = undefined) => ({
  key,
  value,
  expiresAt,
})
const codesOf = ({ errors }) => errors.map(({ code }) => code)
const keysOf = (store) => store.list().entries.map(({ key }) => key)

describe.each([
  ['native', openNativeStore],
  ['Go example', openGoExampleStore],
])('putAll on the %s store', (_, open) => {
  it('writes the entries that follow an invalid one, and counts both kinds', async () => {
    await using store = await open()
    const large = Buffer.allocUnsafe(kvLimits.valueBytes + 1)
    const entries = [entry('a'), entry('k'.repeat(513)), entry('large', large), entry('b')]
    const result = await putAll(store, entries)
    expect(keysOf(store)).toEqual(['a', 'b'])
    expect(result).toMatchObject({ keys: 2, bytes: 6 })
    expect(codesOf(result).sort()).toEqual(['ERR_KV_KEY', 'ERR_KV_TOO_LARGE'])
    expect(store.stats()).toMatchObject({
      writes: 2,
      waitingWrites: 0,
      writesRefused: { ERR_KV_KEY: 1, ERR_KV_TOO_LARGE: 1 },
    })
  })

  it('writes each entry before it takes the next', async () => {
    await using store = await open()
    const seen = []
    function* entries() {
      yield entry('a')
      seen.push(...keysOf(store))
    }
    await putAll(store, entries())
    expect(seen).toEqual(['a'])
  })

  it('resolves without waiting for the disk if it writes nothing', async () => {
    await using store = await open()
    expect(await putAll(store, [])).toEqual({ keys: 0, bytes: 0, errors: [] })
  })

  it('fails after the store was closed', async () => {
    const store = await open()
    await store.close()
    expect(codesOf(await putAll(store, [entry('a')]))).toEqual(['ERR_KV_CLOSED'])
  })

  it('reports no key as written if the disk refuses the batch', async () => {
    const storage = new CommandedStorage()
    await using store = await open({ storage })
    store.on('warning', () => {})
    storage.isFull = true
    const result = await putAll(store, [entry('a'), entry('b')])
    expect(result).toMatchObject({ keys: 0, bytes: 0 })
    expect(codesOf(result)).toContain('ERR_KV_STORAGE')
    expect(keysOf(store)).toEqual([])
    expect(store.stats()).toMatchObject({ waitingWrites: 0, writesRefused: { ERR_KV_STORAGE: 2 } })
  })
})

describe('putAll on the native store', () => {
  it('keeps the expiry time', async () => {
    await using store = await openNativeStore()
    await putAll(store, [entry('a', undefined, 2 ** 47)])
    expect(store.get('a').expiresAt).toBe(2 ** 47)
  })

  it('resolves only when the entries are stored', async () => {
    const storage = new CommandedStorage()
    await using store = await openNativeStore({ storage })
    storage.pause()
    const writing = putAll(store, [entry('a'), entry('b')])
    const early = await Promise.race([writing, new Promise((resolve) => setImmediate(resolve))])
    const { waitingWrites } = store.stats()
    storage.goOn()
    await writing
    expect(early).toBeUndefined()
    expect(waitingWrites).toBe(2)
  })

  it('refuses the entries above the limit on waiting writes', { tags: 'slow' }, async () => {
    await using store = await openNativeStore()
    const entries = Array.from({ length: kvLimits.waitingWrites + 1 }, (_, n) => entry(`${n}`))
    expect(codesOf(await putAll(store, entries))).toEqual(['ERR_KV_OVERLOAD'])
  })
})

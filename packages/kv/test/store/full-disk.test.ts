import { setImmediate as turn } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { KvError } from '../../src/errors.ts'
import { openGoExampleStore } from '../../src/go-example/go-example-store.ts'
import type { KeyValueStore } from '../../src/store.ts'
import { openNativeStore } from '../../src/stores/native-store.ts'
import { CommandedStorage } from '../storage/commanded-storage.ts'

const bytes = (value: string): Uint8Array => new TextEncoder().encode(value)

function read(store: KeyValueStore, key: string): string | undefined {
  const entry = store.get(key)
  return entry && new TextDecoder().decode(entry.value)
}

async function codeOf(write: Promise<unknown>): Promise<string> {
  try {
    await write
    return 'written'
  } catch (error) {
    if (error instanceof KvError) return error.code
    throw error
  }
}

/** Long enough for the disk to be tried again. */
const untilTriedAgain = () => vi.advanceTimersByTimeAsync(1_500)

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
afterEach(() => void vi.useRealTimers())

describe.each([
  ['native', openNativeStore],
  ['go-example', openGoExampleStore],
] as const)('a %s store whose disk is full', (_, open) => {
  test('refuses writes without applying them, and accepts writes again once the disk has room', async () => {
    const storage = new CommandedStorage()
    await using store = await open({ storage })
    await store.put('kept', bytes('old'))
    storage.isFull = true
    expect(await codeOf(store.put('kept', bytes('new')))).toBe('ERR_KV_STORAGE')
    expect(await codeOf(store.put('other', bytes('new')))).toBe('ERR_KV_STORAGE')
    expect(await codeOf(store.delete('kept'))).toBe('ERR_KV_STORAGE')
    expect([read(store, 'kept'), read(store, 'other')]).toEqual(['old', undefined])
    await untilTriedAgain()
    expect(await codeOf(store.put('other', bytes('new')))).toBe('ERR_KV_STORAGE')

    storage.isFull = false
    await untilTriedAgain()
    expect(await codeOf(store.put('other', bytes('newer')))).toBe('written')
    await using again = await open({ storage: storage.reopen() })
    expect([read(again, 'kept'), read(again, 'other')]).toEqual(['old', 'newer'])
  })

  async function refusing() {
    const storage = new CommandedStorage()
    const store = (await open({ storage })).on('warning', () => {})
    for (const key of 'abc') await store.put(key, key.repeat(500))
    Object.assign(storage, { isFull: true, fittingBytes: 100 })
    expect(await codeOf(store.put('a', 'new'.repeat(500)))).toBe('ERR_KV_STORAGE')
    return { storage, store }
  }

  test('stores a delete without the changes that do not fit, and goes on refusing other writes', async () => {
    const { storage, store } = await refusing()
    await store.delete('b')
    await store.delete('c', { ifVersion: store.get('c')?.version })
    expect(await codeOf(store.put('d', 'small'))).toBe('ERR_KV_STORAGE')
    expect(await codeOf(store.delete('absent'))).toBe('ERR_KV_STORAGE')
    await store.close()
    await using again = await open({ storage: storage.reopen() })
    expect(again.list().entries.map(({ key }) => key)).toEqual(['a'])
  })

  test('stores a delete that came together with a write that does not fit', async () => {
    const storage = new CommandedStorage()
    await using store = await open({ storage })
    await store.put('a', 'v')
    Object.assign(storage, { isFull: true, fittingBytes: 100 })
    const writes = [store.put('b', 'v'.repeat(500)), store.delete('a')]
    expect(await Promise.all(writes.map(codeOf))).toEqual(['ERR_KV_STORAGE', 'written'])
  })

  test('rolls back a delete that does not fit either', async () => {
    const { storage, store } = await refusing()
    storage.fittingBytes = 0
    expect(await codeOf(store.delete('b'))).toBe('ERR_KV_STORAGE')
    expect(read(store, 'b')).toBe('b'.repeat(500))
    await store.close()
  })

  test.each([false, true])(
    'stores a delete that comes during a failing retry (closing: %s)',
    async (isClosing) => {
      const { storage, store } = await refusing()
      storage.pause()
      await untilTriedAgain()
      const deleted = codeOf(store.delete('b'))
      const closed = isClosing ? store.close() : undefined
      await turn()
      storage.goOn()
      expect(await deleted).toBe('written')
      await (closed ?? store.close())
      await using again = await open({ storage: storage.reopen() })
      expect([read(again, 'b'), store.stats().writes]).toEqual([undefined, 5])
    },
  )

  test('rolls back all unfinished writes, newest first', async () => {
    const storage = new CommandedStorage()
    await using store = await open({ storage })
    await store.put('k', bytes('0'))
    storage.pause()
    const writes = [store.put('k', bytes('1')), store.put('k', bytes('2'))]
    await turn()
    writes.push(store.delete('k'), store.put('new', bytes('1')))
    await turn()
    writes.push(store.put('k', bytes('3')))
    storage.isFull = true
    storage.goOn()
    expect(new Set(await Promise.all(writes.map(codeOf)))).toEqual(new Set(['ERR_KV_STORAGE']))
    expect([read(store, 'k'), read(store, 'new')]).toEqual(['0', undefined])
  })

  test('does not restore a refused write after a restart, even if it had reached the disk', async () => {
    const storage = new CommandedStorage()
    await using store = await open({ storage })
    await store.put('k', bytes('old'))
    Object.assign(storage, { isFull: true, keepsRefused: true })
    expect(await codeOf(store.put('k', bytes('new')))).toBe('ERR_KV_STORAGE')
    expect(await codeOf(store.put('other', bytes('new')))).toBe('ERR_KV_STORAGE')
    storage.isFull = false
    await untilTriedAgain()
    await store.put('last', bytes('x'))
    await using again = await open({ storage: storage.reopen() })
    expect([read(again, 'k'), read(again, 'other')]).toEqual(['old', undefined])
  })

  test('opens for reading, and accepts writes once the disk has room', async () => {
    const before = new CommandedStorage()
    const first = await open({ storage: before })
    await first.put('k', bytes('v'))
    const storage = before.reopen()
    storage.isFull = true
    await using store = await open({ storage })
    expect(read(store, 'k')).toBe('v')
    expect(store.refusal?.message).toContain('No space left on device.')
    expect(await codeOf(store.put('k', bytes('w')))).toBe('ERR_KV_STORAGE')
    storage.isFull = false
    await untilTriedAgain()
    expect(store.refusal).toBeUndefined()
    expect(await codeOf(store.put('k', bytes('w')))).toBe('written')
  })

  test('reports a refused write to watchers, and then its rollback', async () => {
    const storage = new CommandedStorage()
    await using store = await open({ storage })
    const seen: string[] = []
    store.on('change', (change) => {
      seen.push(change.type === 'put' ? new TextDecoder().decode(change.value) : change.type)
    })
    await store.put('k', bytes('old'))
    storage.isFull = true
    await Promise.all([codeOf(store.put('k', bytes('new'))), codeOf(store.put('l', bytes('1')))])
    await turn()
    expect(seen).toEqual(['old', 'new', '1', 'delete', 'old'])
  })
})

import { describe, expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import type { Change, KvStore } from '../../src/store.ts'
import { openNativeStore } from '../../src/stores/native-store.ts'
import { cursorOf } from '../../src/watching/watcher.ts'

const bytes = (value: string): Uint8Array => new TextEncoder().encode(value)

async function take(watch: AsyncIterator<Change, undefined>, count: number): Promise<Change[]> {
  const changes: Change[] = []
  while (changes.length < count) {
    const { value } = await watch.next()
    if (value === undefined) break
    changes.push(value)
  }
  return changes
}

const brief = (change: Change): string =>
  change.type === 'reset' ? 'reset' : `${change.type} ${change.key}`

/** Writes the key `other` until all earlier changes have left the change log. */
async function fillLog(store: KvStore): Promise<void> {
  await Promise.all(Array.from({ length: kvLimits.changes }, () => store.put('other', bytes('v'))))
}

describe('store.watch()', () => {
  it('yields only later changes of the given key or prefix', async () => {
    await using store = await openNativeStore()
    await store.put('a/0', bytes('before'))
    const prefix = store.watch({ prefix: 'a/' })
    const key = store.watch({ key: 'a/1' })
    for (const name of ['a/1', 'b', 'a/2']) await store.put(name, bytes('v'))
    await store.delete('a/1')
    await store.delete('never there')
    expect((await take(prefix, 3)).map(brief)).toEqual(['put a/1', 'put a/2', 'delete a/1'])
    expect((await take(key, 2)).map(brief)).toEqual(['put a/1', 'delete a/1'])
  })

  it('keeps waiting while only other keys change', async () => {
    await using store = await openNativeStore()
    const waiting = store.watch({ key: 'a' }).next()
    await store.put('b', bytes('v'))
    await store.put('c', bytes('v'))
    await store.put('a', bytes('v'))
    expect((await waiting).value).toMatchObject({ type: 'put', key: 'a' })
  })

  it('resumes from a cursor without missing a change', async () => {
    await using store = await openNativeStore()
    const first = store.watch()
    for (const name of ['a', 'b', 'c']) await store.put(name, bytes('v'))
    const [, { cursor }] = await take(first, 2)
    await first.return?.()
    await store.put('d', bytes('v'))
    const again = await take(store.watch({ since: cursor }), 2)
    expect(again.map(brief)).toEqual(['put c', 'put d'])
  })

  it('yields a reset and the whole state if it cannot resume from the cursor', async () => {
    await using store = await openNativeStore()
    for (let index = 0; index < 600; index++) await store.put(`k${index}`, bytes('v'))
    const watch = store.watch({ since: 'of-another-life' })
    const changes = await take(watch, 601)
    expect(brief(changes[0])).toBe('reset')
    expect(new Set(changes.slice(1).map(brief)).size).toBe(600)
    await store.delete('k0')
    expect((await take(watch, 1)).map(brief)).toEqual(['delete k0'])
    const half = store.watch({ since: changes[300].cursor })
    expect((await take(half, 1)).map(brief)).toEqual(['reset'])
    const whole = store.watch({ since: changes[600].cursor })
    expect((await take(whole, 1)).map(brief)).toEqual(['delete k0'])
  })

  it('yields a reset and the current state to a reader that has fallen too far behind', {
    tags: 'slow',
  }, async () => {
    await using store = await openNativeStore()
    const slow = store.watch()
    for (let turn = 0; turn < kvLimits.changes + 10; turn++) void store.put('k', bytes(`${turn}`))
    await store.put('last', bytes('v'))
    expect((await take(slow, 3)).map(brief)).toEqual(['reset', 'put k', 'put last'])
    expect(store.stats().watcherResets).toBe(1)
  })

  it('flags the last change of the snapshot that follows a reset, even if the store is empty', async () => {
    await using store = await openNativeStore()
    for (let index = 0; index < 64; index++) await store.put(`k${index}`, bytes('v'))
    const watch = store.watch({ since: '0' })
    const state = await take(watch, 65)
    await store.put('later', bytes('v'))
    const marks = [...state, ...(await take(watch, 1))].map(({ last }) => last)
    expect(marks).toEqual([...Array(64).fill(undefined), true, undefined])
    const [empty] = await take(store.watch({ key: 'none', since: '0' }), 1)
    expect(empty).toMatchObject({ type: 'reset', last: true })
  })

  it('yields the changes of its key without a reset, however many other keys were written', {
    tags: 'slow',
  }, async () => {
    await using store = await openNativeStore()
    const [late, early] = ['late', 'early'].map((key) => store.watch({ key }))
    void store.put('early', bytes('v'))
    await fillLog(store)
    await store.put('late', bytes('v'))
    expect((await take(late, 1)).map(brief)).toEqual(['put late'])
    expect((await take(early, 1)).map(brief)).toEqual(['put early'])
  })

  it('finishes its snapshot before the next reset if it falls too far behind meanwhile', {
    tags: 'slow',
  }, async () => {
    await using store = await openNativeStore()
    for (const key of ['a', 'b']) await store.put(key, bytes('v'))
    const watch = store.watch({ since: '0' })
    await take(watch, 2)
    await store.delete('a')
    await fillLog(store)
    const changes = await take(watch, 2)
    expect(changes.map(brief)).toEqual(['put b', 'reset'])
    expect(changes[0].last).toBe(true)
    expect((await take(store.watch({ since: changes[0].cursor }), 1)).map(brief)).toEqual(['reset'])
  })

  it('counts a lost place in `watcherResets`, but not a snapshot that was asked for', {
    tags: 'slow',
  }, async () => {
    await using store = await openNativeStore()
    const watch = store.watch({ since: '0' })
    await take(watch, 1)
    expect(store.stats().watcherResets).toBe(0)
    await store.put('a', bytes('v'))
    await fillLog(store)
    await take(watch, 1)
    expect(store.stats().watcherResets).toBe(1)
  })

  it('resumes from the end of a snapshot during which many other keys were written', {
    tags: 'slow',
  }, async () => {
    await using store = await openNativeStore()
    await store.put('a', bytes('v'))
    const watch = store.watch({ key: 'a', since: '0' })
    await take(watch, 1)
    await fillLog(store)
    await store.delete('a')
    const [{ cursor: since }] = await take(watch, 1)
    expect((await take(store.watch({ key: 'a', since }), 1)).map(brief)).toEqual(['delete a'])
  })

  it('resets the watcher with the most unread bytes if not all unread changes fit', {
    tags: 'slow',
  }, async () => {
    await using store = await openNativeStore()
    const sizes = { small: 0.1, medium: 0.45, large: 0.5 }
    const watches = Object.keys(sizes).map((key) => store.watch({ key }))
    for (const [key, share] of Object.entries(sizes)) {
      await store.put(key, new Uint8Array(Math.floor(share * kvLimits.changeBytes)))
    }
    await fillLog(store)
    const first = await Promise.all(watches.map((watch) => take(watch, 1)))
    expect(first.flat().map(brief)).toEqual(['put small', 'put medium', 'reset'])
  })

  it('counts a change once against that limit, however many watchers have yet to read it', {
    tags: 'slow',
  }, async () => {
    await using store = await openNativeStore()
    const watches = ['k', 'ke', 'key', 'key'].map((prefix) => store.watch({ prefix }))
    await store.put('key', new Uint8Array(kvLimits.changeBytes / 2))
    await fillLog(store)
    const first = await Promise.all(watches.map((watch) => take(watch, 1)))
    expect(first.flat().map(brief)).toEqual(Array(4).fill('put key'))
  })

  it('ends when its signal fires or the store closes', async () => {
    const store = await openNativeStore()
    const controller = new AbortController()
    const signalled = store.watch({ signal: controller.signal })
    const other = store.watch()
    const waiting = [signalled.next(), other.next()]
    controller.abort()
    expect(store.stats().watchers).toBe(1)
    await store[Symbol.asyncDispose]()
    expect(await Promise.all(waiting)).toEqual([
      { done: true, value: undefined },
      { done: true, value: undefined },
    ])
    expect(await store.watch().next()).toEqual({ done: true, value: undefined })
  })
})

describe('a watch that resumes from the cursor of an earlier watch, which had not yielded anything,', () => {
  it('yields the first change that was made after the earlier watch began', async () => {
    await using store = await openNativeStore()
    await store.put('before', bytes('v'))
    const since = cursorOf(store.watch())
    await store.put('after', bytes('v'))
    for (const cursor of [since, cursorOf(store.watch({ since }))]) {
      expect((await take(store.watch({ since: cursor }), 1)).map(brief)).toEqual(['put after'])
    }
  })

  it('yields a reset if the earlier watch would have started with a reset', async () => {
    await using store = await openNativeStore()
    await store.put('a', bytes('v'))
    const since = cursorOf(store.watch({ since: '0' }))
    await store.put('b', bytes('v'))
    expect((await take(store.watch({ since }), 1)).map(brief)).toEqual(['reset'])
  })
})

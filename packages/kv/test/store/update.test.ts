import { heapLimit } from '@hearsay/memberlist/internal'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { KvError, openGoExampleStore, openNativeStore } from '../../src/index.ts'
import { kvLimits } from '../../src/limits.ts'
import { MemoryStorage } from '../storage/memory-storage.ts'
import { virtualHosts } from './hosts.ts'

const addOne = (entry) => `${Number(entry?.value ?? 0) + 1}`
const read = (store) => store.get('key')?.value.toString()
const never = () => new Promise(() => {})
const errorOf = (promise) => promise.catch((error) => error)

async function alone(open = openNativeStore, options = {}) {
  const store = await open(options)
  onTestFinished(() => store.close())
  return store
}

async function joined(count) {
  const { cluster, cut, start } = virtualHosts()
  const stores = []
  for (let number = 1; number <= count; number++) {
    const { store, join } = await start(number, openNativeStore())
    if (number > 1) await join(1)
    stores.push(store)
  }
  await cluster.elapse(3_000)
  return { cluster, cut, stores, store: stores[0] }
}

describe.each([
  ['native', openNativeStore],
  ['Go example', openGoExampleStore],
])('The %s store', (_, open) => {
  class Inherited {
    get ifVersion() {
      return undefined
    }
  }

  it.for([
    ['undefined', { ifVersion: undefined }],
    ['null', { ifVersion: null }],
    ['undefined beside ifAbsent: false', { ifVersion: undefined, ifAbsent: false }],
    ['a getter that returns undefined', new Inherited()],
  ])('refuses a put and a delete whose ifVersion is %s', async ([, options]) => {
    const store = await alone(open)
    await store.put('key', 'old')
    const refusal = { code: 'ERR_KV_OPTION', message: expect.stringContaining('store.update(') }
    await expect(store.put('key', 'new', options)).rejects.toMatchObject(refusal)
    await expect(store.delete('key', options)).rejects.toMatchObject(refusal)
    expect(read(store)).toBe('old')
  })

  it('takes ifAbsent as the condition if ifVersion is undefined beside it', async () => {
    const store = await alone(open)
    const create = (value) => store.put('key', value, { ifAbsent: true, ifVersion: undefined })
    await create('first')
    await expect(create('second')).rejects.toMatchObject({ code: 'ERR_KV_CONDITION' })
  })

  it('runs concurrent updates in the order of their calls, without a retry', async () => {
    const store = await alone(open)
    const change = vi.fn(async (entry) => addOne(entry))
    const results = await Promise.all([1, 2, 3].map(() => store.update('key', change)))
    expect(results.map(({ value, existed }) => `${String(value)} ${existed}`)).toEqual([
      '1 false',
      '2 true',
      '3 true',
    ])
    expect([change.mock.calls.length, results[2].version]).toEqual([3, store.get('key').version])
  })

  it('starts the next update of a key while the last one waits for the disk', async () => {
    const store = await alone(open, { storage: new MemoryStorage() })
    const first = store.update('key', addOne)
    const second = store.update('key', addOne)
    expect(read(store)).toBe('2')
    await Promise.all([first, second])
  })

  it.for([
    ['created', undefined, (store) => store.put('key', '10'), '11'],
    ['changed', '1', (store) => store.put('key', '10'), '11'],
    ['deleted', '5', (store) => store.delete('key'), '1'],
  ])('repeats an update if the key was %s meanwhile', async ([, before, interfere, after]) => {
    const store = await alone(open)
    if (before !== undefined) await store.put('key', before)
    const change = vi.fn(addOne).mockImplementationOnce(async () => {
      await interfere(store)
      return 'stale'
    })
    await store.update('key', change)
    expect(read(store)).toBe(after)
  })

  it.for([
    [() => {}, /returned undefined. Is `return` missing\?/],
    [async () => {}, /returned undefined/],
    [() => null, /returned null/],
    [() => 1, /type number. Convert it with String\(\)/],
    [(entry) => entry, /type object/],
  ])('refuses an update whose change is %s', async ([change, message]) => {
    const store = await alone(open)
    await store.put('key', 'old')
    const error = await errorOf(store.update('key', change))
    expect(error).toMatchObject({ code: 'ERR_KV_OPTION', message: expect.stringMatching(message) })
    expect(read(store)).toBe('old')
  })
})

describe('An update', () => {
  it('rejects with the error of its change, even a conflict, and lets the next one run', async () => {
    const store = await alone()
    const error = new KvError('ERR_KV_CONDITION', 'Another key has changed.')
    const change = vi.fn().mockRejectedValue(error)
    const [failed] = await Promise.all([
      errorOf(store.update('key', change)),
      store.update('key', addOne),
    ])
    expect(failed).toBe(error)
    expect([change.mock.calls.length, read(store)]).toEqual([1, '1'])
  })

  class Conditional {
    get ifVersion() {
      return 'a'
    }
  }

  it.for([
    [{ ifAbsent: true }, 'ERR_KV_OPTION'],
    [new Conditional(), 'ERR_KV_OPTION'],
    [{ timeoutMs: 0 }, 'ERR_KV_OPTION'],
    [{ ttlMs: 1, expiresAt: 1 }, 'ERR_KV_OPTION'],
    [{ signal: AbortSignal.abort() }, 'ERR_KV_ABORTED'],
  ])('with the options %o fails with %s before it calls its change', async ([options, code]) => {
    const [store, change] = [await alone(), vi.fn(addOne)]
    await expect(store.update('key', change, options)).rejects.toMatchObject({ code })
    expect(change).not.toHaveBeenCalled()
  })

  it('takes a new expiry from its options, also from a getter', async () => {
    const store = await alone()
    await store.put('key', '1', { ttlMs: 60_000 })
    const expiresAt = Date.now() + 3_600_000
    await store.update('key', addOne, Object.create({ expiresAt }))
    expect(store.get('key').expiresAt).toBe(expiresAt)
    await store.update('key', addOne, { ttlMs: 7_200_000 })
    expect(store.get('key').expiresAt).toBeGreaterThan(expiresAt + 3_000_000)
  })

  it('ends when its signal fires, in its change or in the queue', async () => {
    const [store, aborter] = [await alone(), new AbortController()]
    const { signal } = aborter
    const updates = [never, addOne].map((change) =>
      errorOf(store.update('key', change, { signal })),
    )
    aborter.abort()
    const aborted = { code: 'ERR_KV_ABORTED' }
    expect(await Promise.all(updates)).toMatchObject([aborted, aborted])
    expect(read(store)).toBeUndefined()
  })

  it.for([
    ['never ends', never],
    ['returns a value', () => 'value'],
    ['resolves with a value', async () => 'value'],
  ])('writes nothing if its change fires the signal and %s', async ([, result]) => {
    const [store, aborter] = [await alone(), new AbortController()]
    const change = () => {
      aborter.abort()
      return result()
    }
    const error = await errorOf(store.update('key', change, { signal: aborter.signal }))
    expect([error.code, read(store)]).toEqual(['ERR_KV_ABORTED', undefined])
  })

  it('times out without blocking the event loop if every attempt has a conflict', async () => {
    const store = await alone()
    let hasYielded = false
    setImmediate(() => {
      hasYielded = true
    })
    const seen = []
    const change = () => {
      seen.push(hasYielded)
      void store.put('key', 'other')
      return 'mine'
    }
    const error = await errorOf(store.update('key', change, { timeoutMs: 50 }))
    expect(error).toMatchObject({
      code: 'ERR_KV_TIMEOUT',
      message: expect.stringContaining('kept changing'),
    })
    expect([seen.lastIndexOf(false), read(store)]).toEqual([0, 'other'])
  })

  it.for([{ askedWrites: 2 }, { heapPerUpdateBytes: heapLimit() / 2 }])(
    'is refused while too many others wait, with the limit %o',
    async (limit) => {
      const store = await alone()
      const usual = { ...kvLimits }
      onTestFinished(() => void Object.assign(kvLimits, usual))
      Object.assign(kvLimits, limit)
      const add = () => errorOf(store.update('key', async (entry) => addOne(entry)))
      const outcomes = await Promise.all([add(), add(), add()])
      expect(outcomes.map(({ code }) => code)).toEqual([undefined, undefined, 'ERR_KV_OVERLOAD'])
      expect(`${(await add()).value}`).toBe('3')
    },
  )
})

describe('An update in a cluster', { tags: 'slow' }, () => {
  it('counts 60 concurrent additions at three stores, which take turns', async () => {
    const { cluster, stores } = await joined(3)
    const change = vi.fn(addOne)
    // A message takes 100 ms here, so 60 round trips need more than the default timeout.
    const add = (store) => store.update('key', change, { timeoutMs: 30_000 })
    const updates = stores.flatMap((store) => Array.from({ length: 20 }, () => add(store)))
    const counts = (await cluster.finish(Promise.all(updates))).map(({ value }) => Number(value))
    expect(new Set(counts).size).toBe(60)
    await cluster.until(() => stores.every((store) => read(store) === '60'))
    expect(Math.max(counts[0], counts[20], counts[40])).toBeLessThanOrEqual(6)
    expect(change.mock.calls.length).toBeLessThanOrEqual(3 * 60)
  })

  it('keeps the expiry exactly, at every member', async () => {
    const { cluster, stores, store } = await joined(2)
    await cluster.finish(store.put('key', '0', { ttlMs: 60_000 }))
    const { expiresAt } = store.get('key')
    for (const each of [...stores, ...stores]) await cluster.finish(each.update('key', addOne))
    await cluster.until(() => stores.every((each) => read(each) === '4'))
    expect(stores.map((each) => each.get('key').expiresAt)).toEqual([expiresAt, expiresAt])
  })

  it('treats a key that expires during the attempt as absent', async () => {
    const { cluster, store } = await joined(2)
    void store.put('key', '41', { ttlMs: 100 })
    const change = vi.fn(addOne)
    await cluster.finish(store.update('key', change))
    expect(change.mock.results.map(({ value }) => value)).toEqual(['42', '1'])
    expect([read(store), store.get('key').expiresAt]).toEqual(['1', undefined])
  })

  it('does not repeat a write whose confirmations are missing', async () => {
    const { cluster, store } = await joined(2)
    const error = await cluster.finish(errorOf(store.update('key', addOne, { acks: 2 })))
    expect([error.code, read(store)]).toEqual(['ERR_KV_ACKS', '1'])
  })

  it('counts towards the limit while its write waits for confirmations', async () => {
    const { cluster, store } = await joined(2)
    const usual = { ...kvLimits }
    onTestFinished(() => void Object.assign(kvLimits, usual))
    kvLimits.heapPerUpdateBytes = heapLimit()
    const first = store.update('key', addOne, { acks: 1 })
    await cluster.until(() => read(store) === '1')
    const second = await cluster.finish(errorOf(store.update('other', addOne)))
    expect(second.code).toBe('ERR_KV_OVERLOAD')
    await cluster.finish(first)
  })

  it('gives a silent member only the rest of its timeout, and names that member', async () => {
    const { cluster, cut, store } = await joined(2)
    cut.add('host2')
    const slow = () => new Promise((resolve) => setTimeout(resolve, 600, 'value'))
    const startedAt = performance.now()
    const error = await cluster.finish(errorOf(store.update('key', slow, { timeoutMs: 1_000 })))
    expect(error).toMatchObject({ code: 'ERR_KV_TIMEOUT', data: { awaited: ['host2'] } })
    expect(performance.now() - startedAt).toBeLessThan(1_100)
  })

  it('times out in its change or in the queue, and then never writes', async () => {
    const { cluster, store } = await joined(1)
    const slow = () => new Promise((resolve) => setTimeout(resolve, 900, 'late'))
    const errors = await cluster.finish(
      Promise.all([
        errorOf(store.update('key', slow, { timeoutMs: 500 })),
        errorOf(store.update('key', addOne, { timeoutMs: 200 })),
      ]),
    )
    expect(errors.map(({ code, message }) => `${code} ${message}`)).toEqual([
      expect.stringMatching(/^ERR_KV_TIMEOUT .* change\(\) did not finish/),
      expect.stringMatching(/^ERR_KV_TIMEOUT .* earlier updates/),
    ])
    await cluster.elapse(1_000)
    expect(read(store)).toBeUndefined()
  })
})

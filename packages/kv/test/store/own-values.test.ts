import { runInNewContext } from 'node:vm'
import { describe, expect, onTestFinished, test } from 'vitest'
import { openGoExampleStore, openNativeStore } from '../../src/index.ts'
import { withoutCopies } from '../../src/internal.ts'

describe.each([
  { name: 'native', open: openNativeStore, bytes: 32 },
  { name: 'native', open: openNativeStore, bytes: 1_700 },
  { name: "Go example's", open: openGoExampleStore, bytes: 32 },
])('in the $name store, a value of $bytes bytes', ({ open, bytes }) => {
  const text = 'x'.repeat(bytes)
  async function opened() {
    const store = await open()
    onTestFinished(() => store.close())
    return store
  }

  test('survives when the result of get is wiped', async () => {
    const store = await opened()
    await store.put('key', text)
    store.get('key').value.fill(0)
    expect(store.get('key').value.toString()).toBe(text)
  })

  test('may come from another realm', async () => {
    const store = await opened()
    await store.put('key', runInNewContext(`new Uint8Array(${bytes}).fill(0x78)`))
    expect(store.get('key').value.toString()).toBe(text)
  })

  test('shares its memory with nothing else', async () => {
    const store = await opened()
    await store.put('key', text)
    expect(store.get('key').value.buffer.byteLength).toBe(bytes)
  })

  test('reaches a listener whole, although an earlier one wipes it', async () => {
    const store = await opened()
    store.on('change', ({ value }) => value.fill(0))
    const heard = new Promise((resolve) => store.on('change', resolve))
    await store.put('key', text)
    expect((await heard).value.toString()).toBe(text)
    expect(store.get('key').value.toString()).toBe(text)
  })

  test('reaches a watcher whole, although another wipes it', async () => {
    const store = await opened()
    const [wiping, reading] = [store.watch(), store.watch()]
    await store.put('key', text)
    const wiped = await wiping.next()
    wiped.value.value.fill(0)
    expect((await reading.next()).value.value.toString()).toBe(text)
  })

  test('survives when it is wiped in the snapshot of a watch', async () => {
    const store = await opened()
    await store.put('key', text)
    const watch = store.watch({ since: '0' })
    await watch.next()
    const wiped = await watch.next()
    wiped.value.value.fill(0)
    expect(store.get('key').value.toString()).toBe(text)
  })

  test("is not copied for the agent's watchers", async () => {
    const store = await opened()
    const [one, two] = [withoutCopies(store.watch()), withoutCopies(store.watch())]
    await store.put('key', text)
    expect((await one.next()).value).toBe((await two.next()).value)
  })
})

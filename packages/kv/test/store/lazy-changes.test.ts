import { expect, it, vi } from 'vitest'
import { openNativeStore } from '../../src/stores/native-store.ts'
import { ChangeLog } from '../../src/watching/change-log.ts'

it('The change log builds a lazily appended change only once, when it is first read', () => {
  const log = new ChangeLog('a')
  const value = new Uint8Array(1)
  const build = vi.fn(() => ({ type: 'put', key: 'k', version: 'v', origin: 'o', value }) as const)
  log.append({ type: 'lazy', key: 'k', value, build })
  expect(build).not.toHaveBeenCalled()
  expect(log.at(0)).toMatchObject({ type: 'put', cursor: 'a-1' })
  expect(log.at(0)).toBe(log.at(0))
  expect(build).toHaveBeenCalledOnce()
})

it('A watcher that reads late still gets the values that have since been replaced', async () => {
  await using store = await openNativeStore()
  const watcher = store.watch({ key: 'k' })
  const values = [Buffer.of(200, 0), Buffer.alloc(600, 1), Buffer.of(3)]
  for (const value of values) await store.put('k', value)
  await store.delete('k')
  for (const value of values) expect((await watcher.next()).value.value).toStrictEqual(value)
})

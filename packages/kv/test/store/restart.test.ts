import { Buffer } from 'node:buffer'
import { expect, test } from 'vitest'
import { ReplicaDriver } from '../../src/driver/replica-driver.ts'
import { systemRuntime } from '../../src/driver/runtime.ts'
import { defaultKvSettings } from '../../src/settings.ts'
import { openNativeStore } from '../../src/stores/native-store.ts'
import { MemoryStorage } from '../storage/memory-storage.ts'

test('A large store lets other work run while it fills its hash tree, and opens with all of it', {
  tags: 'slow',
}, async () => {
  const storage = new MemoryStorage()
  const store = await openNativeStore({ storage })
  const keys = Array.from({ length: 10_000 }, (_, n) => `k${n}`)
  await Promise.all(keys.map((key) => store.put(key, Buffer.from(key))))
  const before = store.driver.replica.state.entries
  await store.close()

  let pauses = 0
  const defer = (task: () => void) => {
    pauses++
    setImmediate(task)
  }
  const runtime = { ...systemRuntime, clock: { ...systemRuntime.clock, defer } }
  const driver = await ReplicaDriver.open(defaultKvSettings, storage.reopen(), runtime)
  const { entries } = driver.replica.state
  expect(pauses).toBe(1)
  expect(keys.filter((key) => entries.get(key) === undefined)).toEqual([])
  expect(entries.groupSums()).toEqual(before.groupSums())
  await driver.close()
})

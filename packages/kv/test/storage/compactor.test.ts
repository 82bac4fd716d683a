// @module-tag slow
import { Buffer } from 'node:buffer'
import { promises, readdirSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { slowIt } from '../../../../test/support/variants.ts'
import { Backlog } from '../../src/storage/backlog.ts'
import { Compactor } from '../../src/storage/compactor.ts'
import { Ledger } from '../../src/storage/ledger.ts'
import { openStorage, openStorageWithProgress } from '../../src/storage/open-storage.ts'
import { batchOf, contents, temporaryDirectory } from './contents.ts'

const MIB = 2 ** 20
const POLLING = { timeout: 60_000, interval: 5 }
/** Up to this many MiB of writes, LevelDB merges no tables by itself, which would blur the sizes. */
const UNMERGED_MIB = 22

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

const values = { a: 'a'.repeat(3e6), b: 'b'.repeat(3e6), kept: 'value' }
const deletions = { a: 'tombstone', b: undefined }

function bytesIn(directory) {
  const path = join(directory, 'entries')
  // LevelDB's background thread may delete a file after it was listed.
  const sizeOf = (name) => statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0
  return readdirSync(path).reduce((sum, name) => sum + sizeOf(name), 0)
}

function setFreeSpace(freeMiB) {
  vi.spyOn(promises, 'statfs').mockResolvedValue({ bavail: freeMiB, bsize: MIB })
  syncBuiltinESMExports()
}

/** Adds a sparse file that counts towards the size of the database, and that LevelDB ignores. */
function addEmptyTable(path, sizeMiB) {
  writeFileSync(join(path, 'stray.ldb'), '')
  truncateSync(join(path, 'stray.ldb'), sizeMiB * MIB)
}

/** Opens a storage whose `write` also waits for the compaction that the write starts. */
async function openSettling(directory, { freeMiB = 100, maxBytes = undefined } = {}) {
  setFreeSpace(freeMiB)
  const afterWrite = vi.spyOn(Compactor.prototype, 'afterWrite')
  const storage = await openStorageWithProgress(directory, undefined, maxBytes)
  return {
    async write(entries) {
      await storage.write(batchOf(entries))
      // This call waits for the step in progress.
      const isSettled = () =>
        storage.hasLostFiles().then(() => !afterWrite.mock.contexts.at(-1).hasWork)
      await vi.waitUntil(isSettled, POLLING)
      // While LevelDB turns a full log into a table, the records in it take twice their space.
      const logs = () =>
        readdirSync(join(directory, 'entries')).filter((name) => name.endsWith('.log'))
      await vi.waitUntil(() => logs().length === 1, POLLING)
    },
    [Symbol.asyncDispose]: () => storage.close(),
  }
}

/** Writes the batches, and returns the largest and the last size of the files. */
async function sizesDuring(directory, batches, options) {
  await using storage = await openSettling(directory, options)
  const sizes = []
  for (const batch of batches) {
    await storage.write(batch)
    sizes.push(bytesIn(directory))
  }
  return { largest: Math.max(...sizes), last: sizes.at(-1) }
}

/** Writes 1 MiB under each of `count` keys in order, and deletes all but the newest `kept`. */
function* orderedKeys(count, kept) {
  const name = (number) => `events/${1_000 + number}`
  for (let number = 0; number < count; number++) {
    yield { [name(number)]: 'v'.repeat(MIB), [name(number - kept)]: undefined }
  }
}

describe('The database files on disk', () => {
  test('shrink when values are deleted, and keep the other records', async () => {
    const directory = temporaryDirectory()
    expect((await sizesDuring(directory, [values, deletions])).last).toBeLessThan(1e5)
    await using storage = await openStorage(directory)
    expect(storage.damage).toBeUndefined()
    expect(await contents(storage)).toEqual({ a: 'tombstone', kept: 'value' })
  })

  test('are not compacted while the disk is nearly full, but are compacted after a restart with enough free space', async () => {
    const directory = temporaryDirectory()
    const { last } = await sizesDuring(directory, [values, deletions], { freeMiB: 1 })
    expect(last).toBeGreaterThan(6e6)
    expect((await sizesDuring(directory, [{}])).last).toBeLessThan(1e5)
  })

  test('are not compacted if the storage has only been restarted, or if each value has been overwritten only once', async () => {
    const directory = temporaryDirectory()
    const compactRange = vi.spyOn(ClassicLevel.prototype, 'compactRange')
    // Opening turns the log into a table. In the background, that would briefly count both files.
    for (const batch of [values, values, {}]) await sizesDuring(directory, [batch])
    expect(compactRange).not.toHaveBeenCalled()
  })

  // Compaction is due at 12 and 8.7 MiB, and the files are measured after every second write.
  test.for([
    ['about twice the size of its records', Number.POSITIVE_INFINITY, 14],
    ['a little more than its size limit if it is full', 4 * MIB, 11],
  ])('stay at %s while keys are written and deleted in order', async ([, maxBytes, maxMiB]) => {
    const batches = orderedKeys(UNMERGED_MIB, 4)
    const { largest } = await sizesDuring(temporaryDirectory(), batches, { maxBytes })
    expect(largest / MIB).toBeLessThan(maxMiB)
  })

  test('are not compacted again and again if compacting does not shrink them', async () => {
    const compactRange = vi.spyOn(ClassicLevel.prototype, 'compactRange').mockResolvedValue()
    const directory = temporaryDirectory()
    await using storage = await openSettling(directory)
    for (const batch of orderedKeys(32, 32)) await storage.write(batch)
    addEmptyTable(join(directory, 'entries'), 100)
    // The files are measured after the second and the fourth of these writes.
    for (let count = 0; count < 5; count++) await storage.write({ 'events/1000': 'w'.repeat(MIB) })
    // Each compaction begins with an empty range, which flushes the log.
    const compactions = compactRange.mock.calls.filter(([, end]) => end[0] === 0)
    expect(compactions).toHaveLength(1)
  })

  test('include LevelDB’s LOG file, which is cut back when it grows too large', async () => {
    const directory = temporaryDirectory()
    {
      await using storage = await openSettling(directory)
      await storage.write({ a: 'a'.repeat(MIB) })
      truncateSync(join(directory, 'entries', 'LOG'), 2 * MIB)
      await storage.write({ a: '1' })
      await storage.write({ b: '2' })
      expect(statSync(join(directory, 'entries', 'LOG')).size).toBeLessThan(1e4)
    }
    await using storage = await openStorage(directory)
    expect(storage.damage).toBeUndefined()
    expect(await contents(storage)).toEqual({ a: '1', b: '2' })
  })
})

// With random keys, LevelDB alone keeps a nearly full store of 256 MiB in about 380 MiB of files.
test.for([
  [380, 256, 'does not compact'],
  [400, 256, 'compacts'],
  [460, 1_024, 'does not compact'],
  [470, 1_024, 'compacts'],
])(
  'with %i MiB of files for 230 MiB of records and a limit of %i MiB, the Compactor %s',
  async ([filesMiB, limitMiB, outcome]) => {
    setFreeSpace(1_000)
    const location = temporaryDirectory()
    addEmptyTable(location, filesMiB)
    const database = { location, compactRange: vi.fn(), approximateSize: () => filesMiB * MIB }
    const ledger = { liveBytes: 230 * MIB, deadBytes: 1_000 * MIB, sampleKeys: () => [] }
    await new Compactor(database, ledger).step(limitMiB * MIB)
    expect(database.compactRange.mock.calls.length > 0).toBe(outcome === 'compacts')
  },
)

describe('During a compaction of 100 MiB of files for 4 MiB of records, writers', () => {
  /** The compaction has three ranges, which free nothing. LevelDB is busy, so none is due yet. */
  async function compacting(freeMiB) {
    setFreeSpace(freeMiB)
    const location = temporaryDirectory()
    addEmptyTable(location, 100)
    const compactRange = vi.fn()
    const getProperty = () => '4'
    const database = { location, compactRange, getProperty, approximateSize: () => 100 * MIB }
    const sampleKeys = () => [Buffer.from('a'), Buffer.from('b')]
    const compactor = new Compactor(database, { liveBytes: 4 * MIB, deadBytes: MIB, sampleKeys })
    await compactor.step(Number.POSITIVE_INFINITY)
    compactRange.mockClear()
    return async (writtenMiB) => {
      compactor.afterWrite(writtenMiB * MIB)
      database.approximateSize = () => (100 + writtenMiB) * MIB
      await compactor.beforeWrite(Number.POSITIVE_INFINITY)
      return compactRange.mock.calls.length
    }
  }

  // The compaction needs 8 MiB, and a log's table 4 MiB.
  test.for([
    [1_000, 100],
    [20, 8],
    [9, 0],
  ])('on a disk with %i MiB free may add %i MiB without waiting', async ([freeMiB, allowedMiB]) => {
    const rangesAfter = await compacting(freeMiB)
    expect(await rangesAfter(allowedMiB)).toBe(0)
  })

  test.for([
    [1_000, 101],
    [20, 9],
    [9, 1],
  ])(
    'on a disk with %i MiB free wait after %i MiB, but only until the last range',
    async ([freeMiB, writtenMiB]) => {
      const rangesAfter = await compacting(freeMiB)
      expect(await rangesAfter(writtenMiB)).toBe(3)
    },
  )
})

test('A storage accepts overwrites although the free space cannot be measured', async () => {
  vi.spyOn(promises, 'statfs').mockRejectedValue(new Error('ENOSYS: function not implemented'))
  syncBuiltinESMExports()
  await using storage = await openStorage(temporaryDirectory())
  for (const batch of [values, values, deletions]) await storage.write(batchOf(batch))
  expect(await contents(storage)).toEqual({ a: 'tombstone', kept: 'value' })
})

test('A storage never writes while it compacts a range, and writes between two ranges', async () => {
  const directory = temporaryDirectory()
  setFreeSpace(100)
  await using storage = await openStorage(directory)
  // The sizes are faked, because LevelDB's own compactions may free real records before any range.
  addEmptyTable(join(directory, 'entries'), 100)
  vi.spyOn(ClassicLevel.prototype, 'approximateSize').mockResolvedValue(100 * MIB)
  vi.spyOn(Ledger.prototype, 'sampleKeys').mockReturnValue([Buffer.from('a'), Buffer.from('b')])
  // Without a large value, the batch would take another way into LevelDB.
  const write = () => storage.write(batchOf({ key: 'v'.repeat(10_000) }))
  const events = []
  const writes: Promise<unknown>[] = []
  for (const name of ['batch', 'compactRange']) {
    const real = ClassicLevel.prototype[name]
    vi.spyOn(ClassicLevel.prototype, name).mockImplementation(function (...given) {
      const call = name === 'batch' ? 'write' : given[1][0] === 0 ? 'flush' : 'range'
      events.push(`${call} begins`)
      if (call === 'range') writes.push(write())
      return real.apply(this, given).finally(() => events.push(`${call} ends`))
    })
  }
  await write()
  await vi.waitUntil(() => writes.length === 3, POLLING)
  await Promise.all(writes)
  const calls = ['flush', 'write', 'range', 'write', 'range', 'write', 'range', 'write']
  expect(events).toEqual(calls.flatMap((call) => [`${call} begins`, `${call} ends`]))
})

describe('Although all writes are waiting at once, the files', () => {
  async function largestMiB(batches, maxBytes) {
    const directory = temporaryDirectory()
    await using storage = await openStorageWithProgress(directory, undefined, maxBytes)
    const sizes = await Promise.all(
      Array.from(batches, (batch) => storage.write(batchOf(batch)).then(() => bytesIn(directory))),
    )
    return Math.max(...sizes) / MIB
  }

  test('are compacted between those writes', async () => {
    expect(await largestMiB(orderedKeys(UNMERGED_MIB, 1), 2 * MIB)).toBeLessThan(UNMERGED_MIB)
  })

  slowIt('stay within the documented size', async () => {
    expect(await largestMiB(orderedKeys(110, 18), 20 * MIB)).toBeLessThan(20 + 64)
  })
})

test.for([
  [4, 0],
  [5, 8],
  [7, 32],
  [11, 128],
])(
  'With %i tables that LevelDB has not merged, a MiB of writes is delayed by %i ms',
  ([tables, delayMs]) => {
    expect(new Backlog({ getProperty: () => `${tables}` }).delayMsAfter(MIB, false)).toBe(delayMs)
  },
)

test('Ledger.sampleKeys covers the keys of deleted records as well as current ones', () => {
  const ledger = new Ledger()
  for (const key of 'abcd') ledger.setNew(Buffer.from(key), Buffer.alloc(MIB))
  for (const key of 'ab') ledger.delete(Buffer.from(key))
  expect([...new Set(ledger.sampleKeys().map(String))]).toEqual([...'abcd'])
})

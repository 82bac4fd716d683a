// @module-tag slow
import { Buffer } from 'node:buffer'
import { promises, readdirSync, statSync, truncateSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { Compactor } from '../../src/storage/compactor.ts'
import { Ledger } from '../../src/storage/ledger.ts'
import { openStorage, openStorageWithProgress } from '../../src/storage/open-storage.ts'
import { batchOf, contents, temporaryDirectory } from './contents.ts'

const MIB = 2 ** 20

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

/** Opens a storage whose `write` also waits for the compaction that the write starts. */
async function openSettling(directory, { freeMiB = 100, maxBytes = undefined } = {}) {
  vi.spyOn(promises, 'statfs').mockResolvedValue({ bavail: freeMiB, bsize: MIB })
  syncBuiltinESMExports()
  const afterWrite = vi.spyOn(Compactor.prototype, 'afterWrite')
  const storage = await openStorageWithProgress(directory, undefined, maxBytes)
  return {
    async write(entries) {
      await storage.write(batchOf(entries))
      await afterWrite.mock.results.at(-1).value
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

  // Compaction is due at 44 and 27 MiB. LevelDB may be copying its log or a table meanwhile.
  test.for([
    ['about twice the size of its records', Number.POSITIVE_INFINITY, 56],
    ['a little more than its size limit if it is full', 20 * MIB, 40],
  ])(
    'stay at %s while keys are written and deleted in order',
    { tags: 'slow', timeout: 60_000 },
    async ([, maxBytes, mostMiB]) => {
      const { largest } = await sizesDuring(temporaryDirectory(), orderedKeys(80, 20), { maxBytes })
      expect(largest / MIB).toBeLessThan(mostMiB)
    },
  )

  test('are not compacted again and again if compacting does not shrink them', {
    tags: 'slow',
    timeout: 60_000,
  }, async () => {
    const compactRange = vi.spyOn(ClassicLevel.prototype, 'compactRange').mockResolvedValue()
    const directory = temporaryDirectory()
    await using storage = await openSettling(directory)
    for (const batch of orderedKeys(32, 32)) await storage.write(batch)
    await promises.writeFile(join(directory, 'entries', 'stray.ldb'), '')
    truncateSync(join(directory, 'entries', 'stray.ldb'), 100 * MIB)
    // The files are measured after the second and the fourth of these writes.
    for (let count = 0; count < 5; count++) await storage.write({ 'events/1000': 'w'.repeat(MIB) })
    const compactions = compactRange.mock.calls.filter(([, end]) => end[0] === 255)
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
  [380, 'does not compact'],
  [400, 'compacts'],
])(
  'with %i MiB of files for a nearly full store of 256 MiB, the Compactor %s',
  async ([filesMiB, outcome]) => {
    vi.spyOn(promises, 'statfs').mockResolvedValue({ bavail: 1_000, bsize: MIB })
    syncBuiltinESMExports()
    const location = temporaryDirectory()
    await promises.writeFile(join(location, '1.ldb'), '')
    truncateSync(join(location, '1.ldb'), filesMiB * MIB)
    const database = { location, compactRange: vi.fn() }
    const ledger = { liveBytes: 230 * MIB, deadBytes: 1_000 * MIB, splitKeys: () => [] }
    await new Compactor(database, ledger).afterWrite(MIB, 256 * MIB)
    expect(database.compactRange.mock.calls.length > 0).toBe(outcome === 'compacts')
  },
)

test('A client that writes faster than a compaction can proceed has to wait until the compaction ends', async () => {
  const [started, ended] = [signal(), signal()]
  vi.spyOn(ClassicLevel.prototype, 'compactRange').mockImplementation(() => {
    started.resolve()
    return ended.promise
  })
  const beforeWrite = vi.spyOn(Compactor.prototype, 'beforeWrite')
  await using storage = await openStorageWithProgress(temporaryDirectory(), undefined, 6 * MIB)
  for (const batch of [values, deletions]) await storage.write(batchOf(batch))
  await started.promise
  // This write is accepted during the compaction, and uses up what may be added meanwhile.
  await storage.write(batchOf(values))
  const waiting = storage.write(batchOf({ c: '1' }))
  await vi.waitUntil(() => beforeWrite.mock.calls.length === 4, 5_000)
  await new Promise(setImmediate)
  const wasAdmitted = beforeWrite.mock.settledResults.map(({ type }) => type === 'fulfilled')
  ended.resolve()
  await waiting
  expect(wasAdmitted).toEqual([true, true, true, false])
})

function signal() {
  const made = {}
  made.promise = new Promise((resolve) => {
    made.resolve = resolve
  })
  return made
}

test('Ledger.splitKeys divides the keys into ranges that hold about the same number of bytes', () => {
  const ledger = new Ledger()
  for (let n = 0; n < 5_000; n++) ledger.setNew(Buffer.from(`a${n}`), Buffer.alloc(4))
  for (const key of ['b', 'c', 'd']) ledger.setNew(Buffer.from(key), Buffer.alloc(MIB))
  // The sample depends on a random seed, but the middle is far from both ends of this record.
  expect(ledger.splitKeys(2).map((key) => key.toString())).toEqual(['c'])
})

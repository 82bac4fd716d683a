import { Buffer } from 'node:buffer'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openDatabase, scan } from '../../src/storage/database.ts'
import { openStorage } from '../../src/storage/open-storage.ts'
import { scanTables } from '../../src/storage/table-scan.ts'
import { batchOf, contents, temporaryDirectory } from './contents.ts'

async function read(parts) {
  const pairs = []
  for await (const part of parts) {
    for (const pair of part) pairs.push(pair.map((bytes) => bytes.toString('latin1')))
  }
  return pairs
}

const everything = [Buffer.from([0]), Buffer.alloc(9, 255)] as const
const numbered = (count, value) =>
  Object.fromEntries(Array.from({ length: count }, (_, n) => [`k${n}`, value]))

test('The tables give what LevelDB gives, after overwrites, deletions and compactions', async () => {
  // Few different bytes, so that keys repeat and begin with each other.
  const key = fc.array(fc.constantFrom(0, 10, 255), { minLength: 1, maxLength: 3 })
  const change = fc.tuple(key, fc.option(fc.nat(3_000)))
  const opening = fc.tuple(fc.array(change, { size: 'medium' }), fc.boolean())
  const property = fc.asyncProperty(fc.array(opening, { maxLength: 6 }), async (openings) => {
    const path = temporaryDirectory()
    for (const [changes, isCompacted] of openings) {
      await using database = await openDatabase(path)
      for (const [bytes, length] of changes) {
        if (length === null) await database.del(Buffer.from(bytes))
        else await database.put(Buffer.from(bytes), Buffer.alloc(length, length))
      }
      if (isCompacted) await database.compactRange(...everything)
    }
    await using database = await openDatabase(path)
    expect(await read(scanTables(database))).toEqual(await read(scan(database)))
  })
  await fc.assert(property, { seed: 1, numRuns: 15 })
})

test('A compaction takes no table from under the reading', async () => {
  const path = temporaryDirectory()
  for (const fill of [1, 2]) {
    await using database = await openDatabase(path)
    const value = Buffer.alloc(100_000, fill)
    for (const key of Object.keys(numbered(50, ''))) await database.put(Buffer.from(key), value)
    if (fill === 1) await database.compactRange(...everything)
  }
  await using database = await openDatabase(path)
  const fills = []
  for await (const part of scanTables(database)) {
    await database.compactRange(...everything)
    fills.push(...part.map(([, value]) => value[0]))
  }
  expect(fills).toEqual(Array(50).fill(2))
})

test.each([
  ['itself', false],
  ['through LevelDB if they are compressed', true],
])('An opening reads the tables %s', async (_, compression) => {
  const directory = temporaryDirectory()
  const entries = numbered(2_000, 'v'.repeat(100))
  {
    await using storage = await openStorage(directory)
    await storage.write(batchOf(entries))
  }
  {
    // It turns the log into a table.
    await using database = new ClassicLevel(join(directory, 'entries'), { compression })
    await database.open()
  }
  const iterator = vi.spyOn(ClassicLevel.prototype, 'iterator')
  onTestFinished(() => iterator.mockRestore())
  await using storage = await openStorage(directory)
  expect([storage.damage, await contents(storage)]).toEqual([undefined, entries])
  const wholeScans = iterator.mock.calls.filter(([options]) => options && !options.gte)
  expect(wholeScans).toHaveLength(compression ? 1 : 0)
})

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { spaces, storedKey, storedValue } from '../../src/storage/checked-record.ts'
import { openDatabase } from '../../src/storage/database.ts'
import { repairTables } from '../../src/storage/table-repair.ts'
import { FOOTER_BYTES } from '../../src/storage/tables.ts'
import { temporaryDirectory } from './contents.ts'

test('A small table file with a damaged index is repaired even if its last key is long', async () => {
  const path = temporaryDirectory()
  const key = storedKey(spaces.entry, Buffer.alloc(512, 'k'))
  const value = storedValue(key, Buffer.from('value'))
  {
    await using database = await openDatabase(path, { createIfMissing: true })
    await database.put(key, value)
    await database.compactRange(key, key)
  }
  const name = readdirSync(path).find((each) => each.endsWith('.ldb'))
  const table = readFileSync(join(path, name))
  table[table.length - FOOTER_BYTES - 1] ^= 1
  writeFileSync(join(path, name), table)
  await repairTables(path)
  await using database = await openDatabase(path)
  expect(await database.get(key)).toEqual(value)
  expect(await database.iterator().all()).toEqual([[key, value]])
})

// @module-tag slow
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { Compactor } from '../../src/storage/compactor.ts'
import { whileLocked } from '../../src/storage/elsewhere.ts'
import { openStorage } from '../../src/storage/open-storage.ts'
import { reclaim } from '../../src/storage/reclaim.ts'
import { batchOf, contents, temporaryDirectory } from './contents.ts'

beforeEach(() => {
  needs('symbolic links')
  vi.spyOn(Compactor.prototype, 'hasWork', 'get').mockReturnValue(false)
})
afterEach(() => vi.restoreAllMocks())

const tablesIn = (path) =>
  readdirSync(path)
    .filter((name) => name.endsWith('.ldb'))
    .map((name) => join(path, name))
const allocatedBytes = (path) =>
  tablesIn(path).reduce((sum, table) => sum + statSync(table).blocks * 512, 0)

/**
 * Makes three tables and a log. Each round overwrites or deletes some keys of the rounds before it,
 * and leaves others alone.
 */
async function storeWithDeadRecords() {
  const directory = temporaryDirectory()
  const expected = {}
  for (let round = 0; round < 4; round++) {
    const entries = {}
    for (let key = 0; key < 600; key++) {
      if (key % 5 < round) continue
      const isDeleted = (key + round) % 3 === 0
      entries[`key/${key}`] = isDeleted ? undefined : `${round}`.repeat((key * 7) % 5_000)
    }
    await using storage = await openStorage(directory)
    await storage.write({ ...batchOf(entries), meta: [['round', Uint8Array.of(round)]] })
    Object.assign(expected, entries)
  }
  return { directory, path: join(directory, 'entries'), expected }
}

describe('Reclaiming the disk space of obsolete records', { timeout: 60_000 }, () => {
  test('keeps every current record, even after a later compaction', async () => {
    const { directory, path, expected } = await storeWithDeadRecords()
    const before = allocatedBytes(path)
    expect([await reclaim(path), await reclaim(path)]).toEqual([true, false])
    expect(allocatedBytes(path)).toBeLessThan(before / 3)
    for (let opening = 0; opening < 2; opening++) {
      {
        await using storage = await openStorage(directory)
        expect(storage.damage).toBeUndefined()
        expect(await contents(storage)).toEqual(expected)
        expect(storage.readMeta('round')).toEqual(Uint8Array.of(3))
      }
      const database = new ClassicLevel(path, { compression: false })
      await database.compactRange('a', 'z')
      await database.close()
    }
  })

  test('does not touch the table files if acknowledged writes are missing from the log', async () => {
    const { path } = await storeWithDeadRecords()
    const log = readdirSync(path).find((name) => name.endsWith('.log'))
    writeFileSync(join(path, log), '')
    const read = () => tablesIn(path).map((table) => readFileSync(table, 'latin1'))
    const before = read()
    expect(await reclaim(path)).toBe(false)
    expect(read()).toEqual(before)
  })

  test('holds a lock that keeps other processes from opening the database', async () => {
    const { path } = await storeWithDeadRecords()
    const program = `new (require('classic-level').ClassicLevel)(process.argv[1]).open().then(
      () => console.log('opened'), (error) => console.log(error.cause.code))`
    const openInChild = async () =>
      spawnSync(process.execPath, ['-e', program, path], { cwd: import.meta.dirname })
        .stdout.toString()
        .trim()
    expect(await whileLocked(path, openInChild)).toBe('LEVEL_LOCKED')
    expect(await openInChild()).toBe('opened')
  })
})

// @module-tag slow
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { variants } from '../../../../../test/support/variants.ts'
import { pack } from '../../../src/storage/records.ts'
import { batchOf } from '../contents.ts'
import { watchingFileCalls } from './file-calls.ts'
import {
  copyOf,
  folderAt,
  hashesOf,
  OldDirectory,
  readWithLevelDb,
  recordsOf,
  start,
} from './old-directory.ts'

const formatOf = (directory: string) => readFileSync(join(directory, 'format'), 'utf8')

async function oldDirectory(bytes = 2_000) {
  const old = await new OldDirectory().write([{ ea: 'a'.repeat(bytes), eb: '1', ec: '1' }])
  return old.write([{ eb: undefined, ec: '2', mself: 'me' }])
}

/** Returns a copy of each state in which a kill during the start would leave the directory. */
function statesOfStart(directory: string): string[] {
  const states = new Map<string, string>()
  const keep = (): void => {
    const state = JSON.stringify([readdirSync(directory, { recursive: true }), hashesOf(directory)])
    if (!states.has(state)) states.set(state, copyOf(directory))
  }
  watchingFileCalls(keep, () => start(directory))
  return [...states.values()]
}

function expectMigrated(directory: string, records: object): void {
  expect(start(directory)).toEqual({ records })
  expect(formatOf(directory)).toBe('3\n')
  expect(readdirSync(join(directory, 'entries'))).toEqual(['store.db'])
}

describe('A migration', () => {
  test.each(variants('2\n', '3\n'))(
    'that is killed at any step loses nothing, and leaves LevelDB whole while the format is 2 (from format %j)',
    async (format) => {
      // A copy of this size takes several commits.
      const { path, records } = await oldDirectory(1_100_000)
      writeFileSync(join(path, 'format'), format)
      const states = statesOfStart(path)
      expect(new Set(states.map(formatOf))).toEqual(new Set(['2\n', '3\n']))
      for (const state of states) {
        if (formatOf(state) === '2\n') expect(await readWithLevelDb(state)).toEqual(records)
        expectMigrated(state, records)
      }
    },
  )

  test('that repairs and is killed at any step keeps the intact entries and the damaged files', async () => {
    const old = await oldDirectory()
    // An earlier migration has left its copy.
    const copied = (await new OldDirectory().write([{ estale: '1' }, {}])).path
    start(copied)
    cpSync(join(copied, 'entries/store.db'), join(old.entries, 'store.db'))
    const [table] = old.files('.ldb')
    writeFileSync(table, '')
    const log = hashesOf(old.entries)[old.files('.log')[0].slice(-10)]
    for (const state of statesOfStart(old.path)) {
      expect(start(state).records).toEqual({ ec: '2' })
      expect(Object.values(hashesOf(state))).toContain(log)
    }
  })

  test('syncs and reads back its copy before it marks the format, and syncs that before it deletes', async () => {
    const { path } = await oldDirectory()
    const marked = statesOfStart(copyOf(path)).find((state) => formatOf(state) === '3\n')
    const calls: string[] = []
    const note = (call: string, [first, second]: unknown[]): void => {
      if (call === 'fsyncSync') calls.push('sync')
      if (call === 'writeSync' && second === '3\n') calls.push('mark')
      if (call === 'rmSync' && /\.(ldb|log)$/.test(String(first))) calls.push('delete')
      if (call === 'exec' && String(first).includes('cell_size_check')) calls.push('read')
    }
    watchingFileCalls(note, () => start(path))
    expect(calls.join(' ')).toMatch(/^(sync )+(read )+mark sync .*delete delete$/)
    calls.length = 0
    watchingFileCalls(note, () => start(marked))
    expect(calls.join(' ')).toMatch(/read .*mark (sync )+delete delete$/)
  })

  test.each([
    ['from any step on', (count: number, first: number) => count >= first],
    ['at any single step', (count: number, first: number) => count === first],
  ])(
    'on a disk that is full %s serves all records, and ends once there is room',
    async (_, fails) => {
      const old = await oldDirectory()
      const before = hashesOf(old.path)
      for (let first = 0, count = 1; first < count; first++) {
        const directory = copyOf(old.path)
        const folder = folderAt(directory)
        count = 0
        const refuse = (call: string, [target, flags]: unknown[]): void => {
          const needsNoRoom =
            call === 'rmSync' || flags === 'r' || /^(PRAGMA|ROLLBACK)/.test(String(target))
          if (!needsNoRoom && fails(count++, first))
            throw new Error('ENOSPC: no space left on device')
        }
        const { damage } = watchingFileCalls(refuse, () => folder.open(() => {}))
        expect([damage, recordsOf(folder)]).toEqual([undefined, old.records])
        if (formatOf(directory) === '2\n') expect(hashesOf(directory)).toEqual(before)
        folder.close()
        expectMigrated(directory, old.records)
      }
    },
  )

  test('that a quota stops says how much room it needs, and ends at the next write that fits', async () => {
    const old = await oldDirectory()
    const folder = folderAt(old.path)
    const write = (): void => folder.write(pack([batchOf({ d: '1' })]))
    const refuse = (call: string): void => {
      if (call === 'run') throw new Error('database or disk is full')
    }
    watchingFileCalls(refuse, () => {
      folder.open(() => {})
      expect(write).toThrow(/the migration to a new format needs \d+ MiB of free space/)
    })
    write()
    folder.close()
    expectMigrated(old.path, { ...old.records, ed: '1' })
  })

  test.each(['an earlier release', 'this release'])(
    'that had no lock on a read-only disk does not undo what %s has written since',
    async (writer) => {
      const old = await oldDirectory()
      const folder = folderAt(old.path)
      const refuse = (call: string, [sql]: unknown[]): void => {
        if (call === 'exec' && String(sql).includes('BEGIN'))
          throw new Error('read-only file system')
      }
      watchingFileCalls(refuse, () => folder.open(() => {}))
      if (writer === 'an earlier release') await old.write([{ ed: '1' }])
      else {
        const other = folderAt(old.path)
        other.open(() => {})
        other.write(pack([batchOf({ d: '1' })]))
        other.close()
      }
      expect(() => folder.write(pack([batchOf({ e: '1' })]))).toThrow('its content has changed')
      folder.close()
      expectMigrated(old.path, { ...old.records, ed: '1' })
    },
  )

  test('deletes nothing if a file changes between its two readings', async () => {
    const old = await oldDirectory()
    const [table] = old.files('.ldb')
    const intact = readFileSync(table)
    for (const content of [intact.with(1_000, 0), '']) {
      const change = (call: string): unknown => call === 'run' && writeFileSync(table, content)
      expect(() => watchingFileCalls(change, () => start(old.path))).toThrow('its files changed')
      writeFileSync(table, intact)
    }
    expectMigrated(old.path, old.records)
  })
})

// @module-tag slow
import { Buffer } from 'node:buffer'
import { execFileSync } from 'node:child_process'
import fs, {
  appendFileSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { ON_SOURCES } from '../../../../../test/support/process.ts'
import { crc32c, masked } from '../../../src/storage/migration/bytes.ts'
import { filesIn } from '../../../src/storage/migration/files.ts'
import { temporaryDirectory } from '../contents.ts'
import { copyOf, OldDirectory, start } from './old-directory.ts'

/** Has two tables and a log. */
async function oldDirectory() {
  const old = await new OldDirectory().write([{ ea: 'first a', eb: 'first b', ec: '1' }])
  await old.write([{ ea: 'second a', eb: undefined }])
  return old.write([{ ed: '1', mself: 'me' }])
}

const withoutMeta = ({ mself, ...entries }: Record<string, string>) => entries
const repaired = (records: object) => ({ records, damage: expect.anything() })

function flip(path: string, text: string, offset = 0): void {
  const file = readFileSync(path)
  file[file.indexOf(text) + offset] ^= 0x40
  writeFileSync(path, file)
}

/** Makes the first readings of a file fail. */
function failReading(path: string, code: string, times: number): void {
  const { readFileSync: read } = fs
  const spy = vi.spyOn(fs, 'readFileSync').mockImplementation((file, options) => {
    if (file === path && times-- > 0) throw Object.assign(new Error(code), { code })
    return read(file, options)
  })
  syncBuiltinESMExports()
  onTestFinished(() => {
    spy.mockRestore()
    syncBuiltinESMExports()
  })
}

test('Only the first start on an old directory loads the migration', async () => {
  const { path } = await oldDirectory()
  const hook = `import { writeSync } from 'node:fs'; import { registerHooks } from 'node:module';
    registerHooks({ load: (url, context, next) => (writeSync(1, url), next(url, context)) })`
  const source = new URL('../../../src/storage/open-storage.ts', import.meta.url)
  const program = `import('${source}').then((kv) => kv.openStorage(process.argv[1])).then((storage) => storage.close())`
  const flags = [...ON_SOURCES, '--import', `data:text/javascript,${encodeURIComponent(hook)}`]
  const loads = (): boolean =>
    execFileSync(process.execPath, [...flags, '-e', program, path]).includes('storage/migration/')
  expect([loads(), loads()]).toEqual([true, false])
})

test('An old repaired copy does not replace a database that the disk once fails to look up', async () => {
  const [old, stale] = [await oldDirectory(), await new OldDirectory().write([{ estale: '1' }])]
  start(old.path)
  cpSync(stale.entries, `${old.entries}.rebuilt`, { recursive: true })
  const { existsSync, statSync } = fs
  let failures = 1
  const fails = (path) => path === join(old.entries, 'store.db') && failures-- > 0
  const spies = [
    vi.spyOn(fs, 'existsSync').mockImplementation((path) => !fails(path) && existsSync(path)),
    vi.spyOn(fs, 'statSync').mockImplementation((path, options) => {
      if (fails(path)) throw new Error('EIO: i/o error')
      return statSync(path, options)
    }),
  ]
  syncBuiltinESMExports()
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore()
    syncBuiltinESMExports()
  })
  expect(start(old.path)).toEqual({ records: old.records })
  expect(failures).toBeLessThan(1)
})

describe('An old directory opens whole', () => {
  test('and loses the scratch folders of earlier releases', async () => {
    const { path, entries, records } = await oldDirectory()
    for (const name of ['opening-abc', 'rebuilt', 'salvaged']) {
      cpSync(entries, `${entries}.${name}`, { recursive: true })
    }
    expect(start(path)).toEqual({ records })
    expect(readdirSync(path).filter((name) => name.startsWith('entries'))).toEqual(['entries'])
  })

  test('and stays on its disk if `entries` is a symbolic link', async () => {
    const { path, entries, records } = await oldDirectory()
    const target = join(temporaryDirectory(), 'elsewhere')
    renameSync(entries, target)
    symlinkSync(target, entries, 'junction')
    expect(start(path)).toEqual({ records })
    expect(readdirSync(target)).toEqual(['store.db'])
  })

  test('if it was restored over a migrated directory, and written to', async () => {
    const old = await oldDirectory()
    const backup = copyOf(old.path)
    start(old.path)
    cpSync(backup, old.path, { recursive: true })
    await old.write([{ ee: '1' }])
    expect(start(old.path)).toEqual({ records: old.records })
  })

  test('if the format is current, but the new database is an empty file', async () => {
    const { path, entries, records } = await oldDirectory()
    writeFileSync(join(path, 'format'), '3\n')
    writeFileSync(join(entries, 'store.db'), '')
    rmSync(join(path, 'confirmed'))
    expect(start(path)).toEqual({ records })
  })

  test('if an interrupted start has lost a log that its snapshot still has', async () => {
    const old = await oldDirectory()
    const snapshot = `${old.entries}.opening-abc`
    cpSync(old.entries, snapshot, { recursive: true })
    writeFileSync(join(snapshot, 'complete-at-3'), '')
    truncateSync(old.files('.log')[0])
    await old.write([])
    expect(start(old.path)).toEqual({ records: old.records })
  })

  test.each(['CURRENT', 'MANIFEST'])('without %s, since the ledger proves it', async (name) => {
    const old = await oldDirectory()
    rmSync(old.files(name)[0])
    expect(start(old.path)).toEqual({ records: old.records })
  })

  test('if its manifest is outdated, and the witness is gone', async () => {
    const old = await oldDirectory()
    const earlier = join(copyOf(old.path), 'entries')
    await old.write([{ ee: '1' }])
    await old.write([])
    rmSync(join(old.path, 'confirmed'))
    for (const name of readdirSync(earlier).filter((each) => /^[CM]/.test(each))) {
      cpSync(join(earlier, name), join(old.entries, name))
    }
    expect(start(old.path)).toEqual({ records: old.records })
  })

  test('if its manifest has counted a write that failed', async () => {
    const old = await oldDirectory()
    // This whole record of two bytes sets the last sequence number to 100.
    const edit = Buffer.from([0, 0, 0, 0, 2, 0, 1, 4, 100])
    edit.writeUInt32LE(masked(crc32c(edit, 6, edit.length)))
    appendFileSync(old.files('MANIFEST')[0], edit)
    expect(filesIn(old.entries).lastSequence).toBe(100)
    expect(start(old.path)).toEqual({ records: old.records })
  })

  test('if a table has lost its index', async () => {
    const old = await oldDirectory()
    const [table] = old.files('.ldb')
    truncateSync(table, readFileSync(table).length - 60)
    expect(start(old.path)).toEqual({ records: old.records })
  })

  test('if damage gives an outdated record the highest sequence number', async () => {
    const old = await oldDirectory()
    flip(old.files('.ldb')[0], 'ea\x01', 6)
    expect(start(old.path)).toEqual({ records: old.records })
  })

  test('if the disk fails to read a file once', async () => {
    const old = await oldDirectory()
    failReading(old.files('.log')[0], 'EIO', 1)
    expect(start(old.path)).toEqual({ records: old.records })
  })

  test('after a start that had no descriptor to read a file', async () => {
    const old = await oldDirectory()
    failReading(old.files('.log')[0], 'EMFILE', 1)
    expect(() => start(old.path)).toThrow('EMFILE')
    expect(start(old.path)).toEqual({ records: old.records })
  })
})

describe('A damaged old directory', () => {
  test('gives the older version of a broken record, and keeps its files and snapshots', async () => {
    const old = await oldDirectory()
    flip(old.files('.ldb')[1], 'second a')
    mkdirSync(`${old.entries}.opening-abc`)
    const names = [...readdirSync(old.entries), 'entries.opening-abc'].sort()
    const { records, damage } = start(old.path)
    expect(records).toEqual({ ea: 'first a', ec: '1', ed: '1' })
    expect([damage.kept, readdirSync(damage.movedTo).sort()]).toEqual([3, names])
  })

  test.each([
    ['is missing', (table: string) => rmSync(table)],
    ['has only zeros', (table: string) => writeFileSync(table, readFileSync(table).fill(0))],
  ])('is reported without the witness too, if its newest table %s', async (_, harm) => {
    const old = await oldDirectory()
    await old.write([])
    rmSync(join(old.path, 'confirmed'))
    harm(old.files('.ldb')[2])
    expect(start(old.path)).toEqual(repaired({ ea: 'second a', ec: '1' }))
  })

  test('gives the other files if the disk cannot read one', async () => {
    const old = await oldDirectory()
    failReading(old.files('.log')[0], 'EIO', Number.POSITIVE_INFINITY)
    expect(start(old.path)).toEqual(repaired({ ea: 'second a', ec: '1' }))
  })

  test('brings no deleted key back from a replaced table, unless its replacement is lost', async () => {
    const old = await oldDirectory()
    const [table] = old.files('.ldb')
    const replaced = readFileSync(table)
    await old.write([], { compacts: true })
    const replacements = old.files('.ldb').map((path) => basename(path))
    writeFileSync(table, replaced)
    writeFileSync(join(old.path, 'confirmed'), 'broken')
    expect(start(copyOf(old.path))).toEqual(repaired(withoutMeta(old.records)))
    for (const name of replacements) rmSync(join(old.entries, name))
    expect(start(old.path)).toEqual(repaired({ ea: 'first a', eb: 'first b', ec: '1' }))
  })

  test.each(['damaged-unreported', 'discarded'])(
    'gives the copy of a repair that was killed after it had renamed the old files to %s',
    async (name) => {
      const { path, entries, records } = await oldDirectory()
      renameSync(entries, `${entries}.rebuilt`)
      mkdirSync(`${entries}.${name}`)
      expect(start(path)).toEqual(repaired(records))
    },
  )
})

// @module-tag slow
import { Buffer } from 'node:buffer'
import fs, { mkdirSync, readdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { constants } from 'node:os'
import { join, resolve } from 'node:path'
import { DatabaseSync, StatementSync } from 'node:sqlite'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { copyFolder } from '../../../../test/support/copy-folder.ts'
import { needs } from '../../../../test/support/platform.ts'
import { openStorage } from '../../src/index.ts'
import { Folder } from '../../src/storage/thread/folder.ts'
import { batchOf, openFolder, temporaryDirectory } from './contents.ts'

const KEYS = { inDatabase: '1', inLog: '1' }
let directory: string
let entries: string

/** The files are those of a process that was killed. */
beforeEach(() => {
  const running = temporaryDirectory()
  directory = temporaryDirectory()
  entries = join(directory, 'entries')
  for (const key of Object.keys(KEYS)) {
    using opened = openFolder(running)
    opened.write({ ...batchOf({ [key]: '1' }), meta: [['history', Buffer.from('1')]] })
    copyFolder(running, directory)
  }
})

afterEach(healDisk)

function healDisk(): void {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
}

/** Makes a function throw whenever `fails` accepts its arguments. */
function failWith(error: Error, owner, name: string, fails = (..._) => true): void {
  const original = owner[name]
  vi.spyOn(owner, name).mockImplementation(function (...given) {
    if (fails(...given)) throw error
    return original.apply(this, given)
  })
  syncBuiltinESMExports()
}

const systemError = (code: string, text: string) =>
  Object.assign(new Error(`${code}: ${text}`), { code })
const damage = () => writeFileSync(join(directory, 'confirmed'), 'rubbish')

test('An empty path is refused, and does not mean the working directory', async () => {
  await expect(openStorage('')).rejects.toMatchObject({ data: { reason: 'unusable' } })
})

describe('Opening a healthy storage', () => {
  test('keeps its meta records if one read fails', () => {
    let reads = 0
    const error = new Error('database disk image is malformed')
    failWith(error, StatementSync.prototype, 'all', () => reads++ === 2)
    const { damage, meta, found } = openFolder(directory)
    expect([damage, [...meta.keys()], found]).toEqual([undefined, ['history'], KEYS])
  })

  test('does not repair it if the process runs out of file descriptors', () => {
    const error = systemError('EMFILE', 'too many open files')
    failWith(error, fs, 'openSync', (path) => path.endsWith('-wal'))
    expect(() => openFolder(directory)).toThrow('too many open files')
    expect(readdirSync(directory).sort()).toEqual(['confirmed', 'entries', 'format', 'lock'])
  })

  test('says so if its file system has no locks', () => {
    const isLocking = (sql) => sql.includes('BEGIN EXCLUSIVE')
    failWith(new Error('database is locked'), DatabaseSync.prototype, 'exec', isLocking)
    expect(() => openFolder(directory)).toThrow('Check that its file system supports locks')
  })
})

test('A repair saves the keys of the database if the write-ahead log stays unreadable', () => {
  const { ino } = fs.statSync(join(entries, 'store.db-wal'))
  const isLog = (file) => fs.fstatSync(file).ino === ino
  failWith(systemError('EIO', 'i/o error'), fs, 'readSync', isLog)
  const { damage, found } = openFolder(directory)
  expect([damage.kept, found]).toEqual([1, { inDatabase: '1' }])
})

test.each(['fails', 'is short'])(
  'A repair saves every key if the first read of a page %s',
  (how) => {
    damage()
    const { readSync } = fs
    const tried = new Set()
    vi.spyOn(fs, 'readSync').mockImplementation((file, block, from, length, at) => {
      if (length < 8_192 || tried.has(block)) return readSync(file, block, from, length, at)
      tried.add(block)
      if (how === 'fails') throw systemError('EIO', 'i/o error')
      return readSync(file, block, from, 4_096, at)
    })
    syncBuiltinESMExports()
    expect(openFolder(directory).found).toEqual(KEYS)
  },
)

test('A repaired copy survives a start at which the disk refuses to move it into place', () => {
  renameSync(entries, `${entries}.rebuilt`)
  mkdirSync(`${entries}.damaged-unreported`)
  failWith(systemError('EIO', 'i/o error'), fs, 'renameSync', (from) => from.endsWith('.rebuilt'))
  openFolder(directory).folder.close()
  healDisk()
  expect(openFolder(directory).found).toEqual(KEYS)
})

test('A directory of a later format is refused although the disk fails to look up that format', () => {
  const format = join(directory, 'format')
  writeFileSync(format, '99\n')
  const { existsSync } = fs
  vi.spyOn(fs, 'existsSync').mockImplementation((path) => path !== format && existsSync(path))
  failWith(systemError('EIO', 'i/o error'), fs, 'statSync', (path) => path === format)
  expect(() => openFolder(directory)).toThrow('i/o error')
  expect(fs.readFileSync(format, 'utf8')).toBe('99\n')
})

test('A repair is still reported after a start that ended just before it was open', () => {
  damage()
  const ending = new Folder(directory)
  expect(() => ending.open(vi.fn(), () => expect.fail('killed'))).toThrow('killed')
  ending.close()
  expect(openFolder(directory).damage.text).toContain('interrupted')
})

test('A storage loads its keys if the disk was gone while it was opened for writing', () => {
  const folder = new Folder(directory)
  let isGone = false
  const failsFromFirstWrite = (_path, flags) =>
    (isGone ||= flags === 'a' && folder.contents.count > 0)
  failWith(systemError('EIO', 'i/o error'), fs, 'openSync', failsFromFirstWrite)
  folder.open(() => undefined)
  healDisk()
  renameSync(entries, `${entries}.away`)
  expect(() => [...folder.contents.parts()]).toThrow('records are missing')
  renameSync(`${entries}.away`, entries)
  expect([isGone, [...folder.contents.parts()].length]).toEqual([true, 1])
  folder.close()
})

describe('If a directory cannot be synced, a storage', () => {
  const failSyncs = (code: string) =>
    failWith(systemError(code, 'i/o error'), fs, 'fsyncSync', (file) =>
      fs.fstatSync(file).isDirectory(),
    )

  test.each(['EIO', 'ERR_ACCESS_DENIED'])('refuses writes after the error %s', (code) => {
    needs('file modes')
    failSyncs(code)
    expect(() => openFolder(directory).write({})).toThrow(code)
  })

  test('takes writes if its file system has no such sync', () => {
    failSyncs('EINVAL')
    expect(() => openFolder(directory).write({})).not.toThrow()
  })
})

describe.each([
  ['absolute links', temporaryDirectory],
  ['relative links', () => 'originals'],
])('A storage whose files are %s', (_, targetOf) => {
  beforeEach(() => {
    needs('symbolic links')
    const [names, target] = [readdirSync(entries), targetOf()]
    mkdirSync(resolve(entries, target), { recursive: true })
    for (const name of names) {
      renameSync(join(entries, name), resolve(entries, target, name))
      if (name === 'store.db') symlinkSync(join(target, name), join(entries, name))
    }
    symlinkSync('nowhere', join(entries, 'broken'))
  })

  test('restarts with all keys', () => {
    const { damage, found, folder } = openFolder(directory)
    expect([damage, found, folder.hasLostFiles()]).toEqual([undefined, KEYS, false])
  })

  test('keeps all keys in a repair', () => {
    damage()
    expect(openFolder(directory).found).toEqual(KEYS)
  })
})

describe('A storage at a used-up quota', () => {
  const errno = -constants.errno.EDQUOT

  function useUpQuota(message: string): void {
    needs('file modes')
    const error = Object.assign(new Error(message), { errno })
    failWith(new Error('disk I/O error'), StatementSync.prototype, 'run')
    failWith(error, fs, 'writeFileSync')
  }

  test.each(['UNKNOWN: unknown error', `Unknown system error ${errno}`])(
    'that Node calls "%s" opens for reading, and takes writes once there is room',
    (message) => {
      useUpQuota(message)
      const { found, write, folder } = openFolder(directory)
      expect(found).toEqual(KEYS)
      expect(() => write(batchOf({ b: '2' }))).toThrow(/^disk quota exceeded$/)
      healDisk()
      write(batchOf({ c: '3' }))
      folder.close()
      expect(openFolder(directory).found).toEqual({ ...KEYS, c: '3' })
    },
  )

  test('names the quota if it cannot be repaired, and loses no key', () => {
    damage()
    useUpQuota('UNKNOWN: unknown error')
    const failing = new Folder(directory)
    expect(() => failing.open(() => undefined)).toThrow('cannot be rebuilt: disk quota exceeded')
    failing.close()
    healDisk()
    expect(openFolder(directory).found).toEqual(KEYS)
  })
})

test('A storage takes overwrites although the free space cannot be measured', () => {
  failWith(systemError('ENOSYS', 'function not implemented'), fs, 'statfsSync')
  const { write, folder } = openFolder(directory)
  for (let n = 0; n < 20; n++) write(batchOf({ a: `${n % 10}`.repeat(1_000_000) }))
  folder.close()
  expect(fs.statSync(join(entries, 'store.db')).size).toBeLessThan(10_000_000)
})

// @module-tag slow
import { existsSync, promises, readdirSync, renameSync, rmSync, truncateSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { copyFolder } from '../../../../test/support/copy-folder.ts'
import { openStorageWithProgress as open } from '../../src/storage/open-storage.ts'
import { batchOf, contents, temporaryDirectory } from './contents.ts'

let directory: string

beforeEach(async ({ skip }) => {
  skip(process.platform === 'win32', 'Windows cannot delete files that are open')
  directory = join(temporaryDirectory(), 'kv')
  await using storage = await open(directory)
  await storage.write(batchOf({ inTable: '1' }))
})

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

async function running() {
  const storage = await open(directory)
  await storage.write(batchOf({ inLog: '2' }))
  return storage
}

function remove(pattern) {
  const entries = join(directory, 'entries')
  for (const name of readdirSync(entries)) if (pattern.test(name)) rmSync(join(entries, name))
}

async function afterRestart(storage) {
  await storage.close()
  await using next = await open(directory)
  return await contents(next)
}

describe('A running storage', { timeout: 60_000 }, () => {
  test.each([/./, /\.ldb$/, /^CURRENT/, /^MANIFEST/])(
    'notices that its files %s were deleted, and refuses writes',
    async (pattern) => {
      await using storage = await running()
      expect(await storage.hasLostFiles()).toBe(false)
      remove(pattern)
      expect(await storage.hasLostFiles()).toBe(true)
      await expect(storage.write({})).rejects.toThrow('export the keys first')
    },
  )

  test('refuses writes a second after its directory has gone, creates no new one, and resumes when it is back', async () => {
    await using storage = await running()
    renameSync(directory, `${directory}-away`)
    vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 1_000)
    await expect(storage.write({})).rejects.toThrow('its last 2 writes are missing')
    expect(existsSync(directory)).toBe(false)
    renameSync(`${directory}-away`, directory)
    expect(await storage.hasLostFiles()).toBe(false)
    await storage.write(batchOf({ later: '3' }))
    expect(await afterRestart(storage)).toEqual({ inTable: '1', inLog: '2', later: '3' })
  })

  test('refuses an older copy of its directory, and adds no files with each retry', async () => {
    await using storage = await running()
    const copy = temporaryDirectory()
    copyFolder(directory, copy)
    await storage.write(batchOf({ later: '3' }))
    rmSync(directory, { recursive: true })
    renameSync(copy, directory)
    expect(await storage.hasLostFiles()).toBe(true)
    const names = readdirSync(directory, { recursive: true }).sort()
    await expect(storage.write({})).rejects.toThrow('writes are missing')
    expect(readdirSync(directory, { recursive: true }).sort()).toEqual(names)
  })

  test('loses nothing if only its log and LevelDB’s debug output were deleted', async () => {
    await using storage = await running()
    remove(/log/i)
    expect(await storage.hasLostFiles()).toBe(false)
    expect(await afterRestart(storage)).toEqual({ inTable: '1', inLog: '2' })
  })

  test.each([
    ['deleted', rmSync],
    ['emptied', truncateSync],
  ])('loses nothing if its log is %s just before it closes', async (_, harm) => {
    await using storage = await running()
    const entries = join(directory, 'entries')
    harm(
      join(
        entries,
        readdirSync(entries).find((name) => name.endsWith('.log')),
      ),
    )
    await storage.write(batchOf({ later: '3' }))
    expect(await afterRestart(storage)).toEqual({ inTable: '1', inLog: '2', later: '3' })
  })

  test('is not repaired by a restart that runs out of file descriptors', async () => {
    const { readFile } = promises
    vi.spyOn(promises, 'readFile').mockImplementation((path, ...rest) =>
      typeof path === 'string' && path.endsWith('.log')
        ? Promise.reject(new Error('EMFILE: too many open files'))
        : readFile(path, ...rest),
    )
    syncBuiltinESMExports()
    await expect(open(directory)).rejects.toThrow('too many open files')
    expect(readdirSync(directory).sort()).toEqual(['confirmed', 'entries', 'format'])
  })

  test('is repaired by a restart on a file system without hard links', async () => {
    vi.spyOn(promises, 'link').mockRejectedValue(new Error('EPERM: operation not permitted'))
    syncBuiltinESMExports()
    await using storage = await running()
    remove(/^CURRENT/)
    expect(await afterRestart(storage)).toEqual({ inTable: '1', inLog: '2' })
  })
})

import {
  Dirent,
  mkdirSync,
  promises,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join, resolve } from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { linkAll } from '../../src/storage/folders.ts'
import { openStorageWithProgress as open } from '../../src/storage/open-storage.ts'
import { batchOf, contents, temporaryDirectory } from './contents.ts'

const KEYS = { inTable: '1', inLog: '1' }
let directory: string
let entries: string

beforeEach(async () => {
  directory = temporaryDirectory()
  entries = join(directory, 'entries')
  for (const key of Object.keys(KEYS)) {
    await using storage = await open(directory)
    await storage.write(batchOf({ [key]: '1' }))
  }
})

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

/** On Windows, Node lists every file and folder that OneDrive has synced as a link. */
function syncToCloud(): void {
  vi.spyOn(Dirent.prototype, 'isFile').mockReturnValue(false)
  vi.spyOn(Dirent.prototype, 'isDirectory').mockReturnValue(false)
  vi.spyOn(Dirent.prototype, 'isSymbolicLink').mockReturnValue(true)
  mkdirSync(join(entries, 'folder'))
}

function replaceByLinks(target: string): void {
  needs('symbolic links')
  const names = readdirSync(entries)
  mkdirSync(resolve(entries, target), { recursive: true })
  for (const name of names) {
    renameSync(join(entries, name), resolve(entries, target, name))
    symlinkSync(join(target, name), join(entries, name))
  }
  symlinkSync('nowhere', join(entries, 'broken'))
}

describe.each([
  ['synced by OneDrive', syncToCloud],
  ['absolute links', () => replaceByLinks(temporaryDirectory())],
  ['relative links', () => replaceByLinks('originals')],
])('A storage whose files are %s', (_, change) => {
  test('restarts with all keys', async () => {
    change()
    await using storage = await open(directory)
    expect(storage.damage).toBeUndefined()
    expect(await contents(storage)).toEqual(KEYS)
    expect(await storage.hasLostFiles()).toBe(false)
  })

  test('keeps all keys in a repair', { tags: 'slow' }, async () => {
    change()
    rmSync(join(entries, 'CURRENT'))
    await using storage = await open(directory)
    expect(await contents(storage)).toEqual(KEYS)
  })
})

test('A storage does not take synced files for missing if it cannot examine them', async () => {
  syncToCloud()
  vi.spyOn(promises, 'stat').mockRejectedValue(new Error('EBUSY: resource busy or locked'))
  syncBuiltinESMExports()
  await using storage = await open(directory)
  expect(await contents(storage)).toEqual(KEYS)
})

test('Preserving the files of a storage takes no room for copies', async () => {
  await linkAll(entries, join(directory, 'preserved'))
  expect(statSync(join(entries, 'CURRENT')).nlink).toBe(2)
})

// @module-tag slow
import type { Buffer } from 'node:buffer'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { copyFolder } from '../../../../test/support/copy-folder.ts'
import { PAGE_BYTES } from '../../src/storage/thread/pages.ts'
import { batchOf, openFolder, temporaryDirectory } from './contents.ts'

const named = (count: number, valueBytes: number) =>
  Object.fromEntries(
    Array.from({ length: count }, (_, n) => [`<key-${n}>`, `<key-${n}>`.padEnd(valueBytes, '.')]),
  )

function stored(...batches): string {
  const directory = temporaryDirectory()
  using opened = openFolder(directory)
  for (const entries of batches) opened.write(batchOf(entries))
  return directory
}

/** Opens a harmed copy, and checks that it takes a write which the next start finds. */
function afterHarm(original: string, harm: (file: Buffer) => unknown) {
  const directory = temporaryDirectory()
  copyFolder(original, directory)
  const path = join(directory, 'entries', 'store.db')
  const file = readFileSync(path)
  harm(file)
  writeFileSync(path, file)
  const { damage, found, write, folder } = openFolder(directory)
  write(batchOf({ after: 'written' }))
  folder.close()
  using next = openFolder(directory)
  expect([next.damage, next.found]).toEqual([undefined, { ...found, after: 'written' }])
  if (damage !== undefined) {
    expect(readFileSync(join(damage.movedTo, 'store.db')).equals(file)).toBe(true)
  }
  return { damage, found }
}

const flip = (file: Buffer, at: number, bit = 3): void => {
  file[at] ^= 1 << bit
}

describe('Damage in the database', () => {
  test('costs only the keys in the broken page, whichever page that is', () => {
    const entries = named(300, 200)
    const original = stored(entries)
    const file = readFileSync(join(original, 'entries', 'store.db'))
    for (let at = 0; at < file.length; at += PAGE_BYTES) {
      const { damage, found } = afterHarm(original, (copy) => copy.fill(0x5a, at, at + PAGE_BYTES))
      const page = file.subarray(at, at + PAGE_BYTES)
      const lost = Object.keys(entries).filter((key) => found[key] !== entries[key])
      expect(damage).toBeDefined()
      // A record at either end of the page may have its key in the neighbouring page.
      const allowed = page[0] === 13 && at > 0 ? 2 : 0
      expect(lost.filter((key) => !page.includes(key)).length).toBeLessThanOrEqual(allowed)
    }
  })

  test('costs no other key if a page inside a large value is broken', () => {
    const entries = {
      before: '1',
      large: 'x'.repeat(100_000),
      other: 'y'.repeat(100_000),
      last: '2',
    }
    const harm = (file) => {
      const at = Math.ceil(file.indexOf('xxxx') / PAGE_BYTES) * PAGE_BYTES
      file.fill(0, at, at + PAGE_BYTES)
    }
    expect(afterHarm(stored(entries), harm).found).toEqual({ ...entries, large: undefined })
  })

  test('costs no key if a bit is flipped in the header or in the definition of the table', () => {
    const entries = named(3, 20)
    const original = stored(entries)
    const file = readFileSync(join(original, 'entries', 'store.db'))
    const table = ['log', 'PRIMARY', 'checksum'].map((word) => file.lastIndexOf(word))
    // These are the last bytes of the header's fields, which hold small numbers.
    const fields = [0, 16, 18, 19, 20, 21, 27, 31, 35, 39, 47, 55, 59, 67, 100, 104]
    for (const at of [...fields, ...table]) {
      expect(afterHarm(original, (copy) => flip(copy, at, 0)).found, `${at}`).toEqual(entries)
    }
  })

  test.each([
    ['the checksum', -11],
    ['the length of the key', -7],
    ['the length of the value', -4],
    ['the key', 1],
  ])('costs one key if a bit is flipped in %s of its record', (_, fromKey) => {
    const entries = named(30, 20)
    const harm = (file) => flip(file, file.indexOf('<key-7>') + fromKey)
    const { damage, found } = afterHarm(stored(entries), harm)
    expect({ ...found, '<key-7>': entries['<key-7>'] }).toEqual(entries)
    expect(damage.kept).toBe(29)
  })

  test('does not bring back a deleted key if a bit is flipped next to its deletion', () => {
    const original = stored({ gone: 'old' }, { other: 'flipped', gone: undefined })
    expect(afterHarm(original, (file) => flip(file, file.indexOf('flipped'))).found).toEqual({})
  })

  test('does not bring back a deleted key from a page that is no longer used', () => {
    const entries = named(400, 8_000)
    const removals = Object.fromEntries(Object.keys(entries).map((key) => [key, undefined]))
    const original = stored(entries, removals, { kept: '1' })
    {
      using opened = openFolder(original)
      while (opened.folder.tidy());
    }
    const { damage, found } = afterHarm(original, (file) => flip(file, 0))
    expect([damage.kept, found]).toEqual([1, { kept: '1' }])
  })
})

describe('After a kill, the write-ahead log', () => {
  /** Returns the files as they are after each of two writes. */
  function killed(): string[] {
    const directory = stored({ first: '1' })
    using opened = openFolder(directory)
    return [{ second: '2' }, named(100, 1_000)].map((entries) => {
      opened.write(batchOf(entries))
      const copy = temporaryDirectory()
      copyFolder(directory, copy)
      return copy
    })
  }
  const walIn = (directory: string) => join(directory, 'entries', 'store.db-wal')

  test.each([
    ['is cut off', (wal) => wal.subarray(0, -10_000)],
    ['has a sector that was never written', (wal) => wal.fill(0, 50_176, 50_688)],
  ])('is not damaged if an unconfirmed commit %s', (_, tear) => {
    const [before, after] = killed()
    writeFileSync(walIn(before), tear(readFileSync(walIn(after))))
    const { damage, found } = openFolder(before)
    expect([damage, found]).toEqual([undefined, { first: '1', second: '2' }])
  })

  test.each([
    ['its magic number', 0],
    ['its checksum', 24],
    ['the salt of its first frame', 40],
    ['its first page', 5_000],
  ])('is kept as it was found, with all its keys, if %s is broken', (_, at) => {
    const [directory] = killed()
    const wal = readFileSync(walIn(directory))
    flip(wal, at)
    writeFileSync(walIn(directory), wal)
    const { damage, found } = openFolder(directory)
    expect(found).toEqual({ first: '1', second: '2' })
    expect(readFileSync(join(damage.movedTo, 'store.db-wal')).equals(wal)).toBe(true)
  })

  test('is read although the count of the writes is missing', () => {
    const [directory] = killed()
    rmSync(join(directory, 'confirmed'))
    expect(openFolder(directory).found).toEqual({ first: '1', second: '2' })
  })
})

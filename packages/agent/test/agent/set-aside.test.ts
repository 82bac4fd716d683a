import fs, { createReadStream, mkdtempSync, rmSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { decodeEntry, entryLines } from '../../src/contract/export-format.ts'
import { SetAside } from '../../src/daemon/disk/set-aside.ts'

/** `vi.mock` would miss a module that an earlier file has loaded. */
function spyOnWrites() {
  const spy = vi.spyOn(fs, 'writeSync')
  syncBuiltinESMExports()
  onTestFinished(() => {
    spy.mockRestore()
    syncBuiltinESMExports()
  })
  return spy
}

function setAside() {
  const folder = mkdtempSync(join(tmpdir(), 'set-aside'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const logged: string[] = []
  const log = (text: string) => void logged.push(text)
  const { save } = new SetAside(folder, { warn: log, error: log })
  const drop = (key: string, expiresAt?: number) =>
    save({ member: 'b', entries: [{ key, value: Buffer.from(`of ${key}`), expiresAt }] })
  const path = () => logged.at(-1).split('hearsay kv import ')[1]
  const read = async (file = path()) => {
    const found = []
    for await (const lines of entryLines(createReadStream(file))) {
      for (const { key, value, expiresAt } of lines.map(decodeEntry)) {
        found.push([key, value.toString(), expiresAt])
      }
    }
    return found
  }
  return { drop, folder, logged, path, read, save }
}

describe('Keys that the store drops', () => {
  test('are saved in a file that is marked as incomplete, so that no import prunes by it', async () => {
    const { drop, path } = setAside()
    drop('a')
    const coverages = []
    await Array.fromAsync(
      entryLines(createReadStream(path()), false, (each) => coverages.push(each)),
    )
    expect(coverages).toEqual([{ prefix: '', complete: false }])
  })

  test('are appended to a single file, which can be imported after each append', async () => {
    const { drop, logged, read } = setAside()
    drop('ä')
    expect(await read()).toEqual([['ä', 'of ä', undefined]])
    drop('b', 1_000)
    expect((await read())[1]).toEqual(['b', 'of b', '1970-01-01T00:00:01.000Z'])
    expect(logged).toHaveLength(1)
  })

  test('are written in several parts if their values are large', {
    tags: 'slow',
  }, async () => {
    const { read, save } = setAside()
    const value = Buffer.alloc(2 ** 21, 'v')
    const writeSync = spyOnWrites()
    save({ member: 'b', entries: ['a', 'b', 'c'].map((key) => ({ key, value })) })
    expect(writeSync).toHaveBeenCalledTimes(2)
    expect((await read()).map(([key]) => key)).toEqual(['a', 'b', 'c'])
  })

  test('are saved to a new file if the first file was removed', async () => {
    const { drop, path, read } = setAside()
    drop('a')
    rmSync(path())
    drop('b')
    expect(await read()).toEqual([['b', 'of b', undefined]])
  })

  test('can still be imported from their file if the disk fills up while more keys are being appended', async () => {
    const { drop, path, read } = setAside()
    drop('a')
    const first = path()
    spyOnWrites().mockImplementationOnce((descriptor, text, position) =>
      fs.writeSync(descriptor, text.slice(0, 20), position),
    )
    drop('b')
    expect(await read(first)).toEqual([['a', 'of a', undefined]])
    expect(await read()).toEqual([['b', 'of b', undefined]])
  })

  test('are reported in the log if they cannot be saved', () => {
    const { drop, folder, logged } = setAside()
    rmSync(folder, { recursive: true })
    drop('a')
    expect(logged).toEqual([expect.stringContaining('1 could not be saved')])
  })
})

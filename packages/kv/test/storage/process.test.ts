// @module-tag slow
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ON_SOURCES } from '../../../../test/support/process.ts'
import { openStorage } from '../../src/storage/open-storage.ts'
import { contents, temporaryDirectory } from './contents.ts'

const source = new URL('../../src/index.ts', import.meta.url).href

/** Runs the statements until their process ends by itself, and returns its output. */
function run(statements: string, directory = ''): string {
  const program = `const { openNativeStore, openStorage } = await import(process.argv[1])
    const directory = process.argv[2]
    ${statements}`
  const flags = [...ON_SOURCES, '--expose-gc', '--input-type=module']
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [...flags, '-e', program, source, directory],
    { encoding: 'utf8', timeout: 50_000 },
  )
  expect([status, stderr]).toEqual([0, ''])
  return stdout.trim()
}

describe('A process', () => {
  test('ends with a storage that it has dropped, but finishes the pending writes first', async () => {
    const directory = temporaryDirectory()
    run(
      `let storage = await openStorage(directory)
      for (const key of 'abc') {
        void storage.write({ entries: [{ key: Buffer.from(key), record: Buffer.alloc(2e6, 'v') }] })
      }
      storage = undefined
      gc()`,
      directory,
    )
    await using storage = await openStorage(directory)
    expect(storage.damage).toBeUndefined()
    expect(Object.keys(await contents(storage))).toEqual(['a', 'b', 'c'])
  })

  test('loads no SQLite and starts no thread for a store without a disk', () => {
    const output = run(`process.on('worker', () => console.log('a thread'))
      const store = await openNativeStore({})
      await store.put('a', '1')
      await store.close()
      console.log(process.moduleLoadList.filter((name) => /sqlite/.test(name)))`)
    expect(output).toBe('[]')
  })
})

test.each([
  ['worker', '--allow-worker'],
  ['fs.read', '--allow-fs-read="DIRECTORY"'],
  ['fs.write', '--allow-fs-write="DIRECTORY"'],
])('openStorage names the flag if the permission model denies %s', async (denied, flag) => {
  const directory = join(temporaryDirectory(), 'kv')
  Object.assign(process, { permission: { has: (scope) => scope !== denied } })
  onTestFinished(() => void Reflect.deleteProperty(process, 'permission'))
  await expect(openStorage(directory)).rejects.toMatchObject({
    message: expect.stringContaining(`with ${flag.replace('DIRECTORY', join(directory, '*'))}.`),
    data: { reason: 'unusable' },
  })
  expect(existsSync(directory)).toBe(false)
})

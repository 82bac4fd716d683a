import { promises, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { constants } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { openStorage } from '../../src/storage/open-storage.ts'
import { batchOf, contents, temporaryDirectory } from './contents.ts'

const errno = -constants.errno.EDQUOT

function raiseQuota(): void {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
}

afterEach(raiseQuota)

async function directoryAtQuota(message: string): Promise<string> {
  needs('symbolic links')
  const directory = temporaryDirectory()
  await using storage = await openStorage(directory)
  await storage.write(batchOf({ a: '1' }))
  const { mkdtemp } = promises
  vi.spyOn(promises, 'mkdtemp').mockImplementation((path) =>
    path.startsWith(directory)
      ? Promise.reject(Object.assign(new Error(`${message}, mkdtemp '${path}'`), { errno }))
      : mkdtemp(path),
  )
  syncBuiltinESMExports()
  return directory
}

describe('A storage at a used-up quota', () => {
  test.each(['UNKNOWN: unknown error', `Unknown system error ${errno}`])(
    'that Node calls "%s" opens for reading, and takes writes once there is room',
    async (message) => {
      await using storage = await openStorage(await directoryAtQuota(message))
      expect(await contents(storage)).toEqual({ a: '1' })
      await expect(storage.write(batchOf({ b: '2' }))).rejects.toThrow('disk quota exceeded')
      raiseQuota()
      await storage.write(batchOf({ c: '3' }))
      expect(await contents(storage)).toEqual({ a: '1', c: '3' })
    },
  )

  test('names the room for a repair, but not the free space that it may not use', async () => {
    const directory = await directoryAtQuota('UNKNOWN: unknown error')
    writeFileSync(join(directory, 'confirmed'), 'rubbish')
    await expect(openStorage(directory)).rejects.toThrow('The repair needs 5 MiB of free space.')
  })
})

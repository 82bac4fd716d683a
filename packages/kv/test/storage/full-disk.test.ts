// @module-tag slow
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { temporaryDirectory } from './contents.ts'

const fromSources = new URL('../../../../scripts/typescript.mjs', import.meta.url).href
const program = join(import.meta.dirname, 'small-disk.ts')

/** Runs a command where a small file system is mounted at the directory, for it alone. */
function onSmallDisk(directory: string, ...command: string[]) {
  const script = 'mount -t tmpfs -o size=32m tmpfs "$0" && exec "$@"'
  return spawnSync('unshare', ['-rm', 'sh', '-c', script, directory, ...command], {
    encoding: 'utf8',
  })
}

const canMount = onSmallDisk(import.meta.dirname, 'true').status === 0

describe('A disk that takes no writes', { timeout: 60_000 }, () => {
  beforeEach(({ skip }) => skip(!canMount, 'a small disk needs the mount namespaces of Linux'))

  test.each([
    ['loses nothing that was stored, and takes writes again', 'under writes'],
    ['is retried without reading the tables again', 'retried'],
    ['can be started on, and is written to when there is room', 'at the start'],
    [
      'is cleared of dead values, and the write that filled it succeeds',
      'dead values under writes',
    ],
    ['is cleared of dead values after a restart', 'dead values at the start'],
    ['causes an error that names enough free space to continue', 'needed room'],
    ['can be read although a failed compaction has left tables behind', 'leftover tables'],
    ['can be started on with nothing there', 'at the very first start'],
    ['can be started on while it is read-only', 'read-only'],
  ])('%s', (_, scenario) => {
    const directory = temporaryDirectory()
    const node = [process.execPath, '--import', fromSources, program]
    const { status, stderr } = onSmallDisk(directory, ...node, directory, scenario)
    expect(stderr).toBe('')
    expect(status).toBe(0)
  })
})

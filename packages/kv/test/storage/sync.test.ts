// @module-tag slow
// Only a loss of power shows a missing sync, so these tests watch the system calls.
import { spawnSync } from 'node:child_process'
import { readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ON_SOURCES } from '../../../../test/support/process.ts'
import { temporaryDirectory } from './contents.ts'

const source = new URL('../../src/storage/open-storage.ts', import.meta.url).href
const program = `
  const { writeSync } = await import('node:fs')
  const { openStorage } = await import(process.argv[1])
  writeSync(1, 'started')
  const storage = await openStorage(process.argv[2])
  for (const bytes of [10, 100_000, 2_000_000]) {
    await storage.write({ entries: [{ key: Buffer.from('a'), record: Buffer.alloc(bytes) }] })
    writeSync(1, 'acknowledged')
  }
  for await (const _ of storage.load());
  await storage.close()`

test('A storage syncs each write and its new folders before it acknowledges, and never on the main thread', ({
  skip,
}) => {
  skip(spawnSync('strace', ['-o', '/dev/null', 'true']).status !== 0, 'the test needs strace')
  const parent = realpathSync(temporaryDirectory())
  const [directory, trace] = [join(parent, 'new', 'kv'), join(temporaryDirectory(), 'trace')]
  const watching = ['-f', '--seccomp-bpf', '-y', '-o', trace]
  const calls = 'trace=%file,write,pwrite64,pread64,fsync,fdatasync'
  const node = [process.execPath, ...ON_SOURCES, '--input-type=module', '-e', program]
  const { status } = spawnSync('strace', [...watching, '-e', calls, ...node, source, directory])
  expect(status).toBe(0)

  const all = readFileSync(trace, 'utf8').split('\n')
  const [start, ...lines] = all.slice(all.findIndex((line) => line.includes('"started"')))
  const isOnMainThread = (line) => Number.parseInt(line, 10) === Number.parseInt(start, 10)
  expect(lines.filter((line) => isOnMainThread(line) && line.includes(parent))).toEqual([])

  const writes = lines.join('\n').split('"acknowledged"').slice(0, -1)
  const lastCalls = writes.map((text) => text.match(/\w+(?=\(\d+<[^>]+-wal>)/g).at(-1))
  expect(lastCalls).toEqual(Array(3).fill(expect.stringMatching(/^f(data)?sync$/)))
  const synced = writes[0].match(/(?<=sync\(\d+<)[^>]+/g)
  const folders = [parent, join(parent, 'new'), directory, join(directory, 'entries')]
  expect(synced).toEqual(expect.arrayContaining(folders))
})

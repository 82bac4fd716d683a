// @module-tag slow
import { Buffer } from 'node:buffer'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ON_SOURCES, Process } from '../../../../test/support/process.ts'
import { IS_ALL } from '../../../../test/support/variants.ts'
import { openStorage } from '../../src/storage/open-storage.ts'
import { contents, temporaryDirectory } from './contents.ts'

const program = join(import.meta.dirname, 'writer-process.ts')

function startWriter(...args: string[]) {
  const writer = new Process([process.execPath, ...ON_SOURCES, program, ...args])
  onTestFinished(() => writer.kill())
  return writer
}

/** Lets a process write until it has said `stored` so often, and kills it in the middle of things. */
async function writeAndKill(directory: string, first: number, stored: number) {
  const writer = startWriter(directory, `${first}`)
  const { lines } = writer
  await writer.until('enough writes', () => lines[stored - 1])
  // Whatever is still in the pipe after the kill was said before it, and counts.
  expect(await writer.stop('SIGKILL')).toBe('SIGKILL')
  expect(lines[0]).toBe('open')
  return lines.slice(1).map((line) => Number(/^stored (\d+)$/.exec(line)?.[1]))
}

test('A storage keeps every acknowledged write when its process is killed while writing', async () => {
  const directory = temporaryDirectory()
  const confirmed = new Set<number>()
  let next = 0
  for (let life = 0; life < (IS_ALL ? 5 : 2); life++) {
    const stored = life === 1 ? 5_200 : 150 + life * 147
    for (const number of await writeAndKill(directory, next, stored)) {
      confirmed.add(number)
    }
    const storage = await openStorage(directory)
    expect(storage.damage).toBeUndefined()
    const found = await contents(storage)
    const missing = [...confirmed].filter((number) => found[`key-${number}`]?.length !== 200)
    const last = Number(found.same?.slice('key-'.length))
    // Each batch also deletes the key that was written 5,000 batches earlier.
    expect(missing).toEqual([...confirmed].filter((number) => number <= last - 5_000))
    expect(last).toBeGreaterThanOrEqual(Math.max(...confirmed))
    // Batches take effect whole: the meta and the entry that each of them wrote agree.
    expect(Buffer.from(storage.readMeta('sequence') ?? []).toString()).toBe(found.same)
    await storage.close()
    next = last + 1
  }
})

test('A storage directory stays locked while its process runs, and is free once the process is killed', async () => {
  const directory = temporaryDirectory()
  const writer = startWriter(directory)
  await writer.printed('open')
  await expect(openStorage(directory)).rejects.toMatchObject({ data: { reason: 'in-use' } })
  await writer.kill()
  const storage = await openStorage(directory)
  expect(storage.damage).toBeUndefined()
  await storage.close()
})

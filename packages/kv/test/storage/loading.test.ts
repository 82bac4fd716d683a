import { Buffer } from 'node:buffer'
import { expect, test } from 'vitest'
import { Checksums } from '../../src/storage/checksums.ts'
import { openStorage, openStorageWithProgress } from '../../src/storage/open-storage.ts'
import { batchOf, contents, temporaryDirectory } from './contents.ts'

async function stored(entries) {
  const directory = temporaryDirectory()
  await using storage = await openStorage(directory)
  await storage.write(batchOf(entries))
  return directory
}

test('Opening and loading a storage reports increasing progress, and yields every entry', {
  tags: 'slow',
}, async () => {
  const entries = Object.fromEntries(Array.from({ length: 5_000 }, (_, n) => [`k${n}`, `${n}`]))
  const shares = []
  await using storage = await openStorageWithProgress(await stored(entries), (share) =>
    shares.push(share),
  )
  expect([shares[0] < 0.25, shares.at(-1)]).toEqual([true, 0.5])
  expect(await contents(storage)).toEqual(entries)
  expect(shares).toEqual(shares.toSorted((one, other) => one - other))
  expect(shares.at(-1)).toBe(1)
})

test('Loading a storage a second time yields its entries again', async () => {
  await using storage = await openStorage(await stored({ a: '1', empty: '' }))
  await contents(storage)
  expect(await contents(storage)).toEqual({ a: '1', empty: '' })
})

test('Loading a storage after a write yields the current entries, not those read while opening', async () => {
  await using storage = await openStorage(await stored({ a: '1', b: '2' }))
  await storage.write(batchOf({ a: undefined, b: '3' }))
  expect(await contents(storage)).toEqual({ b: '3' })
})

test('The checksum table returns the right checksum for each key while its buckets grow and shrink', () => {
  const checksums = new Checksums()
  const keys = Array.from({ length: 40_000 }, (_, n) =>
    Buffer.from(`${n}`.padEnd(n % 50 === 0 ? 513 : 0)),
  )
  const checksumOf = (n) => Math.imul(n, 0x9e3779b1) >>> 0
  for (const [n, key] of keys.entries()) checksums.add(key, checksumOf(n), 500 * n)
  for (const rest of [1, 2, 0]) {
    const wrong = keys.filter(
      (key, n) =>
        n % 3 === rest &&
        (checksums.take(key) !== checksumOf(n) || checksums.take(key) !== undefined),
    )
    expect(wrong).toEqual([])
  }
  expect(checksums.bytes).toBe(0)
})

test.each([0, 999, 1_000, 2_499])(
  'A storage yields the exact bytes of a key that is not UTF-8, after %d other keys',
  { tags: 'slow' },
  async (place) => {
    const keys = Array.from({ length: 2_500 }, (_, n) =>
      Buffer.from(`${n}`.padStart(4, '0') + (n === place ? '\xff' : ''), 'latin1'),
    )
    const directory = temporaryDirectory()
    const written = await openStorage(directory)
    await written.write({ entries: keys.map((key) => ({ key, record: key })) })
    await written.close()
    await using storage = await openStorage(directory)
    expect(storage.damage).toBeUndefined()
    // The first load yields what the opening has read, and the second reads the database again.
    for (let load = 0; load < 2; load++) {
      const loaded = []
      for await (const part of storage.load()) loaded.push(...part.map(({ key }) => hex(key)))
      expect(loaded).toEqual(keys.map(hex))
    }
  },
)

const hex = (bytes) => Buffer.from(bytes).toString('hex')

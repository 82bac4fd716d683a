// Uses a directory through the `openStorage` of the checkout that is its argument.
import fs from 'node:fs'
import { createRequire, syncBuiltinESMExports } from 'node:module'
import { mock } from 'node:test'

const { openStorage } = createRequire(`${process.argv[2]}/packages/agent/package.json`)(
  '@hearsay/kv',
)
let storage

/** Returns the entries, and whether the directory was damaged. */
export async function open(directory) {
  storage = await openStorage(directory)
  const entries = {}
  for await (const part of storage.load()) {
    for (const { key, record } of part) entries[Buffer.from(key)] = String(Buffer.from(record))
  }
  return { entries, isDamaged: storage.damage !== undefined }
}

export function write(entries) {
  return storage.write({
    entries: Object.entries(entries).map(([key, value]) => ({
      key: Buffer.from(key),
      record: value === undefined ? undefined : Buffer.from(value),
    })),
  })
}

export const close = () => storage.close()

export async function read(directory) {
  const found = await open(directory)
  await close()
  return found
}

/** Acts like a process that was held up after it had read the format 2. */
export async function readLate(directory) {
  const { readFileSync } = fs
  mock.method(fs, 'readFileSync', (path, options) =>
    String(path).endsWith('format') ? '2\n' : readFileSync(path, options),
  )
  syncBuiltinESMExports()
  try {
    return await read(directory)
  } finally {
    mock.restoreAll()
    syncBuiltinESMExports()
  }
}

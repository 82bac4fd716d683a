import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { ClassicLevel } from 'classic-level'
import { copyFolder } from '../../../../../test/support/copy-folder.ts'
import { OldStore } from '../../../src/storage/migration/old-store.ts'
import { entriesIn } from '../../../src/storage/records.ts'
import { Folder } from '../../../src/storage/thread/folder.ts'
import { mayHaveOldFiles } from '../../../src/storage/thread/old-files.ts'
import { temporaryDirectory } from '../contents.ts'

/** Stored keys begin with `e` for an entry, and with `m` for a meta record. */
type Changes = Record<string, string | undefined>

/** A directory of format 2, which the real LevelDB writes. */
export class OldDirectory {
  readonly path = temporaryDirectory()
  readonly entries = join(this.path, 'entries')
  readonly records: Record<string, string> = {}
  private sequence = 0

  /** Opens LevelDB, which turns its last log into a table, and writes these batches to a new log. */
  async write(batches: Changes[], { compacts = false, compression = false } = {}): Promise<this> {
    const options = { valueEncoding: 'buffer', compression, writeBufferSize: 65_536 }
    await using level = new ClassicLevel<string, Buffer>(this.entries, options)
    await level.open()
    if (compacts) await level.compactRange('a', 'z')
    for (const batch of batches) await level.batch(this.operations(batch))
    const digits = String(this.sequence).padStart(16, '0')
    const checksum = crc32(digits).toString(16).padStart(8, '0')
    writeFileSync(join(this.path, 'confirmed'), `${digits} ${checksum}\n`)
    writeFileSync(join(this.path, 'format'), '2\n')
    return this
  }

  /** Returns the paths of LevelDB's files with this text in their names, oldest first. */
  files(part: string): string[] {
    const names = readdirSync(this.entries).filter((name) => name.includes(part))
    return names.sort().map((name) => join(this.entries, name))
  }

  private operations(batch: Changes) {
    const operations = Object.entries(batch).map(([key, record]) => {
      if (record === undefined) {
        delete this.records[key]
        return { type: 'del' as const, key }
      }
      this.records[key] = record
      return put(key, Buffer.from(record))
    })
    const checksums = Object.entries(this.records).map(([key, record]) => crc32(key + record))
    const ledger = Buffer.alloc(19, 1)
    ledger.writeUIntLE(++this.sequence, 1, 6)
    ledger.writeUIntLE(checksums.length, 7, 6)
    ledger.writeUIntLE(checksums.reduce((sum, each) => sum + each, 0) % 2 ** 40, 13, 6)
    return [...operations, put('l', ledger)]
  }
}

function put(key: string, record: Buffer) {
  const value = Buffer.concat([Buffer.alloc(4), record])
  value.writeUInt32LE(crc32(record, crc32(key)))
  return { type: 'put' as const, key, value }
}

export function copyOf(directory: string): string {
  const copy = temporaryDirectory()
  copyFolder(directory, copy)
  return copy
}

/** Returns the records that the real LevelDB finds in a copy of the directory. */
export async function readWithLevelDb(directory: string): Promise<Record<string, string>> {
  const options = { valueEncoding: 'buffer', createIfMissing: false }
  await using level = new ClassicLevel<string, Buffer>(join(copyOf(directory), 'entries'), options)
  const pairs = (await level.iterator().all()).filter(([key]) => key !== 'l')
  return Object.fromEntries(pairs.map(([key, value]) => [key, value.toString('utf8', 4)]))
}

/** Does what the storage's thread does, but in this thread, where a test can make calls fail. */
export function folderAt(directory: string): Folder {
  return new Folder(directory, mayHaveOldFiles(directory) ? new OldStore(directory) : undefined)
}

export function recordsOf({ contents }: Folder): Record<string, string> {
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()
  const records: Record<string, string> = {}
  for (const [name, record] of contents.meta) records[`m${name}`] = text(record)
  for (const part of contents.parts()) {
    for (const { key, record } of entriesIn(new Uint8Array(part).buffer)) {
      records[`e${text(key)}`] = text(record)
    }
  }
  return records
}

/** Opens and closes the directory, and returns what was found. */
export function start(directory: string) {
  const folder = folderAt(directory)
  try {
    const { damage } = folder.open(() => {})
    return { records: recordsOf(folder), ...(damage && { damage }) }
  } finally {
    folder.close()
  }
}

/** Returns a hash of each file that is not empty, by its name. */
export function hashesOf(directory: string): Record<string, string> {
  const hashes: Record<string, string> = {}
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    const file = statSync(join(directory, name))
    if (!file.isFile() || file.size === 0) continue
    hashes[name] = createHash('sha1')
      .update(readFileSync(join(directory, name)))
      .digest('hex')
  }
  return hashes
}

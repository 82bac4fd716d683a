import { Buffer } from 'node:buffer'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { entriesIn, pack } from '../../src/storage/records.ts'
import type { Storage, StorageBatch } from '../../src/storage/storage.ts'
import { Folder } from '../../src/storage/thread/folder.ts'

export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-storage-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  return directory
}

/** Entries by key, both as text; a value of undefined takes the key away. */
export function batchOf(entries: Readonly<Record<string, string | undefined>>): StorageBatch {
  return {
    entries: Object.entries(entries).map(([key, value]) => ({
      key: Buffer.from(key),
      record: value === undefined ? undefined : Buffer.from(value),
    })),
  }
}

export async function contents(storage: Storage): Promise<Record<string, string>> {
  const found: Record<string, string> = {}
  for await (const entries of storage.load()) {
    for (const { key, record } of entries) {
      found[Buffer.from(key).toString()] = Buffer.from(record).toString()
    }
  }
  return found
}

/** Makes the next opening unaware of this process's open directories, as another process would be. */
export function forgetReservations(): void {
  Reflect.deleteProperty(process, Symbol.for('hearsay.directories'))
}

/** Opens a directory without a thread, so that a test can replace the calls that it makes. */
export function openFolder(directory: string) {
  const folder = new Folder(directory)
  onTestFinished(() => folder.close())
  const { damage, meta } = folder.open(() => undefined)
  const entries = Array.from(folder.contents.parts(), (part) => entriesIn(part.slice().buffer))
  const found: Record<string, string> = Object.fromEntries(
    entries
      .flat()
      .map(({ key, record }) => [Buffer.from(key).toString(), Buffer.from(record).toString()]),
  )
  return {
    folder,
    damage,
    meta,
    found,
    write: (batch: StorageBatch) => {
      folder.write(pack([batch]))
      folder.afterWrite()
    },
    [Symbol.dispose]: () => folder.close(),
  }
}

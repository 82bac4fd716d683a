import { setImmediate } from 'node:timers/promises'
import { KvError } from '../errors.ts'
import type { CheckedEntries } from './checked-entries.ts'
import { openDatabase } from './database.ts'
import { reasonOf } from './disk.ts'
import { Files } from './files.ts'
import { entriesOf } from './inspection.ts'
import {
  maxMetaRecords,
  type Storage,
  type StorageBatch,
  type StorageDamage,
  type StoredEntry,
} from './storage.ts'

/** How much one sync writes at most, so that preparing it does not block the event loop. */
const GROUP_BYTES = 1_048_576
const GROUP_RECORDS = 2_000

interface WaitingWrite {
  readonly batch: StorageBatch
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

export interface Found {
  readonly meta: Map<string, Uint8Array>
  readonly damage?: StorageDamage | undefined
  /** Undefined if the disk did not allow writing. */
  readonly files?: Files
  readonly entries: CheckedEntries
}

/** A `Storage` in a LevelDB. Use `openStorage`. */
export class DiskStorage implements Storage {
  readonly damage: StorageDamage | undefined
  private readonly path: string
  private readonly meta: Map<string, Uint8Array>
  /** Undefined once they are loaded, or outdated by a write. */
  private entries: CheckedEntries | undefined
  private files: Files | undefined
  /** Bound: the store limits what waits to be stored. */
  private waiting: WaitingWrite[] = []
  private writing: Promise<void> | undefined
  private closed: Promise<void> | undefined

  constructor(path: string, { files, entries, meta, damage }: Found) {
    this.path = path
    this.files = files
    this.entries = entries
    this.meta = meta
    this.damage = damage
  }

  get pending(): { writes: number; bytes: number } {
    const bytes = this.waiting.reduce((sum, { batch }) => sum + bytesOf(batch), 0)
    return { writes: this.waiting.length, bytes }
  }

  readMeta(name: string): Uint8Array | undefined {
    return this.meta.get(name)
  }

  async *load(): AsyncGenerator<readonly StoredEntry[]> {
    const { entries, files } = this
    this.entries = undefined
    if (entries === undefined && files !== undefined) yield* entriesOf(files.database)
    for (const part of entries?.take() ?? []) {
      yield part
      await setImmediate()
    }
  }

  write(batch: StorageBatch): Promise<void> {
    if (this.closed !== undefined) return Promise.reject(closedError())
    for (const [name, record] of batch.meta ?? []) {
      if (record === undefined) this.meta.delete(name)
      else this.meta.set(name, record)
    }
    checkMetaCount(this.meta.size)
    return new Promise((resolve, reject) => {
      this.waiting.push({ batch, resolve, reject })
      this.writing ??= this.writeAll()
    })
  }

  /** One sync after the other: each has everything that came during the one before. */
  private async writeAll(): Promise<void> {
    // Include what the caller writes within the same turn.
    await Promise.resolve()
    while (this.waiting.length > 0) {
      const group = this.takeGroup()
      try {
        this.files ??= await this.reopen()
        this.entries = undefined
        await this.files.write(group.map(({ batch }) => batch))
        for (const { resolve } of group) resolve()
        await this.files.confirm()
      } catch (error) {
        // After a failed write, LevelDB's log may end in the middle of a record. Later records in that
        // log could not be read again. Opening the database again starts a new log.
        const files = this.files
        this.files = undefined
        await files?.[Symbol.asyncDispose]().catch(() => undefined)
        const refused = [...group, ...this.waiting]
        this.waiting = []
        for (const { reject } of refused) reject(this.refusal(error))
      }
    }
    this.writing = undefined
  }

  private takeGroup(): WaitingWrite[] {
    let count = 0
    let bytes = 0
    let records = 0
    for (const { batch } of this.waiting) {
      if (count > 0 && (bytes >= GROUP_BYTES || records >= GROUP_RECORDS)) break
      count++
      bytes += bytesOf(batch)
      records += batch.entries?.length ?? 0
    }
    return this.waiting.splice(0, count)
  }

  private async reopen(): Promise<Files> {
    // Checking reads the whole store, so we first find out whether LevelDB has room to open at all.
    await (await openDatabase(this.path, { checksTables: false })).close()
    const files = await Files.open(this.path)
    if (files.fault === undefined) return files
    await files[Symbol.asyncDispose]()
    throw new Error(`it is damaged (${files.fault}); start again, and it is rebuilt`)
  }

  private refusal(error: unknown): KvError {
    const { text } = reasonOf(error)
    const data = { reason: 'write', path: this.path }
    return new KvError('ERR_KV_STORAGE', `${this.path} cannot be written: ${text}.`, data, error)
  }

  close(): Promise<void> {
    this.closed ??= this.closeFiles()
    return this.closed
  }

  private async closeFiles(): Promise<void> {
    await this.writing
    await this.files?.[Symbol.asyncDispose]()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

function bytesOf({ entries = [], meta = [] }: StorageBatch): number {
  let bytes = 0
  for (const { key, record } of entries) bytes += key.length + (record?.length ?? 0)
  for (const [name, record] of meta) bytes += name.length + (record?.length ?? 0)
  return bytes
}

function closedError(): KvError {
  return new KvError('ERR_KV_CLOSED', 'The storage is closed and takes no more writes.')
}

/** Meta records stay in memory, so there must be few. More than that is a programming error. */
function checkMetaCount(count: number): void {
  if (count > maxMetaRecords)
    throw new RangeError(`${count} meta records; ${maxMetaRecords} at most`)
}

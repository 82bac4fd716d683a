import { Buffer } from 'node:buffer'
import { KvError } from '../../src/errors.ts'
import {
  maxMetaRecords,
  type Storage,
  type StorageBatch,
  type StoredEntry,
} from '../../src/storage/storage.ts'

/** A storage that keeps pace with virtual time, and survives a restart through `reopen`. */
export class MemoryStorage implements Storage {
  readonly damage = undefined
  private entries = new Map<string, StoredEntry>()
  private meta = new Map<string, Uint8Array>()
  private isClosed = false

  readMeta(name: string): Uint8Array | undefined {
    return this.meta.get(name)
  }

  async *load(): AsyncIterableIterator<readonly StoredEntry[]> {
    const entries = [...this.entries.values()].sort((a, b) => Buffer.compare(a.key, b.key))
    yield await Promise.resolve(entries)
  }

  write({ entries = [], meta = [] }: StorageBatch): Promise<void> {
    if (this.isClosed) return Promise.reject(new KvError('ERR_KV_CLOSED', 'The storage is closed.'))
    for (const { key, record } of entries) {
      const text = Buffer.from(key).toString('latin1')
      if (record === undefined) this.entries.delete(text)
      else this.entries.set(text, { key, record })
    }
    for (const [name, record] of meta) {
      if (record === undefined) this.meta.delete(name)
      else this.meta.set(name, record)
    }
    if (this.meta.size > maxMetaRecords) throw new RangeError('There are too many meta records.')
    return Promise.resolve()
  }

  /** Closes this storage, and returns a new one with the same contents, as after a restart. */
  reopen(): MemoryStorage {
    const storage = new MemoryStorage()
    storage.entries = new Map(this.entries)
    storage.meta = new Map(this.meta)
    this.isClosed = true
    return storage
  }

  close(): Promise<void> {
    this.isClosed = true
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

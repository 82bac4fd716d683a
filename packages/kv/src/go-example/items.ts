import { Buffer } from 'node:buffer'
import { KeyIndex } from '../replica/key-index.ts'
import type { StoredEntry } from '../storage/storage.ts'
import type { Entry } from '../store.ts'
import type { EntryPage } from '../stores/base-store.ts'
import { stateBytes } from './message.ts'

/**
 * Holds the entries, and tracks their total size as JSON on the wire. `ExampleReplica` enforces
 * `maxBytes`.
 */
export class Items {
  private readonly entries = new Map<string, Entry>()
  private readonly keys = new KeyIndex()
  bytes = 2

  get size(): number {
    return this.entries.size
  }

  get(key: string): Entry | undefined {
    return this.entries.get(key)
  }

  bytesWith(key: string, value: Uint8Array): number {
    return this.bytes - this.bytesOf(key) + stateBytes(key, value)
  }

  set(entry: Entry): void {
    const { key, value } = entry
    this.bytes = this.bytesWith(key, value)
    if (!this.entries.has(key)) this.keys.add(key)
    this.entries.set(key, entry)
  }

  delete(key: string): boolean {
    const bytes = this.bytesOf(key)
    if (!this.entries.delete(key)) return false
    this.bytes -= bytes
    this.keys.remove(key)
    return true
  }

  page(prefix: string, after: string | undefined, max: number): EntryPage {
    return this.keys.page({ prefix, after, max }, (key) => this.entries.get(key))
  }

  *values(): Generator<readonly [string, Uint8Array]> {
    for (const [key, { value }] of this.entries) yield [key, value]
  }

  private bytesOf(key: string): number {
    const entry = this.entries.get(key)
    return entry === undefined ? 0 : stateBytes(key, entry.value)
  }
}

/** Encodes an entry for the storage, as JSON with the value as text. */
export function encodeItem({ value, version, origin, modifiedAt }: Entry): Buffer {
  const text = Buffer.from(value).toString()
  return Buffer.from(JSON.stringify({ value: text, version, origin, modifiedAt }))
}

/**
 * Decodes a stored entry. Returns undefined if a store with another wire protocol wrote the record.
 */
export function decodeItem({ key, record }: StoredEntry): Entry | undefined {
  try {
    const item = JSON.parse(Buffer.from(record).toString()) as Record<string, unknown>
    const { value, version, origin, modifiedAt } = item
    if (typeof value !== 'string' || typeof version !== 'string') return undefined
    if (typeof origin !== 'string' || typeof modifiedAt !== 'number') return undefined
    const text = Buffer.from(key).toString()
    return { key: text, value: Buffer.from(value), version, origin, modifiedAt }
  } catch {
    return undefined
  }
}

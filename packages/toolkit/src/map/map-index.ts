import { SegmentedMap } from '@hearsay/memberlist/internal'
import { sizeOf } from '../common/size.ts'
import type { Share } from '../node/load/memory.ts'
import { decodeStored } from './stored-value.ts'

/** A cached decoded value and its size in memory, or null if the key's value is not cached. */
type Copy = { readonly value: unknown; readonly bytes: number } | null

/** The fraction of the maps' memory budget that cached decoded values may use. */
const COPIES = 1 / 4
const COPY_BYTES = 40

/**
 * An index of the keys in each map, which makes opening a map cheap. The store holds the encoded
 * values. The index caches the decoded form of values that the application has read or is listening
 * for, as long as there is memory for them.
 */
export class MapIndex {
  private readonly byPrefix = new SegmentedMap<string, SegmentedMap<string, Copy>>()
  private readonly read: (storedKey: string) => Uint8Array | undefined
  private readonly share: Share
  private copyBytes = 0

  constructor(read: (storedKey: string) => Uint8Array | undefined, share: Share) {
    this.share = share
    this.read = read
  }

  /** The number of maps that have keys. */
  get count(): number {
    return this.byPrefix.size
  }

  *names(): Iterable<string> {
    for (const prefix of this.byPrefix.keys()) {
      try {
        const name = decodeURIComponent(prefix.slice(0, -1))
        if (prefixOf(name) === prefix) yield name
      } catch {
        // Skip a prefix that is not a valid encoded name. A client of an agent can write any key to
        // the store.
      }
    }
  }

  keysOf(prefix: string): Pick<SegmentedMap<string, unknown>, 'size' | 'has' | 'keys'> | undefined {
    return this.byPrefix.get(prefix)
  }

  get(prefix: string, key: string): unknown {
    const values = this.byPrefix.get(prefix)
    const copy = values?.get(key)
    if (copy !== null) return copy?.value
    const bytes = this.read(prefix + key)
    const value = bytes && decodeStored(bytes)
    values?.set(key, this.copyOf(value))
    return value
  }

  /**
   * Records that the key has a new value. Pass the decoded value to cache it. Otherwise it is
   * decoded when it is first read.
   */
  put(prefix: string, key: string, isNewKey: boolean, value?: unknown): void {
    const values = this.byPrefix.get(prefix) ?? new SegmentedMap()
    if (values.size === 0) this.byPrefix.set(prefix, values)
    if (!isNewKey) this.drop(values.get(key))
    const copy = value === undefined ? null : this.copyOf(value)
    if (isNewKey) values.add(key, copy)
    else values.set(key, copy)
  }

  /** Returns whether the key existed. */
  delete(prefix: string, key: string): boolean {
    const values = this.byPrefix.get(prefix)
    this.drop(values?.get(key))
    if (values?.delete(key) !== true) return false
    if (values.size === 0) this.byPrefix.delete(prefix)
    return true
  }

  private copyOf(value: unknown): Copy {
    const { share } = this
    const bytes = COPY_BYTES + sizeOf(value)
    if (this.copyBytes + bytes > COPIES * share.maxBytes || bytes > share.room) return null
    this.copyBytes += bytes
    share.add(bytes)
    return { value, bytes }
  }

  private drop(copy: Copy | undefined): void {
    if (!copy) return
    this.copyBytes -= copy.bytes
    this.share.release(copy.bytes)
  }
}

/**
 * Returns the prefix of a map's keys in the store. The name is URL-encoded, so that a slash in the
 * name cannot be mistaken for the end of the prefix.
 */
export function prefixOf(name: string): string {
  return `${encodeURIComponent(name)}/`
}

import { SegmentedMap } from '@hearsay/memberlist/internal'
import { decodeStored } from './stored-value.ts'

const NOT_READ = Symbol('not read')

/**
 * The keys of each map, so that opening a map costs nothing. The store has the encoded values; a
 * decoded copy is kept only of those that the application has read.
 */
export class MapIndex {
  private readonly byPrefix = new SegmentedMap<string, SegmentedMap<string, unknown>>()
  private readonly read: (storedKey: string) => Uint8Array | undefined

  constructor(read: (storedKey: string) => Uint8Array | undefined) {
    this.read = read
  }

  /** The number of maps that have keys. */
  get count(): number {
    return this.byPrefix.size
  }

  keysOf(prefix: string): Pick<SegmentedMap<string, unknown>, 'size' | 'has' | 'keys'> | undefined {
    return this.byPrefix.get(prefix)
  }

  get(prefix: string, key: string): unknown {
    const values = this.byPrefix.get(prefix)
    const cached = values?.get(key)
    if (cached !== NOT_READ) return cached
    const bytes = this.read(prefix + key)
    const value = bytes && decodeStored(bytes)
    values?.set(key, value)
    return value
  }

  /** Notes that the key has a new value. Pass that if the application has seen it. */
  put(prefix: string, key: string, isNewKey: boolean, value: unknown = NOT_READ): void {
    const values = this.byPrefix.get(prefix) ?? new SegmentedMap()
    if (values.size === 0) this.byPrefix.set(prefix, values)
    if (isNewKey) values.add(key, value)
    else values.set(key, value)
  }

  /** Returns whether the key existed. */
  delete(prefix: string, key: string): boolean {
    const values = this.byPrefix.get(prefix)
    if (values?.delete(key) !== true) return false
    if (values.size === 0) this.byPrefix.delete(prefix)
    return true
  }
}

/** The prefix for the keys of a map. Any name is possible. */
export function prefixOf(name: string): string {
  return `${encodeURIComponent(name)}/`
}

import { isSameValue } from '../codec/built-ins.ts'
import { sizeOf } from '../common/size.ts'
import type { Share } from '../node/load/memory.ts'

export interface Online<Meta> {
  readonly key: string
  /** The metadata of each active `track` call for this key, from all processes. */
  readonly metas: readonly Meta[]
}

interface Tracked<Meta> {
  /** The metadata of each `track` call, keyed by its process and call id. */
  readonly metas: Map<string, Meta>
  /**
   * The metadata of the key's last `track` call to end. `list` shows it during the grace period,
   * and ignores it while the key is tracked.
   */
  last: Meta
}

/** The memory overhead of one `track` call, excluding its key and metadata. */
const TRACKED_BYTES = 500

/** The keys that are online in one presence, with the `track` calls that keep them online. */
export class OnlineKeys<Meta = unknown> {
  /** The estimated memory use of all keys. */
  bytes = 0
  private readonly byKey = new Map<string, Tracked<Meta>>()
  private readonly share: Share

  constructor(share: Share) {
    this.share = share
  }

  get size(): number {
    return this.byKey.size
  }

  keys(): Iterable<string> {
    return this.byKey.keys()
  }

  list(): Online<Meta>[] {
    const all: Online<Meta>[] = []
    this.byKey.forEach(({ metas, last }, key) => {
      all.push({ key, metas: metas.size > 0 ? [...metas.values()] : [last] })
    })
    return all
  }

  /** Whether `list` already shows this metadata for the `track` call identified by `by`. */
  shows(key: string, by: string, meta: Meta): boolean {
    const known = this.byKey.get(key)
    if (known === undefined) return false
    if (known.metas.size === 0) return isSameValue(known.last, meta)
    return known.metas.has(by) && isSameValue(known.metas.get(by), meta)
  }

  /** Adds or updates the `track` call identified by `by`. Returns whether the key is new. */
  track(key: string, by: string, meta: Meta): boolean {
    const known = this.byKey.get(key)
    this.count(key, meta, 1)
    if (known === undefined) {
      this.byKey.set(key, { metas: new Map<string, Meta>().set(by, meta), last: meta })
      return true
    }
    if (known.metas.size === 0) this.count(key, known.last, -1)
    else if (known.metas.has(by)) this.count(key, known.metas.get(by), -1)
    known.metas.set(by, meta)
    known.last = meta
    return false
  }

  /**
   * Removes a `track` call, and returns whether it was the key's last. The key stays listed until
   * `delete`.
   */
  untrack(key: string, by: string): boolean {
    const known = this.byKey.get(key)
    if (known?.metas.has(by) !== true) return false
    const meta = known.metas.get(by) as Meta
    this.count(key, meta, -1)
    known.metas.delete(by)
    if (known.metas.size > 0) return false
    known.last = meta
    this.count(key, known.last, 1)
    return true
  }

  /** Removes a key that has no `track` calls left. */
  delete(key: string): void {
    const known = this.byKey.get(key)
    if (known !== undefined) this.count(key, known.last, -1)
    this.byKey.delete(key)
  }

  private count(key: string, meta: unknown, sign: 1 | -1): void {
    const bytes = sign * (TRACKED_BYTES + sizeOf(key) + sizeOf(meta))
    this.bytes += bytes
    this.share.add(bytes)
  }
}

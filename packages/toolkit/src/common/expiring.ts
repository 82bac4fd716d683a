import type { Budget } from '@hearsay/memberlist/links'

/**
 * How many entries each insert checks for expiry. Checking more than one keeps the expired entries
 * a small fraction of the map.
 */
const CHECKED_PER_INSERT = 3
const EVICTION_SAMPLE = 8
/**
 * A map may grow to this many entries even if the shared memory budget is used up. There are two
 * exceptions: the map's own size limit still applies, and storing an entry that needs extra bytes
 * can still evict an entry.
 */
const MIN_ENTRIES = 256

/** The memory budget that a map's entries are charged to. */
export interface EntryBudget {
  readonly share: Budget & { add(bytes: number): void; release(bytes: number): void }
  readonly entryBytes: number
  /** The fraction of `share` that this map may use. */
  readonly part: number
  /**
   * Returns the group that a key belongs to. A full map does not evict from groups of less than
   * half the average size.
   */
  readonly nameOf?: (key: string) => string
  /**
   * True if the map is expected to fill up, so that an eviction is not reported as a memory
   * shortage.
   */
  readonly isCache?: boolean
}

/**
 * A bounded map whose entries expire. On each insert, a cursor advances through the map and removes
 * a few expired entries, so no call has to scan the whole map. Callers pass in the current time.
 */
export class Expiring<Entry extends { readonly endsAt: number }> {
  /** How many entries were evicted before they expired, because the map was full. */
  evicted = 0
  private readonly entries = new Map<string, Entry>()
  private readonly bound: number
  private readonly budget: EntryBudget | undefined
  private readonly sizeByName = new Map<string, number>()
  /** The memory that large entries use in addition to the budget's `entryBytes`, by key. */
  private readonly extraBytes = new Map<string, number>()
  private cursor = this.entries.entries()

  /**
   * @param bound the maximum number of entries, which a small `budget` can lower. When the map is
   * full (see `isFull`), an insert samples a few entries and evicts the one that expires first.
   */
  constructor(bound: number, budget?: EntryBudget) {
    const fitting = budget ? (budget.part * budget.share.maxBytes) / budget.entryBytes : bound
    this.bound = Math.floor(Math.min(bound, fitting))
    this.budget = budget
  }

  /** The number of entries, including expired entries that have not been removed yet. */
  get size(): number {
    return this.entries.size
  }

  /** Whether an insert would evict another entry. */
  get isFull(): boolean {
    const { size, budget } = this
    if (size >= this.bound) return true
    return budget !== undefined && size >= MIN_ENTRIES && budget.share.room < budget.entryBytes
  }

  keys(): Iterable<string> {
    return this.entries.keys()
  }

  get(now: number, key: string): Entry | undefined {
    const entry = this.entries.get(key)
    return entry !== undefined && entry.endsAt > now ? entry : undefined
  }

  set(now: number, key: string, entry: Entry, extraBytes = 0): void {
    if (!this.entries.has(key)) {
      this.sweep(now, CHECKED_PER_INSERT)
      if (this.isFull) this.evict(now)
      this.count(key, 1)
    }
    this.entries.set(key, entry)
    if (this.resize(key, extraBytes) > 0 && this.size > 1 && this.budget?.share.room === 0) {
      this.evict(now)
    }
  }

  delete(key: string): void {
    if (this.entries.delete(key)) this.count(key, -1)
    this.resize(key, 0)
  }

  /** Checks the next `count` entries at the cursor, and removes those that have expired. */
  sweep(now: number, count: number): void {
    for (let left = Math.min(count, this.size); left > 0; left--) {
      const next = this.next()
      if (next[1].endsAt <= now) this.delete(next[0])
    }
    // Replace the cursor, because a Map iterator keeps its original hash table alive after the map
    // has shrunk.
    if (this.size === 0 && count > CHECKED_PER_INSERT) this.cursor = this.entries.entries()
  }

  private evict(now: number): void {
    let first = this.nextEvictable()
    for (let left = EVICTION_SAMPLE - 1; left > 0; left--) {
      const other = this.nextEvictable()
      if (other[1].endsAt < first[1].endsAt) first = other
    }
    this.delete(first[0])
    if (first[1].endsAt <= now) return
    this.evicted++
    if (this.budget?.isCache !== true) this.budget?.share.refuse()
  }

  /** Updates an entry's extra size, and returns by how many bytes it has grown. */
  private resize(key: string, bytes: number): number {
    if (bytes === 0 && this.extraBytes.size === 0) return 0
    const grown = bytes - (this.extraBytes.get(key) ?? 0)
    if (grown === 0) return 0
    this.budget?.share.add(grown)
    if (bytes > 0) this.extraBytes.set(key, bytes)
    else this.extraBytes.delete(key)
    return grown
  }

  private count(key: string, added: 1 | -1): void {
    const { budget, sizeByName } = this
    budget?.share.add(added * budget.entryBytes)
    const name = budget?.nameOf?.(key)
    if (name === undefined) return
    const size = (sizeByName.get(name) ?? 0) + added
    if (size > 0) sizeByName.set(name, size)
    else sizeByName.delete(name)
  }

  /**
   * Returns the next candidate for eviction. It protects small groups of keys (see `nameOf`) by
   * skipping those below half the average size. The loop ends because the largest group is never
   * skipped.
   */
  private nextEvictable(): readonly [string, Entry] {
    const { budget, sizeByName } = this
    if (sizeByName.size <= 1) return this.next()
    for (;;) {
      const next = this.next()
      const size = sizeByName.get(budget?.nameOf?.(next[0]) ?? '') ?? this.size
      if (2 * size * sizeByName.size >= this.size) return next
    }
  }

  /** Advances the cursor, wrapping around at the end. The map must not be empty. */
  private next(): readonly [string, Entry] {
    const { value } = this.cursor.next()
    if (value !== undefined) return value
    this.cursor = this.entries.entries()
    return this.next()
  }
}

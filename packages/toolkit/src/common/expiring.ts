import type { Budget } from '@hearsay/memberlist/links'

/** Checking more than one entry for each new one keeps the expired ones a fraction of the map. */
const CHECKED_PER_INSERT = 3
const EVICTION_SAMPLE = 8
/** This many entries are kept even if others have taken all of the share. */
const LEAST_ENTRIES = 256

/** Where the entries are counted. */
export interface EntryBudget {
  readonly share: Budget & { add(bytes: number): void; release(bytes: number): void }
  readonly entryBytes: number
  /** The part of the share that this map may fill. */
  readonly part: number
  /** The name that an entry belongs to. Only the larger names lose entries early. */
  readonly nameOf?: (key: string) => string
  /** It is expected to fill up, so dropping an entry is no sign that memory is short. */
  readonly isCache?: boolean
}

/**
 * A bounded map whose entries expire. A cursor goes round it and removes a few expired entries with
 * each new one, so no call scans the map. Each call passes the time.
 */
export class Expiring<Entry extends { readonly endsAt: number }> {
  /** How many entries were removed before their time, because the map was full. */
  evicted = 0
  private readonly entries = new Map<string, Entry>()
  private readonly bound: number
  private readonly budget: EntryBudget | undefined
  private readonly sizeByName = new Map<string, number>()
  /** What some entries take beyond the budget's `entryBytes`. */
  private readonly extraBytes = new Map<string, number>()
  private cursor = this.entries.entries()

  /** @param bound beyond it or the budget, a new entry replaces the one of a sample that ends first */
  constructor(bound: number, budget?: EntryBudget) {
    const fitting = budget ? (budget.part * budget.share.maxBytes) / budget.entryBytes : bound
    this.bound = Math.floor(Math.min(bound, fitting))
    this.budget = budget
  }

  /** Includes expired entries that the cursor has not reached. */
  get size(): number {
    return this.entries.size
  }

  /** Whether a new entry would replace another. */
  get isFull(): boolean {
    const { size, budget } = this
    if (size >= this.bound) return true
    return budget !== undefined && size >= LEAST_ENTRIES && budget.share.room < budget.entryBytes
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

  clear(): void {
    for (const key of this.extraBytes.keys()) this.resize(key, 0)
    this.budget?.share.release(this.size * this.budget.entryBytes)
    this.entries.clear()
    this.sizeByName.clear()
    this.cursor = this.entries.entries()
  }

  /** Checks the next entries, and removes those that have expired. */
  sweep(now: number, count: number): void {
    for (let left = Math.min(count, this.size); left > 0; left--) {
      const next = this.next()
      if (next[1].endsAt <= now) this.delete(next[0])
    }
    // An iterator keeps the table that it began with, however much the map has shrunk.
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

  /** Returns by how much the entry has grown. */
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

  /** Skips the names with less than half the average size, which have under half of all entries. */
  private nextEvictable(): readonly [string, Entry] {
    const { budget, sizeByName } = this
    if (sizeByName.size <= 1) return this.next()
    for (;;) {
      const next = this.next()
      const size = sizeByName.get(budget?.nameOf?.(next[0]) ?? '') ?? this.size
      if (2 * size * sizeByName.size >= this.size) return next
    }
  }

  /** The map must not be empty. */
  private next(): readonly [string, Entry] {
    const { value } = this.cursor.next()
    if (value !== undefined) return value
    this.cursor = this.entries.entries()
    return this.next()
  }
}

/** Checking more than one entry for each new one keeps the expired ones a fraction of the map. */
const CHECKED_PER_INSERT = 3
const EVICTION_SAMPLE = 8

/**
 * A bounded map whose entries expire. A cursor goes round it and removes a few expired entries with
 * each new one, so no call scans the map. Each call passes the time.
 */
export class Expiring<Entry extends { readonly endsAt: number }> {
  /** How many entries were removed before their time, because the map was full. */
  evicted = 0
  private readonly entries = new Map<string, Entry>()
  private readonly bound: number
  private cursor = this.entries.entries()

  /** @param bound beyond it, a new entry replaces the one of a sample that ends first */
  constructor(bound: number) {
    this.bound = bound
  }

  /** Includes expired entries that the cursor has not reached. */
  get size(): number {
    return this.entries.size
  }

  keys(): Iterable<string> {
    return this.entries.keys()
  }

  get(now: number, key: string): Entry | undefined {
    const entry = this.entries.get(key)
    return entry !== undefined && entry.endsAt > now ? entry : undefined
  }

  set(now: number, key: string, entry: Entry): void {
    if (!this.entries.has(key)) {
      this.sweep(now, CHECKED_PER_INSERT)
      if (this.size >= this.bound) this.evict(now)
    }
    this.entries.set(key, entry)
  }

  delete(key: string): void {
    this.entries.delete(key)
  }

  /** Checks the next entries, and removes those that have expired. */
  sweep(now: number, count: number): void {
    for (let left = Math.min(count, this.size); left > 0; left--) {
      const [key, { endsAt }] = this.next()
      if (endsAt <= now) this.entries.delete(key)
    }
  }

  private evict(now: number): void {
    let first = this.next()
    for (let left = EVICTION_SAMPLE - 1; left > 0; left--) {
      const other = this.next()
      if (other[1].endsAt < first[1].endsAt) first = other
    }
    this.entries.delete(first[0])
    if (first[1].endsAt > now) this.evicted++
  }

  /** The map must not be empty. */
  private next(): readonly [string, Entry] {
    const { value } = this.cursor.next()
    if (value !== undefined) return value
    this.cursor = this.entries.entries()
    return this.next()
  }
}

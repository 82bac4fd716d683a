const RENEW_AFTER = 512

/**
 * A Map for short-lived entries. Once V8 has moved a Map to the old generation, its discarded
 * tables keep deleted entries alive until the next full garbage collection. So this class replaces
 * its Map by a copy now and then. Do not call `set` while iterating.
 */
export class PendingMap<Key, Value> {
  private entries = new Map<Key, Value>()
  private deletions = 0

  get size(): number {
    return this.entries.size
  }

  has(key: Key): boolean {
    return this.entries.has(key)
  }

  get(key: Key): Value | undefined {
    return this.entries.get(key)
  }

  set(key: Key, value: Value): void {
    if (this.deletions > RENEW_AFTER + this.size) {
      this.entries = new Map(this.entries)
      this.deletions = 0
    }
    this.entries.set(key, value)
  }

  delete(key: Key): void {
    if (this.entries.delete(key)) this.deletions++
  }

  values(): Iterable<Value> {
    return this.entries.values()
  }
}

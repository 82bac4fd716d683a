const SWEEP_MS = 100

/**
 * Entries by key that end in about the order in which they were set. They are forgotten many at a
 * time: to find its first entry, a `Map` walks over all that were deleted before it.
 */
export class Expiring<Entry extends { readonly endsAt: number }> {
  private readonly entries = new Map<string, Entry>()
  private readonly bound: number
  private sweepAt = 0

  /** @param bound beyond so many entries the oldest hundredth goes */
  constructor(bound: number) {
    this.bound = bound
  }

  get size(): number {
    return this.entries.size
  }

  /** Undefined: there is none, or it has ended. */
  get(now: number, key: string): Entry | undefined {
    if (now >= this.sweepAt) this.sweep(now)
    const entry = this.entries.get(key)
    return entry !== undefined && entry.endsAt > now ? entry : undefined
  }

  set(key: string, entry: Entry): void {
    const { entries, bound } = this
    entries.delete(key)
    if (entries.set(key, entry).size <= bound) return
    for (const oldest of entries.keys()) {
      entries.delete(oldest)
      if (entries.size <= Math.ceil(0.99 * bound)) return
    }
  }

  delete(key: string): void {
    this.entries.delete(key)
  }

  private sweep(now: number): void {
    this.sweepAt = now + SWEEP_MS
    for (const [key, { endsAt }] of this.entries) {
      if (endsAt > now) return
      this.entries.delete(key)
    }
  }
}

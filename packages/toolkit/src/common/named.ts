/** So many are kept although nobody uses them. */
const MAX_IDLE = 10_000

/**
 * Topics, presences, maps or limiters by name. An application may have one for each of its users, and each of them
 * comes once. So those that nobody uses are let go, but whoever still holds one gets the same object
 * again.
 */
export class Named<Thing extends { readonly isInUse: boolean }> {
  private readonly kept = new Map<string, Thing>()
  private readonly idle = new Map<string, WeakRef<Thing>>()
  private readonly collected = new FinalizationRegistry<string>((name) => {
    if (this.idle.get(name)?.deref() === undefined) this.idle.delete(name)
  })
  private sweepAt = MAX_IDLE

  get(name: string): Thing | undefined {
    return this.kept.get(name) ?? this.idle.get(name)?.deref()
  }

  /** For as long as it is in use, and a while longer. */
  keep(name: string, thing: Thing): void {
    if (this.kept.size >= this.sweepAt) this.sweep()
    this.kept.set(name, thing)
  }

  values(): Iterable<Thing> {
    return this.kept.values()
  }

  private sweep(): void {
    for (const [name, thing] of this.kept) {
      if (thing.isInUse) continue
      this.kept.delete(name)
      this.idle.set(name, new WeakRef(thing))
      this.collected.register(thing, name)
    }
    this.sweepAt = MAX_IDLE + 2 * this.kept.size
  }
}

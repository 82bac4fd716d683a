import { SegmentedMap } from '@hearsay/memberlist/internal'

/** So many are kept although nobody uses them. */
const MAX_IDLE = 10_000
/** A sweep checks so many at each `keep`, so that no call pays for all of them. */
const SWEEP_STEP = 8

/**
 * Topics, presences, maps or limiters by name. An application may have one for each of its users, and each of them
 * comes once. So those that nobody uses are let go, but whoever still holds one gets the same object
 * again.
 */
export class Named<Thing extends { readonly isInUse: boolean }> {
  private readonly kept = new SegmentedMap<string, Thing>()
  private readonly idle = new SegmentedMap<string, WeakRef<Thing>>()
  private idleNames = this.idle.keys()
  private sweepAt = MAX_IDLE
  /** The running sweep. It ends before those that came after its start. */
  private sweep: { readonly names: Iterator<string, undefined>; left: number } | undefined

  get(name: string): Thing | undefined {
    return this.kept.get(name) ?? this.idle.get(name)?.deref()
  }

  /** For as long as it is in use, and a while longer. */
  keep(name: string, thing: Thing): void {
    if (this.kept.size >= this.sweepAt)
      this.sweep ??= { names: this.kept.keys(), left: this.kept.size }
    this.advanceSweep()
    this.kept.set(name, thing)
  }

  values(): Iterable<Thing> {
    return this.kept.values()
  }

  private advanceSweep(): void {
    const { sweep } = this
    if (sweep === undefined) return
    for (let step = 0; step < SWEEP_STEP && sweep.left > 0; step++, sweep.left--) {
      const name = sweep.names.next().value
      if (name !== undefined) this.releaseIfUnused(name)
    }
    if (sweep.left > 0) return
    this.sweep = undefined
    this.sweepAt = MAX_IDLE + 2 * this.kept.size
  }

  private releaseIfUnused(name: string): void {
    const thing = this.kept.get(name)
    if (thing === undefined || thing.isInUse) return
    this.kept.delete(name)
    this.forgetCollected()
    this.idle.set(name, new WeakRef(thing))
  }

  /**
   * Checks two idle names for each new one. A FinalizationRegistry would report all that a garbage
   * collection found in a single turn of the event loop.
   */
  private forgetCollected(): void {
    for (let step = 0; step < 2; step++) {
      const name = this.idleNames.next().value
      if (name === undefined) this.idleNames = this.idle.keys()
      else if (this.idle.get(name)?.deref() === undefined) this.idle.delete(name)
    }
  }
}

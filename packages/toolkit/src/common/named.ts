import { SegmentedMap } from '@hearsay/memberlist/internal'
import type { Clock } from '../runtime/runtime.ts'
import { repeatWhile } from './ticks.ts'

/** The most unused objects that are kept. */
const MAX_IDLE = 10_000
/** A sweep checks this many at each `keep`, so that no call pays for all of them. */
const SWEEP_STEP = 8
/** While there are many, so many are also checked each second, in case no new names come. */
const SWEEP_PER_SECOND = 4_000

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
  private readonly sweepLater: () => void

  constructor(clock: Clock) {
    const hasMany = (): boolean => this.kept.size + this.idle.size > MAX_IDLE
    this.sweepLater = repeatWhile(clock, 1_000, hasMany, () => {
      this.advanceSweep(MAX_IDLE, SWEEP_PER_SECOND)
      this.forgetCollected(Math.min(SWEEP_PER_SECOND, this.idle.size))
    })
  }

  get(name: string): Thing | undefined {
    return this.kept.get(name) ?? this.idle.get(name)?.deref()
  }

  /** For as long as it is in use, and a while longer. */
  keep(name: string, thing: Thing): void {
    this.advanceSweep(this.sweepAt, SWEEP_STEP)
    this.kept.set(name, thing)
    this.sweepLater()
  }

  values(): Iterable<Thing> {
    return this.kept.values()
  }

  /** @param least a new sweep begins only if so many are kept */
  private advanceSweep(least: number, steps: number): void {
    if (this.kept.size >= least) this.sweep ??= { names: this.kept.keys(), left: this.kept.size }
    const { sweep } = this
    if (sweep === undefined) return
    for (let step = 0; step < steps && sweep.left > 0; step++, sweep.left--) {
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
    this.forgetCollected(2)
    this.idle.set(name, new WeakRef(thing))
  }

  /**
   * Checks the next idle names. A FinalizationRegistry would report all that a garbage
   * collection found in a single turn of the event loop.
   */
  private forgetCollected(steps: number): void {
    for (let step = 0; step < steps; step++) {
      const name = this.idleNames.next().value
      if (name === undefined) this.idleNames = this.idle.keys()
      else if (this.idle.get(name)?.deref() === undefined) this.idle.delete(name)
    }
  }
}

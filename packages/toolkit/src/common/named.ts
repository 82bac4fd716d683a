import { SegmentedMap } from '@hearsay/memberlist/internal'
import type { Clock } from '../runtime/runtime.ts'
import { repeatWhile } from './ticks.ts'

/** The cache does not look for unused objects until it holds this many strong references. */
const SWEEP_THRESHOLD = 10_000
/**
 * The search for unused objects checks this many objects each time an object is stored. It works in
 * small steps so that no single call has to check the whole cache.
 */
const SWEEP_STEP = 8
/**
 * While the cache is large, a timer checks this many objects per second to find unused ones.
 * Without the timer, that search would stop when the application stops storing objects.
 */
const SWEEP_PER_SECOND = 4_000

/**
 * A cache of topics, presences, maps or limiters by name. An application may create one for each
 * user and never use it again. Once the cache is large, it therefore holds unused objects only
 * weakly, so that they can be garbage collected. While the application has a reference, the same
 * name still returns the same object.
 */
export class Named<Item extends { readonly isInUse: boolean }> {
  private readonly kept = new SegmentedMap<string, Item>()
  private readonly idle = new SegmentedMap<string, WeakRef<Item>>()
  private idleNames = this.idle.keys()
  private sweepAt = SWEEP_THRESHOLD
  /**
   * The current search for unused objects. `left` counts the entries still to check, so that newly
   * added entries cannot keep the search going.
   */
  private sweep: { readonly names: Iterator<string, undefined>; left: number } | undefined
  private readonly sweepLater: () => void

  constructor(clock: Clock) {
    const hasMany = (): boolean => this.kept.size + this.idle.size > SWEEP_THRESHOLD
    this.sweepLater = repeatWhile(clock, 1_000, hasMany, () => {
      this.advanceSweep(SWEEP_THRESHOLD, SWEEP_PER_SECOND)
      this.forgetCollected(Math.min(SWEEP_PER_SECOND, this.idle.size))
    })
  }

  get(name: string): Item | undefined {
    return this.kept.get(name) ?? this.idle.get(name)?.deref()
  }

  /** Keeps a strong reference to the object, until a sweep finds that it is no longer in use. */
  keep(name: string, item: Item): void {
    this.advanceSweep(this.sweepAt, SWEEP_STEP)
    this.kept.set(name, item)
    this.sweepLater()
  }

  values(): Iterable<Item> {
    return this.kept.values()
  }

  /** @param min a new sweep begins only if at least this many objects are held strongly */
  private advanceSweep(min: number, steps: number): void {
    if (this.kept.size >= min) this.sweep ??= { names: this.kept.keys(), left: this.kept.size }
    const { sweep } = this
    if (sweep === undefined) return
    for (let step = 0; step < steps && sweep.left > 0; step++, sweep.left--) {
      const name = sweep.names.next().value
      if (name !== undefined) this.releaseIfUnused(name)
    }
    if (sweep.left > 0) return
    this.sweep = undefined
    this.sweepAt = SWEEP_THRESHOLD + 2 * this.kept.size
  }

  private releaseIfUnused(name: string): void {
    const item = this.kept.get(name)
    if (item === undefined || item.isInUse) return
    this.kept.delete(name)
    this.forgetCollected(2)
    this.idle.set(name, new WeakRef(item))
  }

  /**
   * Checks up to `steps` weakly held objects, and removes the names of those that were garbage
   * collected. A FinalizationRegistry would block the event loop by reporting all collected objects
   * in a single turn.
   */
  private forgetCollected(steps: number): void {
    for (let step = 0; step < steps; step++) {
      const name = this.idleNames.next().value
      if (name === undefined) this.idleNames = this.idle.keys()
      else if (this.idle.get(name)?.deref() === undefined) this.idle.delete(name)
    }
  }
}

import { kvLimits } from '../limits.ts'
import { NumberRanges } from './number-ranges.ts'
import type { Write } from './write.ts'

/** The sequence numbers of the writes that a replica has received from one origin. */
export interface OriginHistory {
  readonly originId: string
  readonly numbers: NumberRanges
}

/**
 * Records every write that this replica has ever received, by origin and sequence number, including
 * writes that were already outdated when they arrived. `long-absence.ts` compares histories to find
 * deleted keys whose tombstones are forgotten.
 *
 * The history keeps at most `kvLimits.origins` origins. A write matters here only after it has been
 * replaced or removed, and `release` records it again at that moment. So the history first forgets
 * origins whose writes are all still held. Next it forgets the origin that has gone longest without
 * a write being removed. `list` returns the origins in that order, which passes the order on to
 * peers and the storage.
 */
export class ReplicaHistory {
  /**
   * Whether the next batch must store the history. The flag is set when the history on disk may not
   * list a write that has left the entries, so that a restart would lose all record of that write.
   */
  private isUrgent = false
  private readonly byOrigin = new Map<string, NumberRanges>()
  /**
   * Every origin (writing process) in the history is in one of these two sets. When there are too
   * many origins, those in `spare` are forgotten first, and then those in `needed`, from the start
   * of each set. An origin is spare if the replica still holds all of its writes, unless there are
   * very many of them (`isLarge`).
   */
  private readonly spare = new Set<string>()
  private needed = new Set<string>()
  /**
   * An origin (writing process) moves to the end of `needed` when one of its writes is removed, so
   * that it is forgotten last. Doing that for each write would be slow. So this set has the origins
   * that were moved since `needed` last grew, and they are not moved again.
   */
  private readonly renewed = new Set<string>()
  /**
   * The origins (writing processes) that were most recently evicted from the history, at most
   * `kvLimits.origins`. A peer may still list their writes, and `countMissed` must not conclude
   * that we never received those.
   */
  private readonly forgotten = new Map<string, NumberRanges>()
  /**
   * The number of entries that the replica holds from each origin (writing process). This map never
   * has more keys than the replica has entries.
   */
  private readonly held = new Map<string, number>()
  private knownSum: number | undefined

  /** A checksum of the history, which lets peers see cheaply whether their histories differ. */
  get sum(): number {
    this.knownSum ??= sumOf(this.byOrigin)
    return this.knownSum
  }

  get size(): number {
    return this.byOrigin.size
  }

  get isFull(): boolean {
    return this.size >= kvLimits.origins
  }

  /** Makes the next batch store the history. */
  markUrgent(): void {
    this.isUrgent = true
  }

  /** Returns whether the next batch must store the history, and clears that flag. */
  takeUrgency(): boolean {
    const { isUrgent } = this
    this.isUrgent = false
    return isUrgent
  }

  has(originId: string, number: number): boolean {
    return this.byOrigin.get(originId)?.has(number) === true
  }

  /**
   * Counts the writes in another history that this replica has never received. If `limits` has a
   * number for an origin, only lower sequence numbers count.
   */
  countMissed(
    other: ReplicaHistory,
    limits: ReadonlyMap<string, number>,
    entries: Iterable<Write>,
  ): number {
    let count = 0
    for (const [originId, numbers] of other.byOrigin) {
      count += numbers.countOutside(this.recall(originId), limits.get(originId) ?? Infinity)
    }
    // A history that has reached its limit on origins (writing processes) may have forgotten writes
    // that the replica still holds. The loop above counted those as never received, so subtract
    // them again.
    for (const { origin, number } of this.isFull && count > 0 ? entries : []) {
      const isCounted = other.has(origin.id, number) && number < (limits.get(origin.id) ?? Infinity)
      if (isCounted && this.recall(origin.id)?.has(number) !== true) count--
    }
    return count
  }

  hold(originId: string, number: number): void {
    this.held.set(originId, (this.held.get(originId) ?? 0) + 1)
    this.numbersOf(originId).add(number, number, kvLimits.ranges)
    if (this.isLarge(originId)) this.renew(originId)
    this.trim()
  }

  release(originId: string, number: number): void {
    const count = this.held.get(originId) ?? 0
    if (count > 1) this.held.set(originId, count - 1)
    else this.held.delete(originId)
    this.isUrgent ||= this.isFull && !(this.renewed.has(originId) && this.has(originId, number))
    this.add(originId, number)
  }

  /** Records a write that the replica has received but does not hold. */
  add(originId: string, number: number): void {
    this.numbersOf(originId).add(number, number, kvLimits.ranges)
    this.renew(originId)
    this.trim()
  }

  /**
   * Adds another replica's history. This is only allowed if we hold all writes that the other
   * replica holds, and no value that it knows to be deleted.
   */
  merge(others: readonly OriginHistory[]): void {
    const places = new Map([...this.needed].map((originId, place) => [originId, place]))
    // Decide the order in which the origins (writing processes) will be forgotten. `others` is in
    // the other replica's order, and an origin that brings new writes keeps its position relative
    // to the origins that follow it there. But the merge never moves an origin beyond position
    // `kvLimits.origins / 2`, since the other history may be months old, and must not displace our
    // most recent origins.
    let place = kvLimits.origins / 2
    for (const { originId, numbers } of [...others].reverse()) {
      const ours = places.get(originId)
      if (numbers.countOutside(this.byOrigin.get(originId), Infinity) > 0) {
        this.numbersOf(originId).addAll(numbers, kvLimits.ranges)
        this.spare.delete(originId)
        place -= 1 / (others.length + 1)
        places.set(originId, Math.max(place, ours ?? place))
      } else place = Math.min(place, ours ?? place)
    }
    this.needed = new Set([...places].sort((one, other) => one[1] - other[1]).map(([id]) => id))
    this.renewed.clear()
    this.trim()
  }

  clear(): void {
    this.knownSum = undefined
    this.isUrgent = true
    for (const each of [
      this.byOrigin,
      this.spare,
      this.needed,
      this.renewed,
      this.forgotten,
      this.held,
    ])
      each.clear()
  }

  /**
   * Returns the origins in the order in which they are forgotten. The ranges are not copied, so
   * encode the result at once.
   */
  list(): OriginHistory[] {
    return [...this.spare, ...this.needed].map((originId) => ({
      originId,
      numbers: this.byOrigin.get(originId) ?? new NumberRanges(),
    }))
  }

  private recall(originId: string): NumberRanges | undefined {
    return this.byOrigin.get(originId) ?? this.forgotten.get(originId)
  }

  /**
   * Returns the origin's sequence numbers for the caller to change, and adds the origin if
   * necessary.
   */
  private numbersOf(originId: string): NumberRanges {
    this.knownSum = undefined
    const known = this.byOrigin.get(originId)
    if (known !== undefined) return known
    const numbers = this.forgotten.get(originId) ?? new NumberRanges()
    this.forgotten.delete(originId)
    this.byOrigin.set(originId, numbers)
    this.spare.add(originId)
    return numbers
  }

  private renew(originId: string): void {
    if (this.renewed.has(originId)) return
    if (this.spare.delete(originId)) this.renewed.clear()
    this.needed.delete(originId)
    this.needed.add(originId)
    this.renewed.add(originId)
  }

  /**
   * Whether we hold so many writes of this origin (writing process) that we should not forget it.
   * The writes of a forgotten origin are recorded again one by one as they are removed, and this
   * many could need more than `kvLimits.ranges` ranges.
   */
  private isLarge(originId: string): boolean {
    return (this.held.get(originId) ?? 0) > kvLimits.ranges
  }

  private trim(): void {
    while (this.size > kvLimits.origins) {
      const [originId = this.leastNeeded()] = this.spare
      this.forgotten.set(originId, this.numbersOf(originId))
      for (const each of [this.byOrigin, this.spare, this.needed]) each.delete(originId)
      const [oldest] = this.forgotten.keys()
      if (this.forgotten.size > kvLimits.origins) this.forgotten.delete(oldest)
    }
  }

  private leastNeeded(): string {
    const older = [...this.needed].slice(0, kvLimits.origins / 2)
    return older.find((originId) => !this.isLarge(originId)) ?? older[0]
  }
}

function sumOf(byOrigin: ReadonlyMap<string, NumberRanges>): number {
  let sum = 0
  for (const [originId, { all }] of byOrigin) {
    let mixed = Number.parseInt(originId.slice(0, 8), 16)
    for (const end of all) {
      mixed = Math.imul(mixed ^ end, 0x01000193) ^ Math.floor(end / 2 ** 32)
      mixed ^= mixed >>> 15
    }
    sum = (sum + (mixed >>> 0)) % 2 ** 32
  }
  return sum
}

import { kvLimits } from '../limits.ts'
import { NumberRanges } from './number-ranges.ts'
import type { Write } from './write.ts'

/** The sequence numbers of the writes that a replica has received from one origin. */
export interface OriginHistory {
  readonly originId: string
  readonly numbers: NumberRanges
}

/**
 * Records which writes this replica has received, even those that were outdated on arrival. A write
 * is identified by its origin (the writing process) and its sequence number. `long-absence.ts`
 * compares histories to find deleted keys whose tombstones are forgotten.
 *
 * The history keeps at most `kvLimits.origins` origins. It first evicts those whose writes the
 * replica still holds in full. That is safe, because `release` records a write again when it is
 * replaced or removed. Among the other origins, it prefers to keep those whose writes were removed
 * most recently. `list` passes this order on to peers and the storage.
 */
export class ReplicaHistory {
  /**
   * Whether the next batch must store the history. Once a write is replaced or removed, only the
   * history remembers it. If the copy on disk lacks that write, a restart would forget it.
   */
  private isUrgent = false
  private readonly byOrigin = new Map<string, NumberRanges>()
  /**
   * These two sets hold the origins (writing processes) in eviction order: first `spare`, then
   * `needed`. A spare origin is cheap to forget, because the replica still holds all of its writes.
   * An origin with very many entries is not spare (see `isLarge`).
   */
  private readonly spare = new Set<string>()
  private needed = new Set<string>()
  /**
   * Saves work when many writes are removed. Each removal should move the write's origin (writing
   * process) to the end of the eviction order, which is slow. This set holds the origins that were
   * moved recently, and `renew` skips them. It is cleared when `needed` gains an origin, and after
   * a merge.
   */
  private readonly renewed = new Set<string>()
  /**
   * The most recently evicted origins (writing processes), at most `kvLimits.origins`. A peer's
   * history may still list their writes. Without this map, `countMissed` would count those writes
   * as never received.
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
    // Subtract the writes that the replica holds but the loop above has counted as missed. That
    // happens when our history is at its size limit, and has forgotten the processes that made
    // them.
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
    // Sort the origins (writing processes) for eviction: the lowest `place` is evicted first. An
    // origin that brings new writes gets its place from its position in `others`. But `others` may
    // be months old, and must not displace our most recent origins. So these new places stay below
    // half of `kvLimits.origins`.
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
   * Returns the origin's sequence numbers, and adds the origin if necessary. The caller may change
   * them, so this also discards the cached checksum.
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
   * Whether we hold too many writes of this origin (writing process) to forget it safely. After
   * forgetting an origin, we record its writes again one by one, as they are removed. Their
   * sequence numbers may be scattered, and we keep only `kvLimits.ranges` ranges of numbers for
   * each origin.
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

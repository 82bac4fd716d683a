import { kvLimits } from '../limits.ts'
import { NumberRanges } from './number-ranges.ts'
import type { Write } from './write.ts'

/** The numbers of the writes that a replica has received from one origin. */
export interface OriginHistory {
  readonly originId: string
  readonly numbers: NumberRanges
}

/**
 * Which writes this replica has ever received, including those that were out of date when they
 * came. `long-absence.ts` compares histories to find the keys whose tombstones are forgotten.
 *
 * Bound: `limits.origins`. A write matters here only once it is gone, and `release` records it again
 * then. So the origins whose writes we all hold are forgotten first, and then the one whose last
 * write went longest ago. Peers and the storage learn that order from the order of the list.
 */
export class ReplicaHistory {
  /** Whether the next batch must store it, because the stored one may lack a write that is gone. */
  private isUrgent = false
  private readonly byOrigin = new Map<string, NumberRanges>()
  /** Each origin is in one of these two, in the order in which they are forgotten. */
  private readonly spare = new Set<string>()
  private needed = new Set<string>()
  /** Moved to the end of `needed` since it last grew. Moving them for each write would be slow. */
  private readonly renewed = new Set<string>()
  /** A peer may still list these, and they must not count as missed. Bound: `limits.origins`. */
  private readonly forgotten = new Map<string, NumberRanges>()
  /** How many entries we hold of each origin. Bound: the entries. */
  private readonly held = new Map<string, number>()
  private knownSum: number | undefined

  /** If two histories differ, so do their sums. */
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

  /** How many writes of another history are not in this one, up to a number for each origin. */
  countMissed(
    other: ReplicaHistory,
    limits: ReadonlyMap<string, number>,
    entries: Iterable<Write>,
  ): number {
    let count = 0
    for (const [originId, numbers] of other.byOrigin) {
      count += numbers.countOutside(this.recall(originId), limits.get(originId) ?? Infinity)
    }
    // A full history lacks some of the writes that we hold.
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

  /** Records a write that we do not hold. */
  add(originId: string, number: number): void {
    this.numbersOf(originId).add(number, number, kvLimits.ranges)
    this.renew(originId)
    this.trim()
  }

  /** Adds another replica's history. Only allowed when we hold all that it holds, and nothing that it has seen go. */
  merge(others: readonly OriginHistory[]): void {
    const places = new Map([...this.needed].map((originId, place) => [originId, place]))
    // An origin with news goes before those that follow it in the other list. It never displaces our
    // newer half, since that list may be months old.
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

  /** Encode it at once: it is no copy. */
  list(): OriginHistory[] {
    return [...this.spare, ...this.needed].map((originId) => ({
      originId,
      numbers: this.byOrigin.get(originId) ?? new NumberRanges(),
    }))
  }

  private recall(originId: string): NumberRanges | undefined {
    return this.byOrigin.get(originId) ?? this.forgotten.get(originId)
  }

  /** Returns them for a change. */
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

  /** Whether recording its writes again one by one could take more ranges than an origin has. */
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

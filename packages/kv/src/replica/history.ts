import { kvLimits } from '../limits.ts'
import { NumberRanges } from './number-ranges.ts'

/** The numbers of the writes that a replica has received from one origin. */
export interface OriginHistory {
  readonly originId: string
  readonly numbers: NumberRanges
}

/**
 * Which writes this replica has ever received, including those that were out of date when they
 * came. `long-absence.ts` compares histories to find the keys whose tombstones are forgotten.
 *
 * Bound: `limits.origins`. The origin that was silent for longest is forgotten.
 */
export class ReplicaHistory {
  private readonly byOrigin = new Map<string, NumberRanges>()
  private knownSum: number | undefined

  /** If two histories differ, so do their sums. */
  get sum(): number {
    this.knownSum ??= sumOf(this.byOrigin)
    return this.knownSum
  }

  get size(): number {
    return this.byOrigin.size
  }

  has(originId: string, number: number): boolean {
    return this.byOrigin.get(originId)?.has(number) === true
  }

  /** How many writes of another history are not in this one, up to a number for each origin. */
  countMissed(others: readonly OriginHistory[], limits: ReadonlyMap<string, number>): number {
    let count = 0
    for (const { originId, numbers } of others) {
      count += numbers.countOutside(this.byOrigin.get(originId), limits.get(originId) ?? Infinity)
    }
    return count
  }

  add(originId: string, number: number): void {
    this.knownSum = undefined
    const known = this.byOrigin.get(originId)
    const numbers = known ?? new NumberRanges()
    numbers.add(number, number, kvLimits.ranges)
    // Keep the map in the order in which we last heard of the origins.
    if (known !== undefined && this.size > kvLimits.origins / 2) this.byOrigin.delete(originId)
    this.byOrigin.set(originId, numbers)
    if (this.size > kvLimits.origins) this.forgetOldest()
  }

  /** Adds another replica's history. Only allowed when we hold all that it holds, and nothing that it has seen go. */
  merge(others: readonly OriginHistory[]): void {
    this.knownSum = undefined
    for (const { originId, numbers } of others) {
      const known = this.byOrigin.get(originId)
      if (known === undefined && this.size >= kvLimits.origins) continue
      const merged = known ?? new NumberRanges()
      merged.addAll(numbers, kvLimits.ranges)
      this.byOrigin.set(originId, merged)
    }
  }

  clear(): void {
    this.knownSum = undefined
    this.byOrigin.clear()
  }

  /** Encode it at once: it is no copy. */
  list(): OriginHistory[] {
    return [...this.byOrigin].map(([originId, numbers]) => ({ originId, numbers }))
  }

  private forgetOldest(): void {
    for (const originId of this.byOrigin.keys()) {
      this.byOrigin.delete(originId)
      return
    }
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

/**
 * A set of positive integers, stored as sorted ranges that do not touch: [1, 40, 42, 42, 50, 61].
 *
 * The methods that add numbers take a maximum number of ranges, `max`. A number that would need a
 * further range is ignored.
 */
export class NumberRanges {
  /** The lowest and the highest number of each range, alternating. */
  private readonly ends: number[]

  constructor(ends: number[] = []) {
    this.ends = ends
  }

  get count(): number {
    return this.ends.length / 2
  }

  get highest(): number {
    return this.ends.length === 0 ? 0 : this.ends[this.ends.length - 1]
  }

  get all(): readonly number[] {
    return this.ends
  }

  has(value: number): boolean {
    const place = this.placeOf(value)
    return place < this.ends.length && this.ends[place] <= value
  }

  /** Counts the numbers in this set that are below `limit` and are not in `others`. */
  countOutside(others: NumberRanges | undefined, limit: number): number {
    const theirs = others?.ends ?? []
    let count = 0
    for (let index = 0; index < this.ends.length; index += 2) {
      const low = this.ends[index]
      const high = Math.min(this.ends[index + 1], limit - 1)
      if (high < low) break
      count += high - low + 1
      let place = others?.placeOf(low) ?? 0
      for (; place < theirs.length && theirs[place] <= high; place += 2) {
        count -= Math.min(high, theirs[place + 1]) - Math.max(low, theirs[place]) + 1
      }
    }
    return count
  }

  add(low: number, high: number, max: number): void {
    const { ends } = this
    const last = ends.length - 1
    if (last > 0 && low >= ends[last - 1] && low <= ends[last] + 1) {
      if (high > ends[last]) ends[last] = high
      return
    }
    const first = this.placeOf(low - 1)
    let after = first
    while (after < ends.length && ends[after] <= high + 1) after += 2
    if (after === first) {
      if (this.count < max) ends.splice(first, 0, low, high)
      return
    }
    const joinedLow = Math.min(low, ends[first])
    const joinedHigh = Math.max(high, ends[after - 1])
    ends.splice(first, after - first, joinedLow, joinedHigh)
  }

  addAll(other: NumberRanges, max: number): void {
    for (let index = 0; index < other.ends.length; index += 2) {
      this.add(other.ends[index], other.ends[index + 1], max)
    }
  }

  /** Returns the index in `ends` of the first range that ends at or after this value. */
  private placeOf(value: number): number {
    let low = 0
    let high = this.ends.length / 2
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.ends[middle * 2 + 1] < value) low = middle + 1
      else high = middle
    }
    return low * 2
  }
}

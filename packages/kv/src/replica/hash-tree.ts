import { leafOf, type Write } from './write.ts'

export const GROUPS = 64
export const LEAVES_OF_GROUP = 64
const MODULUS = 2 ** 48

export function allLeaves(): number[] {
  return Array.from({ length: GROUPS * LEAVES_OF_GROUP }, (_, leaf) => leaf)
}

/**
 * Holds a replica's writes, and sums of their digests. The hash of a key selects one of 64 groups,
 * and one of 64 leaves in that group. Two replicas with the same total sum hold the same writes
 * (with an error chance of 1 in 10^14). If the totals differ, the sums of the groups and leaves
 * lead to the keys that differ.
 *
 * The leaves also serve as the index by key. A single large Map would block the event loop as it
 * grows.
 */
export class HashTree {
  size = 0
  /**
   * A checksum of the writes' expiry times. A write's digest does not cover its expiry time, so
   * only this sum shows that a replica holds a write whose expiry time was forged.
   */
  endSum = 0
  private sum = 0
  private readonly groups = new Float64Array(GROUPS)
  private readonly leaves = new Float64Array(GROUPS * LEAVES_OF_GROUP)
  private readonly writes: (Map<string, Write> | undefined)[] = []

  get total(): number {
    return this.sum
  }

  get(key: string): Write | undefined {
    return this.writes[leafOf(key)]?.get(key)
  }

  *values(): Generator<Write> {
    for (const writes of this.writes) yield* writes?.values() ?? []
  }

  /**
   * Adds a write.
   * @param before the key's current write, which is replaced. Replacing it here is cheaper than
   * calling `remove` first, which can discard the leaf's Map.
   */
  add(write: Write, before?: Write): void {
    const { leaf } = write
    const writes = this.writes[leaf] ?? new Map<string, Write>()
    if (before === undefined) this.size++
    else {
      this.count(leaf, MODULUS - before.digest)
      this.countEnd(before, -1)
      // Reuse the key string that the Map already holds. A second copy would only take memory.
      write.key = before.key
    }
    this.writes[leaf] = writes.set(write.key, write)
    this.count(leaf, write.digest)
    this.countEnd(write, 1)
  }

  remove(write: Write): void {
    const writes = this.writes[write.leaf]
    writes?.delete(write.key)
    if (writes?.size === 0) this.writes[write.leaf] = undefined
    this.size--
    this.count(write.leaf, MODULUS - write.digest)
    this.countEnd(write, -1)
  }

  groupSums(): number[] {
    return [...this.groups]
  }

  leafSum(leaf: number): number {
    return this.leaves[leaf]
  }

  leafSums(group: number): number[] {
    const first = group * LEAVES_OF_GROUP
    return [...this.leaves.subarray(first, first + LEAVES_OF_GROUP)]
  }

  /**
   * Returns the leaves whose sums differ between another replica and this one, each with the other
   * replica's sum.
   */
  differingLeaves(
    groups: readonly { group: number; sums: readonly number[] }[],
  ): Map<number, number> {
    const differing = new Map<number, number>()
    for (const { group, sums } of groups) {
      for (const [place, sum] of sums.entries()) {
        const leaf = group * LEAVES_OF_GROUP + place
        if (sum !== this.leaves[leaf]) differing.set(leaf, sum)
      }
    }
    return differing
  }

  writesIn(leaf: number): Iterable<Write> {
    return this.writes[leaf]?.values() ?? []
  }

  private countEnd({ endsAt }: Write, sign: 1 | -1): void {
    if (endsAt === Infinity) return
    this.endSum = (this.endSum + MODULUS + sign * ((endsAt + 1) % MODULUS)) % MODULUS
  }

  private count(leaf: number, digest: number): void {
    const group = Math.floor(leaf / LEAVES_OF_GROUP)
    this.sum = (this.sum + digest) % MODULUS
    this.groups[group] = (this.groups[group] + digest) % MODULUS
    this.leaves[leaf] = (this.leaves[leaf] + digest) % MODULUS
  }
}

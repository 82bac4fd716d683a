import { Buffer } from 'node:buffer'
import { randomInt } from 'node:crypto'

const BUCKETS = 16_384
const HEAD_BYTES = 10
/** The hash seed is random, so that a client cannot choose keys that all fall into one bucket. */
const SEED = randomInt(2 ** 31)
/** A low estimate of an item's size, so that reserving room for short keys wastes little. */
const SMALL_ITEM_BYTES = 16
const EMPTY = new Uint8Array(0)

/**
 * A hash table from each key to the checksum and size of its record. A Map would take a hundred
 * bytes per key, and keep the garbage collector busy. So each bucket is an array of bytes, in which
 * the items follow one another:
 *
 *     item   length of the key u16 | checksum u32 | size of the record u32 | key
 */
export class Checksums {
  /** The total size of all records. */
  bytes = 0
  private readonly buckets = new Array<Uint8Array>(BUCKETS).fill(EMPTY)
  private readonly ends = new Uint32Array(BUCKETS)
  private expectedBucketBytes = 0

  /** Announces how many keys will be added, which saves enlarging every bucket several times. */
  expect(count: number): void {
    this.expectedBucketBytes = Math.floor((count * SMALL_ITEM_BYTES) / BUCKETS)
  }

  /** Adds a key with the checksum and size of its record. The key must not be in the table yet. */
  add(key: Uint8Array, checksum: number, size: number): void {
    const index = bucketOf(key)
    const at = this.ends[index]
    const end = at + HEAD_BYTES + key.length
    if (this.buckets[index] === EMPTY) this.resize(index, Math.max(end, this.expectedBucketBytes))
    else if (end > this.buckets[index].length) this.resize(index, end)
    const bucket = this.buckets[index]
    bucket[at] = key.length
    bucket[at + 1] = key.length >> 8
    for (let byte = 0; byte < 4; byte++) bucket[at + 2 + byte] = checksum >>> (8 * byte)
    for (let byte = 0; byte < 4; byte++) bucket[at + 6 + byte] = size >>> (8 * byte)
    this.bytes += size
    for (let byte = 0; byte < key.length; byte++) bucket[at + HEAD_BYTES + byte] = key[byte]
    this.ends[index] = end
  }

  get(key: Uint8Array): number | undefined {
    const index = bucketOf(key)
    const at = this.find(index, key)
    return at < 0 ? undefined : wordAt(this.buckets[index], at + 2)
  }

  /** Removes the key, and returns the checksum that it had. */
  take(key: Uint8Array): number | undefined {
    const index = bucketOf(key)
    const at = this.find(index, key)
    if (at < 0) return undefined
    const bucket = this.buckets[index]
    const end = this.ends[index]
    const next = at + HEAD_BYTES + key.length
    const checksum = wordAt(bucket, at + 2)
    this.bytes -= wordAt(bucket, at + 6)
    bucket.copyWithin(at, next, end)
    this.ends[index] -= next - at
    // Shrink a bucket that is mostly empty. Leave room for the removed key, because an overwrite
    // adds that key again at once.
    if (4 * end < bucket.length) this.resize(index, end)
    return checksum
  }

  /**
   * Returns copies of about `count` randomly chosen keys. A key's chance is proportional to the
   * size of its record, and a key may occur more than once. It picks keys at even intervals, which
   * is random enough because the hash has a random seed.
   */
  sample(count: number): Buffer[] {
    const keys: Buffer[] = []
    let passedBytes = 0
    for (const [index, bucket] of this.buckets.entries()) {
      for (let at = 0; at < this.ends[index]; at = itemEnd(bucket, at)) {
        passedBytes += wordAt(bucket, at + 6)
        while (passedBytes * count > keys.length * this.bytes) {
          keys.push(Buffer.from(bucket.subarray(at + HEAD_BYTES, itemEnd(bucket, at))))
        }
      }
    }
    return keys
  }

  /** Returns the position of the key's item in its bucket, or -1. */
  private find(index: number, key: Uint8Array): number {
    const bucket = this.buckets[index]
    for (let at = 0, next = 0, end = this.ends[index]; at < end; at = next) {
      next = itemEnd(bucket, at)
      if (next - at === HEAD_BYTES + key.length && endsWith(bucket, next, key)) return at
    }
    return -1
  }

  private resize(index: number, bytes: number): void {
    const bucket = new Uint8Array(2 * bytes)
    bucket.set(this.buckets[index].subarray(0, this.ends[index]))
    this.buckets[index] = bucket
  }
}

function itemEnd(bucket: Uint8Array, at: number): number {
  return at + HEAD_BYTES + (bucket[at] | (bucket[at + 1] << 8))
}

function wordAt(bytes: Uint8Array, at: number): number {
  return (bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)) >>> 0
}

function bucketOf(key: Uint8Array): number {
  let hash = SEED
  for (let at = 0; at < key.length; at++) {
    hash = Math.imul(hash ^ key[at], 0x85ebca6b)
    hash ^= hash >>> 15
  }
  return hash & (BUCKETS - 1)
}

/**
 * Whether the key's bytes end at position `end` of the bucket. Compares backwards, because keys
 * often share a prefix.
 */
function endsWith(bucket: Uint8Array, end: number, key: Uint8Array): boolean {
  for (let back = 1; back <= key.length; back++) {
    if (bucket[end - back] !== key[key.length - back]) return false
  }
  return true
}

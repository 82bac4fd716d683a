import { Buffer } from 'node:buffer'
import { checksumOf } from './checked-record.ts'
import { Checksums } from './checksums.ts'

const VERSION = 1
const SUM_MODULUS = 2 ** 40
/** About how many bytes LevelDB adds to each record in a table. */
const RECORD_OVERHEAD_BYTES = 12
/** The size of the ledger's own record in a table. Each batch replaces that record. */
const LINE_BYTES = 24 + RECORD_OVERHEAD_BYTES
export const ENCODED_LINE_BYTES = 19
/** `sampleKeys` has about one key for this many bytes of records. */
const SAMPLE_BYTES = 1_048_576
const MAX_DEAD_SAMPLES = 1_024

/**
 * The totals that are stored with every batch: its sequence number, the number of records, and the
 * sum of their checksums.
 */
export interface LedgerLine {
  readonly sequence: number
  /** The number of records, counting both entries and meta records. */
  readonly count: number
  readonly sum: number
}

/**
 * Tracks the number of records and the sum of their checksums, which are stored with every batch.
 * If LevelDB finds a damaged batch in its log, it drops that batch and continues without an error.
 * The totals from the other batches then show that records are missing.
 *
 * The ledger keeps the checksum of every record in memory, because it must subtract that checksum
 * from the sum when the record is replaced.
 */
export class Ledger {
  /** The total size of the records that were overwritten or deleted since the database was opened. */
  deadBytes = 0
  private sequence = 0
  private sum = 0
  private count = 0
  private readonly checksums = new Checksums()
  /** A ring with a sample of the keys whose records were most recently overwritten or deleted. */
  private readonly deadKeys = new Map<number, Buffer>()

  get line(): LedgerLine {
    return { sequence: this.sequence, count: this.count, sum: this.sum }
  }

  /** About how large the tables would be if they contained only the current records. */
  get liveBytes(): number {
    return this.checksums.bytes + this.count * RECORD_OVERHEAD_BYTES
  }

  /** Whether this value has the checksum of the key's current value. */
  has(key: Buffer, value: Buffer): boolean {
    return this.checksums.get(key) === checksumOf(value)
  }

  /** Returns sorted keys that are spread over the bytes of the current and the dead records. */
  sampleKeys(): Buffer[] {
    const liveKeys = this.checksums.sample(Math.ceil(this.liveBytes / SAMPLE_BYTES))
    return [...liveKeys, ...this.deadKeys.values()].sort((one, other) => one.compare(other))
  }

  set(key: Buffer, value: Buffer): void {
    this.delete(key)
    this.setNew(key, value)
  }

  /** Prepares for this many calls of `setNew`. */
  expect(count: number): void {
    this.checksums.expect(count)
  }

  /** Like `set`, but faster, for a key that the ledger is known not to contain. */
  setNew(key: Buffer, value: Buffer): void {
    const checksum = checksumOf(value)
    this.checksums.add(key, checksum, key.length + value.length)
    this.count++
    this.add(checksum)
  }

  /** Removes a key's record from the totals. Returns false if the key has no record. */
  delete(key: Buffer): boolean {
    const { liveBytes } = this
    const before = this.checksums.take(key)
    if (before === undefined) return false
    this.count--
    const sample = Math.floor(this.deadBytes / SAMPLE_BYTES)
    this.deadBytes += liveBytes - this.liveBytes
    if (this.deadBytes >= (sample + 1) * SAMPLE_BYTES) {
      // The key is copied, because it would keep a whole pool of buffers in memory.
      this.deadKeys.set(sample % MAX_DEAD_SAMPLES, Buffer.alloc(key.length, key))
    }
    this.add(-before)
    return true
  }

  private add(difference: number): void {
    this.sum = (this.sum + difference + SUM_MODULUS) % SUM_MODULUS
  }

  advance(): LedgerLine {
    this.sequence++
    this.deadBytes += LINE_BYTES
    return this.line
  }

  /**
   * Whether the records match the totals that were stored with the last batch. Also adopts that
   * batch's sequence number.
   */
  agreesWith(line: LedgerLine): boolean {
    this.sequence = line.sequence
    return line.count === this.count && line.sum === this.sum
  }

  /** Makes sure that the next batch gets a sequence number above this one. */
  skipTo(sequence: number): void {
    this.sequence = Math.max(this.sequence, sequence)
  }
}

/**
 * Encodes the ledger's totals as `version u8 | sequence u48 | count u48 | sum u48`, little endian.
 */
export function encodeLine({ sequence, count, sum }: LedgerLine): Buffer {
  const bytes = Buffer.alloc(ENCODED_LINE_BYTES)
  bytes[0] = VERSION
  bytes.writeUIntLE(sequence, 1, 6)
  bytes.writeUIntLE(count, 7, 6)
  bytes.writeUIntLE(sum, 13, 6)
  return bytes
}

/**
 * Returns `newer` if a later version of hearsay has written the ledger, and undefined if the bytes
 * are not a valid ledger.
 */
export function decodeLine(bytes: Buffer): LedgerLine | 'newer' | undefined {
  const version = bytes[0] ?? 0
  if (version > VERSION) return 'newer'
  if (version !== VERSION || bytes.length !== ENCODED_LINE_BYTES) return undefined
  return {
    sequence: bytes.readUIntLE(1, 6),
    count: bytes.readUIntLE(7, 6),
    sum: bytes.readUIntLE(13, 6),
  }
}

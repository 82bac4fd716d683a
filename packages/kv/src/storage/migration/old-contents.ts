// The records of formats 1 and 2:
//
//     key      space u8 | the key's or the name's bytes
//     value    checksum u32, of the key and the record | record
//     ledger   version u8 | number of the last write u48 | count u48 | sum of all checksums u48
//
// Every write stored the ledger, so it proves that a reading has found each current record.
import { Buffer } from 'node:buffer'
import { crc32 } from '@hearsay/memberlist/internal'
import { HEAD_BYTES, MIB, pack, spaces } from '../records.ts'
import type { StoredEntry } from '../storage.ts'
import type { Contents, OnShare } from '../thread/contents.ts'
import { Places } from '../thread/places.ts'
import type { Version } from './bytes.ts'
import { readOrEmpty } from './files.ts'
import { versionsInLog } from './logs.ts'
import { versionsInTable } from './tables.ts'

const LEDGER_SPACE = 0x6c
const LEDGER_BYTES = 19
const CHECKSUM_BYTES = 4
const SUM_MODULUS = 2 ** 40
/** Stands for the sequence number of a version that is broken or replaced. */
const DEAD = -1

/**
 * The newest intact record of each key in some of LevelDB's files. The records stay on the disk:
 * a first reading numbers all versions and notes which are current, and `parts` reads those again.
 */
export class OldContents implements Contents {
  readonly meta = new Map<string, Uint8Array>()
  count = 0
  liveBytes = 0
  /** The highest of LevelDB's sequence numbers in the intact blocks. `sequence` counts writes instead. */
  highestSequence = 0
  private sum = 0
  private ledger: Buffer = Buffer.alloc(LEDGER_BYTES)
  private readonly paths: readonly string[]
  /** The sequence number, the checksum and the size of each version, by its number. */
  private readonly sequences: number[] = []
  private readonly checksums: number[] = []
  private readonly sizes: number[] = []

  /** @param lastSequence the highest sequence number that the manifest knows of */
  constructor(paths: readonly string[], lastSequence: number, onShare?: OnShare) {
    this.paths = paths
    const numbers = new Places()
    const doubtful = new Map<number, Version>()
    for (const version of this.versions(onShare)) {
      const number = this.sequences.push(DEAD) - 1
      this.checksums.push(0)
      this.sizes.push(0)
      if (version.isIntact) {
        this.highestSequence = Math.max(this.highestSequence, version.sequence)
        this.consider(numbers, number, version)
      } else doubtful.set(number, version)
    }
    // A record's checksum does not cover its sequence number, so damage can make it seem the newest.
    const plausible = Math.max(lastSequence, this.highestSequence)
    for (const [number, version] of doubtful) {
      const sequence = version.sequence > plausible ? 0 : version.sequence
      this.consider(numbers, number, { ...version, sequence })
    }
  }

  get sequence(): number {
    return this.ledger.readUIntLE(1, 6)
  }

  get matchesLedger(): boolean {
    const { ledger, count, sum } = this
    return count === ledger.readUIntLE(7, 6) && sum === ledger.readUIntLE(13, 6)
  }

  *parts(): Generator<Uint8Array> {
    const entries: StoredEntry[] = []
    let [number, count, bytes] = [-1, 0, 0]
    for (const { key, value } of this.versions()) {
      if (this.sequences[++number] === DEAD || key[0] !== spaces.entry || !value) continue
      if (checksumOf(key, value) !== this.checksums[number]) throw changed()
      entries.push({ key: key.subarray(1), record: value.subarray(CHECKSUM_BYTES) })
      count++
      bytes += key.length + value.length
      if (bytes < MIB) continue
      yield pack([{ entries: entries.splice(0) }])
      bytes = 0
    }
    if (count !== this.count - this.meta.size) throw changed()
    yield pack([{ entries, meta: [...this.meta] }])
  }

  dropMeta(): void {
    this.count -= this.meta.size
    this.meta.clear()
  }

  close(): void {}

  private *versions(onShare?: OnShare): Generator<Version> {
    for (const [index, path] of this.paths.entries()) {
      yield* (path.endsWith('.log') ? versionsInLog : versionsInTable)(readOrEmpty(path))
      onShare?.((index + 1) / this.paths.length)
    }
  }

  private consider(numbers: Places, number: number, { key, value, sequence }: Version): void {
    const before = numbers.get(key, 0, key.length)
    if (before >= 0 && this.sequences[before] >= sequence) return
    const checksum = value === undefined ? 0 : checksumOf(key, value)
    if (checksum === undefined) return
    numbers.set(key, 0, key.length, number, 1)
    this.sequences[number] = sequence
    if (before >= 0) {
      this.sequences[before] = DEAD
      this.tally(before, -1)
    }
    const record = value?.subarray(CHECKSUM_BYTES)
    if (key[0] === LEDGER_SPACE) {
      if (record !== undefined) this.ledger = Buffer.concat([record], LEDGER_BYTES)
      return
    }
    if (key[0] === spaces.meta) {
      if (record === undefined) this.meta.delete(key.toString('utf8', 1))
      else this.meta.set(key.toString('utf8', 1), new Uint8Array(record))
    }
    this.checksums[number] = checksum
    this.sizes[number] = record === undefined ? 0 : HEAD_BYTES + key.length + record.length
    this.tally(number, 1)
  }

  private tally(number: number, sign: 1 | -1): void {
    if (this.sizes[number] === 0) return
    this.count += sign
    this.liveBytes += sign * this.sizes[number]
    this.sum = (this.sum + sign * this.checksums[number] + SUM_MODULUS) % SUM_MODULUS
  }
}

/** Returns undefined if the value's checksum is wrong. */
function checksumOf(key: Buffer, value: Buffer): number | undefined {
  if (value.length < CHECKSUM_BYTES) return undefined
  const checksum = crc32(value, CHECKSUM_BYTES, value.length, crc32(key, 0, key.length))
  return checksum === value.readUInt32LE(0) ? checksum : undefined
}

function changed(): Error {
  return new Error('its files changed while they were read')
}

import type { Buffer } from 'node:buffer'
import { crcTables } from '@hearsay/memberlist/internal'

const CRC32C = crcTables(0x82f63b78)

/** Reads LevelDB's numbers and runs of bytes, and never throws. */
export class Cursor {
  private readonly source: Buffer
  private at: number

  constructor(source: Buffer, at = 0) {
    this.source = source
    this.at = at
  }

  /** Negative after a reading beyond the end. */
  get leftBytes(): number {
    return this.source.length - this.at
  }

  byte(): number {
    return this.source[this.at++] ?? 0
  }

  number(): number {
    let value = 0
    for (let factor = 1; factor < 2 ** 64; factor *= 128) {
      const byte = this.byte()
      value += (byte & 127) * factor
      if (byte < 128) break
    }
    return value
  }

  bytes(length = this.number()): Buffer {
    this.at += length
    return this.source.subarray(this.at - length, this.at)
  }
}

/** Continues a CRC-32C, which starts at -1, over the bytes from `start` up to `end`. */
export function crc32c(bytes: Uint8Array, start: number, end: number, crc = -1): number {
  let at = start
  for (; at + 4 <= end; at += 4) {
    crc =
      CRC32C[768 + ((crc ^ bytes[at]) & 255)] ^
      CRC32C[512 + (((crc >>> 8) ^ bytes[at + 1]) & 255)] ^
      CRC32C[256 + (((crc >>> 16) ^ bytes[at + 2]) & 255)] ^
      CRC32C[(crc >>> 24) ^ bytes[at + 3]]
  }
  for (; at < end; at++) crc = CRC32C[(crc ^ bytes[at]) & 255] ^ (crc >>> 8)
  return crc
}

/** Converts a CRC-32C to the form that LevelDB stores: rotated, with a constant added. */
export function masked(crc: number): number {
  return (((~crc >>> 15) | (~crc << 17)) + 0xa282ead8) >>> 0
}

/** One version of a key. An undefined value is a deletion, and the highest sequence number wins. */
export interface Version {
  readonly key: Buffer
  readonly value: Buffer | undefined
  readonly sequence: number
  /** False if LevelDB's checksum is wrong for the block that has this version. */
  readonly isIntact: boolean
}

// Reads SQLite's files without SQLite. The layout is described in https://www.sqlite.org/fileformat2.html.
import { Buffer } from 'node:buffer'
import { closeSync, openSync, readSync } from 'node:fs'
import { sizeOf } from '../disk.ts'

export const PAGE_BYTES = 8_192
const [WAL_HEADER_BYTES, FRAME_HEADER_BYTES] = [32, 24]
const FRAME_BYTES = FRAME_HEADER_BYTES + PAGE_BYTES
/** The last bit of this number says whether the checksums read their input as big-endian. */
const WAL_MAGIC = 0x377f0682

/** SQLite reads a database whose header asks for another mode, but may refuse to write to it. */
export function isInWalMode(database: string): boolean {
  const [versions] = blocksOf(database, 18, 2)
  return versions?.readUInt16BE() === 0x0202
}

/** Whether SQLite will find a commit in this write-ahead log. */
export function hasCommit(wal: string): boolean {
  const [header] = blocksOf(wal, 0, WAL_HEADER_BYTES)
  if (header === undefined || header.readUInt32BE() >>> 1 !== WAL_MAGIC >>> 1) return false
  let [low, high] = [0, 0]
  const add = (bytes: Buffer): void => {
    const word = (at: number): number =>
      header[3] & 1 ? bytes.readUInt32BE(at) : bytes.readUInt32LE(at)
    for (let at = 0; at < bytes.length; at += 8) {
      low = (low + word(at) + high) >>> 0
      high = (high + word(at + 4) + low) >>> 0
    }
  }
  const isSum = (bytes: Buffer, at: number): boolean =>
    bytes.readUInt32BE(at) === low && bytes.readUInt32BE(at + 4) === high
  add(header.subarray(0, 24))
  if (!isSum(header, 24)) return false
  for (const frame of blocksOf(wal, WAL_HEADER_BYTES, FRAME_BYTES)) {
    add(frame.subarray(0, 8))
    add(frame.subarray(FRAME_HEADER_BYTES))
    if (!isSum(frame, 16) || !saltOf(frame).equals(header.subarray(16, 24))) return false
    if (endsCommit(frame)) return true
  }
  return false
}

/** Yields every committed version of every page with its number, the older ones first. */
export function* committedPages(database: string, wal: string): Generator<[number, Buffer]> {
  let number = 0
  for (const page of blocksOf(database, 0, PAGE_BYTES)) yield [++number, page]
  // Frames with another salt are left from an earlier round. Both the header and the first frame have
  // the current salt, and either may be broken.
  const salts = [16, 40].flatMap((at) => [...blocksOf(wal, at, 8).take(1)])
  const uncommitted: [number, Buffer][] = []
  for (const frame of blocksOf(wal, WAL_HEADER_BYTES, FRAME_BYTES)) {
    if (!salts.some((salt) => salt.equals(saltOf(frame)))) continue
    uncommitted.push([frame.readUInt32BE(), frame.subarray(FRAME_HEADER_BYTES)])
    if (endsCommit(frame)) yield* uncommitted.splice(0)
  }
}

const saltOf = (frame: Buffer): Buffer => frame.subarray(8, 16)
const endsCommit = (frame: Buffer): boolean => frame.readUInt32BE(4) !== 0

/** Yields the whole blocks of a file, which may be missing. */
function* blocksOf(path: string, start: number, blockBytes: number): Generator<Buffer, undefined> {
  const size = sizeOf(path)
  if (size === 0) return
  const file = openSync(path, 'r')
  try {
    for (let at = start; at + blockBytes <= size; at += blockBytes) {
      yield readBlock(file, at, blockBytes)
    }
  } finally {
    closeSync(file)
  }
}

/** Bytes that the disk twice fails to read are in a bad sector, and count as zeros. */
function readBlock(file: number, at: number, blockBytes: number): Buffer {
  const block = Buffer.alloc(blockBytes)
  // A failure in the middle of a block shows as a short read, and not as an error.
  for (let filled = 0, failures = 0; filled < blockBytes && failures < 2;) {
    let count = 0
    try {
      count = readSync(file, block, filled, blockBytes - filled, at + filled)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EIO') throw error
    }
    filled += count
    if (count === 0) failures++
  }
  return block
}

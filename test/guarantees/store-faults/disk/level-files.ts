// Turns the model of LevelDB into the bytes of the real one, which the migration reads.
import { ByteWriter } from '@hearsay/memberlist/wire'
import type { Change, File, Folder } from './disk.ts'
import { manifestOf } from './level.ts'

const LOG_PART_BYTES = 32_768 - 7
const MAGIC = Buffer.from('57fb808b247547db', 'hex')
const CRC32C = Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0)
  return crc
})

export interface RealFile {
  readonly name: string
  readonly bytes: Buffer
}

/**
 * Returns the real files that stand for a file of the model, or undefined if it is not LevelDB's.
 * @param number tells the manifests of several folders apart
 */
export function realFiles(folder: Folder, name: string, number: number): RealFile[] | undefined {
  const file = folder.get(name) as File
  // Files are numbered in the order in which they were written, so later changes win.
  const sequence = Number.parseInt(name, 10) * 2 ** 20
  if (name.endsWith('.log')) return [{ name, bytes: log(batches(file, sequence)) }]
  if (name.endsWith('.table'))
    return [{ name: name.replace('table', 'ldb'), bytes: table(file, sequence) }]
  if (name !== 'CURRENT') return undefined
  const manifestName = `MANIFEST-${900_000 + number}`
  if (file.isUnreadable) return [{ name, bytes: Buffer.from(`garbage ${number}`) }]
  return [
    { name, bytes: Buffer.from(`${manifestName}\n`) },
    { name: manifestName, bytes: log([manifest(folder)]) },
  ]
}

function manifest(folder: Folder): Uint8Array {
  const { tables, log: oldestLog } = manifestOf(folder)
  const edit = new ByteWriter()
  sized(edit.uint(1), Buffer.from('leveldb.BytewiseComparator'))
  edit.uint(2).uint(Number.parseInt(oldestLog, 10) || 0)
  edit.uint(9).uint(0).uint(3).uint(999_999)
  edit.uint(4).uint(2 ** 47)
  for (const name of tables) {
    const file = folder.get(name) as File | undefined
    edit.uint(7).uint(0).uint(Number.parseInt(name, 10))
    edit.uint(file === undefined ? 1_000 : table(file, Number.parseInt(name, 10) * 2 ** 20).length)
    for (const bound of ['\0', '\xff']) sized(edit, tableKey([bound, undefined], 0))
  }
  return edit.take()
}

function batches(file: File, sequence: number): Uint8Array[] {
  let next = sequence
  return file.batches.map((changes) => {
    const head = Buffer.alloc(12)
    head.writeUIntLE(next, 0, 6)
    head.writeUInt32LE(changes.length, 8)
    next += changes.length
    const batch = new ByteWriter().raw(head)
    for (const [key, value] of changes) {
      sized(batch.byte(value === undefined ? 0 : 1), Buffer.from(key, 'latin1'))
      if (value !== undefined) sized(batch, value)
    }
    return batch.take()
  })
}

function log(records: readonly Uint8Array[]): Buffer {
  const parts: Uint8Array[] = []
  let room = LOG_PART_BYTES
  for (const record of records) {
    for (let at = 0; at < record.length;) {
      if (room < 0) {
        parts.push(Buffer.alloc(room + 7))
        room = LOG_PART_BYTES
      }
      const part = record.subarray(at, at + room)
      const isLast = at + part.length === record.length
      const type = at === 0 ? (isLast ? 1 : 2) : isLast ? 4 : 3
      const typed = Buffer.concat([Uint8Array.of(type), part])
      parts.push(checksum(typed), Uint8Array.of(part.length, part.length >> 8), typed)
      at += part.length
      room -= 7 + part.length
    }
  }
  return Buffer.concat(parts)
}

/** A table with one data block. An unreadable table has neither an index nor a footer. */
function table(file: File, sequence: number): Buffer {
  const pairs = file.batches
    .flat()
    .map((change) => [tableKey(change, sequence), change[1] ?? Buffer.alloc(0)] as const)
  const [data, other] = [block(pairs), block([])]
  if (file.isUnreadable) return Buffer.alloc(data.length, 0xab)
  const place = (start: number, { length }: Buffer): Uint8Array =>
    new ByteWriter()
      .uint(start)
      .uint(length - 5)
      .take()
  const index = block([[tableKey(['\xff', undefined], 0), place(0, data)]])
  const places = [place(data.length, other), place(data.length + other.length, index)]
  return Buffer.concat([data, other, index, Buffer.concat(places, 40), MAGIC])
}

function tableKey([key, value]: Change, sequence: number): Buffer {
  const bytes = Buffer.alloc(key.length + 8)
  bytes.write(key, 'latin1')
  bytes[key.length] = value === undefined ? 0 : 1
  bytes.writeUIntLE(sequence, key.length + 1, 6)
  return bytes
}

function block(pairs: readonly (readonly [Uint8Array, Uint8Array])[]): Buffer {
  const writer = new ByteWriter()
  for (const [key, value] of pairs)
    writer.uint(0).uint(key.length).uint(value.length).raw(key).raw(value)
  // The block has one restart point, at its start, and is not compressed.
  const bytes = writer.raw(Uint8Array.of(0, 0, 0, 0, 1, 0, 0, 0, 0)).take()
  return Buffer.concat([bytes, checksum(bytes)])
}

function sized(writer: ByteWriter, bytes: Uint8Array): void {
  writer.uint(bytes.length).raw(bytes)
}

function checksum(bytes: Uint8Array): Buffer {
  let crc = -1
  for (const byte of bytes) crc = CRC32C[(crc ^ byte) & 255] ^ (crc >>> 8)
  const stored = Buffer.alloc(4)
  stored.writeUInt32LE((((~crc >>> 15) | (~crc << 17)) + 0xa282ead8) >>> 0)
  return stored
}

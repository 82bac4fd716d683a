import { type FileHandle, open, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { isMissing } from './disk.ts'

export function confirmedPath(databasePath: string): string {
  return join(databasePath, '..', 'confirmed')
}

/**
 * Opens the witness, a file beside the database that holds the number of the last stored batch. If
 * the end of LevelDB's log is cut off, the log looks as if the missing batches had never been
 * written, and only the witness shows that they were. The witness is written after the batch is on
 * disk, and is not synced. After a power failure it may therefore be behind, but never ahead.
 *
 * The file has one line of fixed length: the number in 16 digits, a space, and its checksum in 8
 * hexadecimal digits.
 */
export function openWitness(path: string): Promise<FileHandle> {
  return open(path, 'r+').catch((error: unknown) => {
    if (!isMissing(error)) throw error
    return open(path, 'wx+', 0o600)
  })
}

export async function confirm(witness: FileHandle, sequence: number): Promise<void> {
  await witness.write(format(sequence), 0, 'latin1')
}

/**
 * Reads the number of the last stored batch from the file that records it (see `openWitness`).
 * Returns undefined if that file is damaged.
 */
export async function readConfirmed(path: string): Promise<number | undefined> {
  const text = await readFile(path, 'latin1').catch((error: unknown) => {
    if (!isMissing(error)) throw error
    return ''
  })
  // If the file is missing or empty, no batch has been recorded yet.
  if (text === '') return 0
  const sequence = Number(text.slice(0, 16))
  return Number.isSafeInteger(sequence) && format(sequence) === text ? sequence : undefined
}

function format(sequence: number): string {
  const digits = sequence.toString().padStart(16, '0')
  return `${digits} ${crc32(digits).toString(16).padStart(8, '0')}\n`
}

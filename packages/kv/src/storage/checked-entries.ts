import { CHECKSUM_BYTES } from './checked-record.ts'
import type { StoredPair } from './database.ts'
import type { StoredEntry } from './storage.ts'

/** A callback that receives the progress of opening the storage, from 0 to 1. It must not throw. */
export type OnProgress = (share: number) => void

interface Part {
  /**
   * The packed keys and values. The buffer is resizable, because shrinking such a buffer returns
   * its memory to the system at once.
   */
  readonly memory: ArrayBuffer
  /**
   * The lengths of the stored keys and values, alternating: first key, first value, second key, and
   * so on.
   */
  readonly lengths: Uint32Array
}

/**
 * Holds the entries that were checked while the storage was opened, until the replica loads them.
 * Reading them from LevelDB a second time would take longer than the rest of the startup. The
 * entries are packed into large buffers, and each buffer is freed as the replica loads it, so they
 * need no more memory than the replica is about to use.
 */
export class CheckedEntries {
  private expected = 0
  private count = 0
  private readonly parts: Part[] = []
  private readonly onProgress: OnProgress | undefined

  constructor(onProgress?: OnProgress) {
    this.onProgress = onProgress
  }

  /**
   * Starts a reading of the database, and discards the entries of any earlier reading.
   * @param expected the number of records that the database says it has, used to compute the
   * progress
   */
  begin(expected: number): void {
    for (const { memory } of this.parts.splice(0)) memory.resize(0)
    this.count = 0
    this.expected = expected
  }

  add(pairs: readonly StoredPair[]): void {
    const size = pairs.reduce((sum, pair) => sum + pair[0].length + pair[1].length, 0)
    const memory = new ArrayBuffer(size, { maxByteLength: size })
    const packed = new Uint8Array(memory, 0, size)
    const lengths = new Uint32Array(2 * pairs.length)
    for (let index = 0, at = 0; index < lengths.length; index++) {
      const bytes = pairs[index >> 1][index & 1]
      packed.set(bytes, at)
      lengths[index] = bytes.length
      at += bytes.length
    }
    this.parts.push({ memory, lengths })
    this.count += pairs.length
    this.onProgress?.(this.count / Math.max(1, this.count, this.expected) / 2)
  }

  /**
   * Yields the entries in parts, and frees each part, so this works only once. The entries of a
   * part are views of one buffer.
   */
  *take(): Generator<StoredEntry[]> {
    let taken = 0
    for (const { memory, lengths } of this.parts.splice(0)) {
      const { buffer } = new Uint8Array(memory).slice()
      memory.resize(0)
      const entries: StoredEntry[] = []
      for (let index = 0, at = 0; index < lengths.length; index += 2) {
        const key = new Uint8Array(buffer, at + 1, lengths[index] - 1)
        at += lengths[index]
        const record = new Uint8Array(
          buffer,
          at + CHECKSUM_BYTES,
          lengths[index + 1] - CHECKSUM_BYTES,
        )
        at += lengths[index + 1]
        entries.push({ key, record })
      }
      yield entries
      taken += entries.length
      this.onProgress?.((1 + taken / Math.max(1, this.count)) / 2)
    }
  }
}

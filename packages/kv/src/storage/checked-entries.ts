import { CHECKSUM_BYTES } from './checked-record.ts'
import type { StoredPair } from './database.ts'
import type { StoredEntry } from './storage.ts'

/** Is told how much of the work of opening is done, from 0 to 1. It must not throw. */
export type OnProgress = (share: number) => void

interface Part {
  /** Resizable, because such a buffer returns its memory to the system as soon as it shrinks. */
  readonly memory: ArrayBuffer
  /** The length of each stored key and value, in turn. */
  readonly lengths: Uint32Array
}

/**
 * Keeps the entries from their check until the replica loads them, since reading them from LevelDB
 * again would take longer than all the rest. They are packed, and each part is freed as it is
 * loaded, so they need no memory beyond what the replica is about to take.
 */
export class CheckedEntries {
  private expected = 0
  private count = 0
  private readonly parts: Part[] = []
  private readonly onProgress: OnProgress | undefined

  constructor(onProgress?: OnProgress) {
    this.onProgress = onProgress
  }

  /** @param expected how many records the ledger announces */
  begin(expected: number): void {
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

  discard(): void {
    for (const { memory } of this.parts.splice(0)) memory.resize(0)
  }

  /** Gives each part once. Its entries are views of one buffer. */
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

/** Frees the memory at once. It would otherwise wait for a garbage collection, which is rare here. */
export function free(...arrays: readonly ArrayBufferView[]): void {
  for (const { buffer } of arrays) (buffer as ArrayBuffer).transfer(0)
}

export type OnShare = (share: number) => void

/** The current records in a folder, in whichever format. */
export interface Contents {
  /** The number of the last write. */
  readonly sequence: number
  readonly meta: Map<string, Uint8Array>
  /** The number and the size of the current records. */
  readonly count: number
  readonly liveBytes: number
  /** Yields the current records, in the same order at every call. A part is valid until the next. */
  parts(): Iterable<Uint8Array>
  close(): void
}

/** The files no longer hold all that was stored in them. The message fits into a sentence. */
export class Damage extends Error {}

export function checkSequence(sequence: number, minSequence: number): void {
  if (sequence < minSequence) {
    const count = minSequence - sequence
    throw new Damage(`its last ${count === 1 ? 'write is' : `${count} writes are`} missing`)
  }
}

/** The intact entries of damaged files, as packed records. A later one replaces an earlier one. */
export interface Salvaged {
  readonly parts: Iterable<Uint8Array>
  readonly bytes: number
}

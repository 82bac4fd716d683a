import { decodeOne } from '../../codec/values.ts'
import { bytes, fields, integer } from '../../common/shapes.ts'

/** One part of a split message. Releases up to 0.4 split every message above 1 MiB. */
export interface Part {
  readonly form: number
  readonly bytes: Uint8Array
  /** The number of parts that follow this one. */
  readonly left: number
}

/** Releases up to 0.4 send at most 16 MiB, in parts of 512 KiB. */
const MAX_PARTS = 32

export const isPart = fields<Part>({ form: integer, bytes, left: integer })

/**
 * Returns false for one part of a split message, which we recognize by its field `left`. An
 * mqemitter message may also have a field `left`, but it has a `topic`, and a part does not.
 */
export function isWhole(message: object): boolean {
  return !('left' in message) || 'topic' in message
}

/** Reassembles the split messages of each sender. */
export class Parts {
  private readonly bySender = new Map<string, Uint8Array[]>()

  /** Returns undefined while parts are missing. The `message` is undefined if it cannot be decoded. */
  add(from: string, { form, bytes: piece, left }: Part): { readonly message: unknown } | undefined {
    const parts = this.bySender.get(from) ?? []
    this.bySender.set(from, parts)
    if (parts.push(piece) < MAX_PARTS && left > 0) return undefined
    this.drop(from)
    return { message: decodeOne({ form, data: Buffer.concat(parts) }) }
  }

  drop(from: string): void {
    this.bySender.delete(from)
  }
}

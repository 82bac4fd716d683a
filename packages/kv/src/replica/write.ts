import { Buffer } from 'node:buffer'

/** Orders the writes of a key: the writer's time, and a counter within a millisecond. */
export interface Stamp {
  /** Milliseconds since the epoch; 48 bits. */
  readonly ms: number
  /** 16 bits. */
  readonly counter: number
}

export const MAX_MS = 2 ** 48 - 1
export const MAX_COUNTER = 0xffff

/** Where a write came from: one process of one member. */
export interface Origin {
  /** 16 hexadecimal digits, drawn at random when the process starts. */
  readonly id: string
  readonly name: string
}

export interface WriteFields {
  readonly key: string
  readonly stamp: Stamp
  readonly origin: Origin
  readonly number: number
  readonly isDelete: boolean
  /** When it expires, in milliseconds since the epoch; 0: never. */
  readonly expiresAt: number
  /** Undefined for a delete, for an expired write, and if the write was sent without its value. */
  readonly value: Uint8Array | undefined
}

/** A write of a key. It is the same on every replica, except that its value may be missing. */
export class Write implements WriteFields {
  readonly key: string
  readonly keyBytes: number
  readonly stamp: Stamp
  origin: Origin
  readonly number: number
  readonly isDelete: boolean
  readonly expiresAt: number
  value: Uint8Array | undefined
  /** Identifies this write: 48 bits of its key, stamp and origin. */
  readonly digest: number
  /** Its place in the hash tree: 12 bits of its key. */
  readonly leaf: number
  isHeld = false

  constructor(fields: WriteFields) {
    const { key, stamp, origin } = fields
    this.key = key
    this.keyBytes = Buffer.byteLength(key)
    this.stamp = stamp
    this.origin = origin
    this.number = fields.number
    this.isDelete = fields.isDelete
    this.expiresAt = fields.expiresAt
    this.value = fields.value

    let low = 0x811c9dc5
    let high = 0x9e3779b9
    const add = (part: number): void => {
      low = Math.imul(low ^ part, 0x01000193)
      low ^= low >>> 15
      high = Math.imul(high ^ part, 0x85ebca6b)
      high ^= high >>> 13
    }
    for (let index = 0; index < key.length; index++) add(key.charCodeAt(index))
    this.leaf = Math.imul(low ^ high, 0xc2b2ae35) >>> 20
    add(stamp.ms | 0)
    add(Math.floor(stamp.ms / 2 ** 32))
    add(stamp.counter)
    add(Number.parseInt(origin.id.slice(0, 8), 16))
    add(Number.parseInt(origin.id.slice(8), 16))
    this.digest = (high & 0xffff) * 2 ** 32 + (low >>> 0)
  }

  isOver(time: number): boolean {
    return this.isDelete || (this.expiresAt > 0 && this.expiresAt <= time)
  }

  /** The later write of a key wins. If the stamps are equal, the greater origin wins. */
  isLaterThan(other: Write): boolean {
    const order = this.stamp.ms - other.stamp.ms || this.stamp.counter - other.stamp.counter
    return order === 0 ? this.origin.id > other.origin.id : order > 0
  }

  withoutValue(): Write {
    return new Write({ ...this, value: undefined })
  }
}

/** The version that users see. Sorted as text, versions have the same order as the writes. */
export function versionText({ stamp, origin }: Write): string {
  // In halves, since Node is slow to print numbers above 32 bits.
  const ms = hex(Math.floor(stamp.ms / 2 ** 24), 6) + hex(stamp.ms & 0xffffff, 6)
  return `${ms}-${hex(stamp.counter, 4)}-${origin.id}`
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, '0')
}

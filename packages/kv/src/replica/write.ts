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
/**
 * A delete of an absent key gets this counter or a higher one. Every release stores and replicates
 * the stamp, so the mark survives restarts and reaches new members.
 */
export const BLIND_COUNTER = 0x8000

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

/** A value as the replica holds it. A small one is packed into a Latin-1 string. */
export type PackedValue = Uint8Array | string

/** The value as users get it: a plain array that shares its memory with no other value. */
export function unpack(value: PackedValue): Uint8Array {
  return typeof value === 'string' ? new Uint8Array(Buffer.from(value, 'latin1')) : value
}

/** A typed array costs about 200 bytes besides its content, and a string 16. */
const MAX_PACKED_BYTES = 512
const IS_DELETE = 1 << 28
const IS_HELD = 1 << 29
const IS_PROVISIONAL = 1 << 30

/** A write of a key. It is the same on every replica, except that its value may be missing. */
export class Write implements WriteFields, Stamp {
  key: string
  readonly ms: number
  origin: Origin
  readonly number: number
  readonly expiresAt: number
  private content: PackedValue | undefined
  /** Identifies this write: 48 bits of its key, stamp and origin. */
  readonly digest: number
  /** Counter, leaf and three flags share one field, because a replica holds millions of writes. */
  private bits: number
  deadlinePlace = 0

  constructor(fields: WriteFields) {
    const { key, stamp, origin } = fields
    this.key = key
    this.ms = stamp.ms
    this.origin = origin
    this.number = fields.number
    this.expiresAt = fields.expiresAt
    this.content = fields.value
    this.bits = stamp.counter | (leafOf(key) << 16) | (fields.isDelete ? IS_DELETE : 0)
    // The digest continues the hash of the key.
    mix(stamp.ms | 0)
    mix(Math.floor(stamp.ms / 2 ** 32))
    mix(stamp.counter)
    mixOrigin(origin.id)
    this.digest = (hash[1] & 0xffff) * 2 ** 32 + (hash[0] >>> 0)
  }

  get counter(): number {
    return this.bits & MAX_COUNTER
  }

  /** Its place in the hash tree: 12 bits of its key. */
  get leaf(): number {
    return (this.bits >> 16) & 0xfff
  }

  get isDelete(): boolean {
    return (this.bits & IS_DELETE) !== 0
  }

  get isHeld(): boolean {
    return (this.bits & IS_HELD) !== 0
  }

  set isHeld(isHeld: boolean) {
    this.bits = isHeld ? this.bits | IS_HELD : this.bits & ~IS_HELD
  }

  /** Whether this is our own write and is not stored yet, so that it may still be undone. */
  get isProvisional(): boolean {
    return (this.bits & IS_PROVISIONAL) !== 0
  }

  set isProvisional(isProvisional: boolean) {
    this.bits = isProvisional ? this.bits | IS_PROVISIONAL : this.bits & ~IS_PROVISIONAL
  }

  /** Whether this is a blind delete: a delete of a key that had no value at the deleting member. */
  get isBlind(): boolean {
    return this.isDelete && this.counter >= BLIND_COUNTER
  }

  get stamp(): Stamp {
    return { ms: this.ms, counter: this.counter }
  }

  /** From when on it leaves its key without a value. */
  get endsAt(): number {
    return this.isDelete ? 0 : this.expiresAt || Infinity
  }

  get keyBytes(): number {
    return Buffer.byteLength(this.key)
  }

  get hasValue(): boolean {
    return this.content !== undefined
  }

  get valueBytes(): number {
    return this.content?.length ?? 0
  }

  /** Unpacks a small value into Node's shared pool of buffers, each time that it is read. */
  get value(): Uint8Array | undefined {
    return typeof this.content === 'string' ? Buffer.from(this.content, 'latin1') : this.content
  }

  get packedValue(): PackedValue | undefined {
    return this.content
  }

  get plainValue(): Uint8Array | undefined {
    return this.content === undefined ? undefined : unpack(this.content)
  }

  /** Copies the value, which is a view of a message or belongs to the caller. */
  keepValue(): void {
    const { content } = this
    if (typeof content !== 'object') return
    const { length } = content
    if (length > MAX_PACKED_BYTES) this.content = new Uint8Array(content)
    else
      this.content = (content instanceof Buffer ? content : Buffer.from(content)).toString('latin1')
  }

  dropValue(): void {
    this.content = undefined
  }

  isOver(time: number): boolean {
    return this.isDelete || (this.expiresAt > 0 && this.expiresAt <= time)
  }

  /**
   * The later write of a key wins. If the stamps are equal, the greater origin wins. Copies of one
   * write differ only if one is forged, and then the one that ends later wins.
   */
  isLaterThan(other: Write): boolean {
    const order = this.ms - other.ms || this.counter - other.counter
    if (order !== 0) return order > 0
    const [id, otherId] = [this.origin.id, other.origin.id]
    return id === otherId ? this.endsAt > other.endsAt : id > otherId
  }

  withoutValue(): Write {
    const { key, stamp, origin, number, isDelete, expiresAt } = this
    return new Write({ key, stamp, origin, number, isDelete, expiresAt, value: undefined })
  }
}

/** The two halves of the hash that is being computed. */
const hash = new Int32Array(2)

function mix(part: number): void {
  const low = Math.imul(hash[0] ^ part, 0x01000193)
  const high = Math.imul(hash[1] ^ part, 0x85ebca6b)
  hash[0] = low ^ (low >>> 15)
  hash[1] = high ^ (high >>> 13)
}

/** Most writes have the origin of the one before, so its digits are parsed once. */
let parsed = { id: '', high: 0, low: 0 }

function mixOrigin(id: string): void {
  if (id !== parsed.id) {
    parsed = {
      id,
      high: Number.parseInt(id.slice(0, 8), 16),
      low: Number.parseInt(id.slice(8), 16),
    }
  }
  mix(parsed.high)
  mix(parsed.low)
}

export function leafOf(key: string): number {
  hash[0] = 0x811c9dc5
  hash[1] = 0x9e3779b9
  for (let index = 0; index < key.length; index++) mix(key.charCodeAt(index))
  return Math.imul(hash[0] ^ hash[1], 0xc2b2ae35) >>> 20
}

/** The version that users see. Sorted as text, versions have the same order as the writes. */
export function versionText({ ms, counter, origin }: Write): string {
  const high = ms / 2 ** 32
  // One call is much faster than `toString(16)`, or than joining pieces.
  // biome-ignore format: 16 bits on each line
  return String.fromCharCode(
    hex(high, 12), hex(high, 8), hex(high, 4), hex(high, 0),
    hex(ms, 28), hex(ms, 24), hex(ms, 20), hex(ms, 16),
    hex(ms, 12), hex(ms, 8), hex(ms, 4), hex(ms, 0), DASH,
    hex(counter, 12), hex(counter, 8), hex(counter, 4), hex(counter, 0), DASH,
  ) + origin.id
}

const DASH = 0x2d

/** The character code of the hexadecimal digit that begins at this bit. */
function hex(value: number, bit: number): number {
  return '0123456789abcdef'.charCodeAt((value >>> bit) & 0xf)
}

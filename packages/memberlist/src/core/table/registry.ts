import { hostFromBytes } from '../../wire/host.ts'
import { copyBytes, copyInto, EMPTY, equalBytes, Span } from '../../wire/span.ts'
import { textFromBytes } from '../../wire/text.ts'
import { Slab } from './slab.ts'

/**
 * Interns member names and records. Many engines can share one registry, so that a thousand
 * simulated members that know each other store each name once. A member table holds only references
 * to the records, and columns of numbers.
 *
 * Names are reference counted (`retain`, `release`), and each table holds at most `maxMembers` of
 * them, which limits the registry's size.
 */
export class Registry {
  private buckets: (Name | undefined)[] = new Array<Name | undefined>(INITIAL_BUCKETS)
  private count = 0
  private readonly seed: number
  /** Ids of released names. They are reused, so that tables indexed by id stay dense. */
  private readonly freeIds: number[] = []
  private nextId = 0
  readonly bytes = new Slab()

  /** @param seed 32 secret random bits, so that peers cannot choose names whose hashes collide */
  constructor(seed: number) {
    this.seed = seed
    this.buckets.fill(undefined)
  }

  get size(): number {
    return this.count
  }

  find(bytes: Uint8Array, start: number, end: number): Name | undefined {
    const hash = hashOf(this.seed, bytes, start, end)
    let name = this.buckets[hash & (this.buckets.length - 1)]
    while (name !== undefined) {
      if (name.hash === hash && name.is(bytes, start, end)) return name
      name = name.next
    }
    return undefined
  }

  /**
   * Returns the shared `Name` for these bytes. It stays registered until each `retain` is released.
   */
  intern(bytes: Uint8Array, start: number, end: number): Name {
    const known = this.find(bytes, start, end)
    if (known !== undefined) return known
    if (this.count >= this.buckets.length) this.grow()
    const hash = hashOf(this.seed, bytes, start, end)
    const id = this.freeIds.pop() ?? this.nextId++
    const at = this.bytes.reserve(end - start)
    copyInto(this.bytes.block, at, bytes, start, end)
    const name = new Name(id, hash, this.bytes.block, at, at + end - start)
    const bucket = hash & (this.buckets.length - 1)
    name.next = this.buckets[bucket]
    this.buckets[bucket] = name
    this.count++
    return name
  }

  retain(name: Name): void {
    name.references++
  }

  release(name: Name): void {
    name.references--
    if (name.references > 0) return
    const bucket = name.hash & (this.buckets.length - 1)
    let previous: Name | undefined
    let each = this.buckets[bucket]
    while (each !== undefined && each !== name) {
      previous = each
      each = each.next
    }
    if (each === undefined) return
    if (previous === undefined) this.buckets[bucket] = name.next
    else previous.next = name.next
    this.count--
    this.freeIds.push(name.id)
    name.id = RELEASED
  }

  private grow(): void {
    const old = this.buckets
    this.buckets = new Array<Name | undefined>(old.length * 2)
    this.buckets.fill(undefined)
    for (let head of old) {
      while (head !== undefined) {
        const next: Name | undefined = head.next
        const bucket = head.hash & (this.buckets.length - 1)
        head.next = this.buckets[bucket]
        this.buckets[bucket] = head
        head = next
      }
    }
  }
}

/**
 * A member's name. The bytes identify the member, and the text is for display. Names and records
 * store offsets into a shared block, because a separate typed array would take a hundred bytes of
 * heap.
 */
export class Name {
  /**
   * A small integer that member tables use as an array index. It is negative once the name is
   * released.
   */
  id: number
  readonly hash: number
  private readonly block: Uint8Array
  private readonly start: number
  private readonly end: number
  references = 0
  next: Name | undefined
  /** The most recent record with this name. It is reused if the same values arrive again. */
  latest: NodeRecord | undefined
  private cachedText: string | undefined

  constructor(id: number, hash: number, block: Uint8Array, start = 0, end = block.length) {
    this.id = id
    this.hash = hash
    this.block = block
    this.start = start
    this.end = end
  }

  get bytes(): Uint8Array {
    return this.block.subarray(this.start, this.end)
  }

  is(bytes: Uint8Array, start: number, end: number): boolean {
    return sameBytes(this.block, this.start, this.end, bytes, start, end)
  }

  equals({ bytes, start, end }: Span): boolean {
    return this.is(bytes, start, end)
  }

  /**
   * The name's position on the ring that decides which members watch each other. Unlike `hash`, it
   * is the same on every member, and must not change between releases. The last byte is multiplied
   * by the golden ratio, which spreads numbered names more evenly than a random hash would.
   */
  get ringHash(): number {
    const { block, start, end } = this
    return (hashOf(0, block, start, end - 1) + Math.imul(block[end - 1], 0x9e3779b1)) | 0
  }

  get text(): string {
    this.cachedText ??= textFromBytes(this.block, this.start, this.end)
    return this.cachedText
  }
}

/**
 * A member's name, address, metadata and versions. Records are immutable, and shared between
 * tables.
 */
export class NodeRecord {
  readonly name: Name
  readonly port: number
  /**
   * The minimum, maximum and current version of the protocol, and then of the delegate protocol.
   * All six are zero if the member sent none.
   */
  readonly versions: Uint8Array
  /** Hashes of the name and of the whole record. Both are 0 until `digest.ts` needs them. */
  nameHash = 0
  contentsHash = 0
  private cachedHost: string | undefined
  /** The memory block that holds the address, followed by the metadata. */
  private readonly block: Uint8Array
  private readonly start: number
  private readonly metaStart: number
  /** The end of the metadata in `block`, or `NIL` if there is no metadata. */
  private readonly metaEnd: number

  constructor(
    slab: Slab,
    name: Name,
    address: Span,
    port: number,
    meta: Span,
    versions: Uint8Array,
    host?: string,
  ) {
    this.name = name
    this.port = port
    this.versions = versions
    this.cachedHost = host
    this.start = slab.reserve(address.length + meta.length)
    this.block = slab.block
    this.metaStart = this.start + address.length
    this.metaEnd = meta.isNil ? NIL : this.metaStart + meta.length
    copyInto(this.block, this.start, address.bytes, address.start, address.end)
    copyInto(this.block, this.metaStart, meta.bytes, meta.start, meta.end)
  }

  /** Creates a record that does not come from a message, such as our own. */
  static of(
    name: Name,
    address: Uint8Array,
    port: number,
    meta: Uint8Array | undefined,
    versions: Uint8Array,
    host: string,
  ): NodeRecord {
    return new NodeRecord(ownRecords, name, spanOf(address), port, spanOf(meta), versions, host)
  }

  /** The address as text. An IPv4-mapped address is written as IPv4. */
  get host(): string {
    this.cachedHost ??= hostFromBytes(this.block, this.start, this.metaStart)
    return this.cachedHost
  }

  /**
   * The IP address in the form received, 4 or 16 bytes, because Go compares addresses byte by byte.
   */
  get address(): Uint8Array {
    return this.block.subarray(this.start, this.metaStart)
  }

  /**
   * The metadata. Undefined stands for Go's nil, which is encoded differently from an empty value.
   */
  get meta(): Uint8Array | undefined {
    return this.metaEnd === NIL ? undefined : this.block.subarray(this.metaStart, this.metaEnd)
  }

  get protocolMax(): number {
    return this.versions[1]
  }

  /** The versions to send for this member, or undefined if it never sent any. */
  get versionsOnWire(): Uint8Array | undefined {
    return this.versions === NO_VERSIONS ? undefined : this.versions
  }

  get metaBytes(): Uint8Array {
    return this.meta ?? EMPTY
  }

  sameAddress({ bytes, start, end }: Span, port: number): boolean {
    return (
      this.port === port && sameBytes(this.block, this.start, this.metaStart, bytes, start, end)
    )
  }
}

const NIL = -1
const ownRecords = new Slab()

function spanOf(bytes: Uint8Array | undefined): Span {
  const span = new Span()
  if (bytes !== undefined) span.set(bytes, 0, bytes.length)
  return span
}

/** Returns a record with these values, reusing the name's latest record if it is identical. */
export function recordOf(
  slab: Slab,
  name: Name,
  address: Span,
  port: number,
  meta: Span,
  versions: Span,
): NodeRecord {
  const { latest } = name
  const known = versionsOf(versions)
  if (
    latest?.sameAddress(address, port) &&
    (latest.meta === undefined) === meta.isNil &&
    meta.equals(latest.metaBytes) &&
    equalBytes(latest.versions, known)
  ) {
    return latest
  }
  const record = new NodeRecord(slab, name, address, port, meta, known)
  name.latest = record
  return record
}

const NO_VERSIONS = new Uint8Array(6)

/**
 * The distinct version arrays, which records share. A cluster has few, since they depend only on
 * the release and the settings. Once the map is full, a record with versions that are not in it
 * gets its own array.
 */
const knownVersions = new Map<number, Uint8Array>()
const MAX_KNOWN_VERSIONS = 256

function versionsOf({ bytes, start, length }: Span): Uint8Array {
  if (length < 6) return NO_VERSIONS
  let key = 0
  for (let index = 0; index < 6; index++) key = key * 256 + bytes[start + index]
  const known = knownVersions.get(key)
  if (known !== undefined) return known
  const versions = copyBytes(bytes, start, start + 6)
  if (knownVersions.size < MAX_KNOWN_VERSIONS) knownVersions.set(key, versions)
  return versions
}

const INITIAL_BUCKETS = 64
const RELEASED = -1

function sameBytes(
  one: Uint8Array,
  oneStart: number,
  oneEnd: number,
  other: Uint8Array,
  otherStart: number,
  otherEnd: number,
): boolean {
  const length = oneEnd - oneStart
  if (length !== otherEnd - otherStart) return false
  for (let index = 0; index < length; index++) {
    if (one[oneStart + index] !== other[otherStart + index]) return false
  }
  return true
}

/** FNV-1a with a seed, mixed at the end so that the low bits depend on all input. */
function hashOf(seed: number, bytes: Uint8Array, start: number, end: number): number {
  let hash = seed ^ 0x811c9dc5
  for (let index = start; index < end; index++) {
    hash = Math.imul(hash ^ bytes[index], 0x01000193)
  }
  hash ^= hash >>> 15
  return Math.imul(hash, 0x2c1b3c6d)
}

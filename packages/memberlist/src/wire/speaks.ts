import { copyBytes } from './span.ts'

/**
 * The protocols that a member supports in addition to memberlist. It announces them in a record at
 * the end of its metadata, so that no peer sends it messages that it would not understand:
 *
 *     metadata = the application's bytes, then the record
 *     record   = ff 80           only if the application set no metadata
 *                map state u8    only if the length is odd
 *                store tag u16   only if flag 8 is set
 *                flags u8
 *                versions u8     of its links: lowest << 4 | highest, or 0 without links
 *                port u16        of its links, or 0 without links
 *                length u8       the size of the fields above
 *                f5 68 6c        marks the record
 *
 * Flag 1 means that the application's thread is unresponsive. Flag 2 means that the member keeps
 * the replicated map of `@hearsay/kv`. Flag 4 means that it must not be asked about conditional
 * writes, as with a process that only has maps. The upper four bits identify the member's
 * kind of lease store, and the store tag is a hash that identifies the store itself.
 * In the map state, 1 means that the map is only in a program's memory, and 2 that it is empty.
 * The record is read from its end, so new fields go in front.
 *
 * Go programs forward the metadata unchanged. Serf reads metadata that begins with ff as tags, and
 * ignores any bytes after them. The prefix ff 80 is an empty list of tags.
 */
export interface Speaks {
  /** Whether the member keeps the replicated map of `@hearsay/kv`. */
  readonly map: boolean
  /** @internal Whether the member is a program, not an agent, that keeps the map only in memory. */
  readonly isMapInMemory?: boolean | undefined
  /** @internal Whether the member says that its map is empty, because some peer cannot ask it. */
  readonly isMapEmpty?: boolean | undefined
  /** @internal Whether other members must ask this member's store before a conditional write. */
  readonly answersConditions?: boolean | undefined
  /**
   * How to open a link (hearsay's long-lived connection between two members) to this member, or
   * undefined if it accepts no links.
   */
  readonly links?: SpokenLinks | undefined
}

export interface SpokenLinks {
  /** The TCP port on which the member accepts links. The host is the member's gossip address. */
  readonly port: number
  /**
   * The range of TLS handshakes that the member supports: 1 uses a pre-shared key, 2 a certificate.
   */
  readonly lowest: number
  readonly highest: number
  /** Whether the application's thread is unresponsive, although the member still gossips. */
  readonly isStuck: boolean
  /**
   * @internal A code from 1 to 15 that says which kind of store the member uses for leases. The
   * toolkit defines the values (`StoreUse`).
   */
  readonly storeUse?: number | undefined
  /**
   * @internal A 16-bit hash that identifies the store in which the member keeps its leases. Members
   * with different hashes use different stores.
   */
  readonly storeTag?: number | undefined
}

const IS_STUCK = 1
const KEEPS_MAP = 2
const IGNORES_CONDITIONS = 4
const HAS_STORE_TAG = 8
const STORE_USE_SHIFT = 4
const STORE_TAG_BYTES = 2
const MAP_IN_MEMORY = 1
const MAP_EMPTY = 2
const MARK = [0xf5, 0x68, 0x6c]
/** The size of the fixed fields in an encoded `Speaks` record: flags, versions and port. */
const FIELDS = 4
const TAIL = 1 + MARK.length
const NO_TAGS = [0xff, 0x80]

/**
 * How many bytes an encoded `Speaks` record adds to the application's metadata, without its
 * optional parts.
 */
export const SPEAKS_BYTES = FIELDS + TAIL

export interface SplitMeta {
  /** The application's metadata, as a view of the given bytes. */
  readonly meta: Uint8Array
  readonly speaks: Speaks | undefined
}

/** Splits a member's metadata into the application's part and the `Speaks` record at its end. */
export function splitMeta(bytes: Uint8Array): SplitMeta {
  const end = bytes.length - TAIL
  const isMarked = end >= FIELDS && MARK.every((byte, index) => bytes[end + 1 + index] === byte)
  const length = isMarked ? bytes[end] : 0
  if (length < FIELDS || length > end) return { meta: bytes, speaks: undefined }
  const start = end - FIELDS
  const flags = bytes[start]
  const versions = bytes[start + 1]
  const port = (bytes[start + 2] << 8) | bytes[start + 3]
  const isStuck = (flags & IS_STUCK) !== 0
  const storeUse = flags >> STORE_USE_SHIFT
  const hasTag = (flags & HAS_STORE_TAG) !== 0 && length >= FIELDS + STORE_TAG_BYTES
  const tagAt = end - FIELDS - STORE_TAG_BYTES
  const ofToolkit = {
    ...(storeUse > 0 && { storeUse }),
    ...(hasTag && { storeTag: (bytes[tagAt] << 8) | bytes[tagAt + 1] }),
  }
  const links = { port, lowest: versions >> 4, highest: versions & 15, isStuck, ...ofToolkit }
  const mapState = length % 2 === 1 ? bytes[(hasTag ? tagAt : start) - 1] : 0
  const speaks = Object.freeze({
    map: (flags & KEEPS_MAP) !== 0,
    ...((mapState & MAP_IN_MEMORY) !== 0 && { isMapInMemory: true }),
    ...((mapState & MAP_EMPTY) !== 0 && { isMapEmpty: true }),
    ...((flags & (KEEPS_MAP | IGNORES_CONDITIONS)) === KEEPS_MAP && { answersConditions: true }),
    links: port === 0 ? undefined : Object.freeze(links),
  })
  return { meta: bytes.subarray(0, end - length), speaks }
}

/**
 * Appends the `Speaks` record, if there is one, to the application's metadata.
 * @param room the maximum total size. The map state, and then the store tag, are omitted if they
 * would exceed that.
 */
export function joinMeta(
  meta: Uint8Array,
  speaks: Speaks | undefined,
  room = Number.POSITIVE_INFINITY,
): Uint8Array {
  if (speaks === undefined) return copyBytes(meta)
  const { map, isMapInMemory, isMapEmpty, answersConditions, links } = speaks
  const { port = 0, storeUse = 0, storeTag } = links ?? {}
  const front = meta.length === 0 ? [...NO_TAGS] : []
  const fits = meta.length + front.length + STORE_TAG_BYTES + SPEAKS_BYTES <= room
  const hasTag = storeTag !== undefined && fits
  const tag = hasTag ? [storeTag >> 8, storeTag & 0xff] : []
  const mapState = (isMapInMemory ? MAP_IN_MEMORY : 0) | (isMapEmpty ? MAP_EMPTY : 0)
  const hasRoom = meta.length + front.length + tag.length + SPEAKS_BYTES < room
  if (map && mapState !== 0 && hasRoom) front.push(mapState)
  front.push(...tag)
  const ofStore = (storeUse << STORE_USE_SHIFT) | (hasTag ? HAS_STORE_TAG : 0)
  const ofMap = KEEPS_MAP | (answersConditions ? 0 : IGNORES_CONDITIONS)
  const flags = (map ? ofMap : 0) | (links?.isStuck === true ? IS_STUCK : 0) | ofStore
  const versions = links === undefined ? 0 : (links.lowest << 4) | links.highest
  const fields = [flags, versions, port >> 8, port & 0xff]
  return Uint8Array.of(...meta, ...front, ...fields, front.length + FIELDS, ...MARK)
}

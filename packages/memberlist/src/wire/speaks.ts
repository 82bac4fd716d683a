import { copyBytes } from './span.ts'

/**
 * What a member speaks beyond memberlist. It says so in a record at the end of its metadata, so that
 * nobody sends anything to those that would not understand it:
 *
 *     metadata   what the application set | record
 *     record     ff 80, only if the application set nothing | store tag u16, if flag 8 | flags u8
 *                | versions u8 | port u16 | length u8, of all before it in the record | f5 68 6c
 *
 * Flag 1 says that the application's thread does not answer, and flag 2 that the member keeps the
 * replicated map. Since 0.5, flag 4 says that it allows for false verdicts, and the upper four bits
 * are its use of a store. The versions (lowest << 4 | highest) and the port are those of its links;
 * all zero means none. Read the record from its end: what comes to it later comes in front.
 *
 * Go programs pass the metadata on as it is. To Serf, metadata that begins with ff is tags, and
 * ff 80 means none; it ignores what follows the tags.
 */
export interface Speaks {
  /** It keeps the replicated map of `@hearsay/kv`. */
  readonly map: boolean
  /** Where it takes links; undefined: nowhere. */
  readonly links?: SpokenLinks | undefined
}

export interface SpokenLinks {
  /** TCP port; the host is the member's. */
  readonly port: number
  /** The handshakes with which it can encrypt a link: 1 by a pre-shared key, 2 by a certificate. */
  readonly lowest: number
  readonly highest: number
  /** The application's thread does not answer, though the member does. */
  readonly isStuck: boolean
  /** @internal From 1 to 15: the store on which the toolkit relies for leases. */
  readonly storeUse?: number | undefined
  /** @internal 16 bits that tell its coordinator's store from others. */
  readonly storeTag?: number | undefined
}

const IS_STUCK = 1
const KEEPS_MAP = 2
const DOUBTS_VERDICTS = 4
const HAS_STORE_TAG = 8
const STORE_USE_SHIFT = 4
const STORE_TAG_BYTES = 2
const MARK = [0xf5, 0x68, 0x6c]
/** Flags, versions and port. */
const FIELDS = 4
const TAIL = 1 + MARK.length
const NO_TAGS = [0xff, 0x80]

/** What the record takes of the room for metadata, beside that of an application. */
export const SPEAKS_BYTES = FIELDS + TAIL

export interface SplitMeta {
  /** The application's part, inside the given bytes. */
  readonly meta: Uint8Array
  readonly speaks: Speaks | undefined
}

/** Takes the record off. */
export function splitMeta(bytes: Uint8Array): SplitMeta {
  const end = bytes.length - TAIL
  const isMarked = end >= FIELDS && MARK.every((byte, index) => bytes[end + 1 + index] === byte)
  const length = isMarked ? bytes[end] : 0
  if (length < FIELDS || length > end) return { meta: bytes, speaks: undefined }
  const [flags, versions, high, low] = bytes.subarray(end - FIELDS, end)
  const port = (high << 8) | low
  const isStuck = (flags & IS_STUCK) !== 0
  const storeUse = flags >> STORE_USE_SHIFT
  const hasTag = (flags & HAS_STORE_TAG) !== 0 && length >= FIELDS + STORE_TAG_BYTES
  const tagAt = end - FIELDS - STORE_TAG_BYTES
  const ofToolkit = {
    ...(storeUse > 0 && { storeUse }),
    ...(hasTag && { storeTag: (bytes[tagAt] << 8) | bytes[tagAt + 1] }),
  }
  const links = { port, lowest: versions >> 4, highest: versions & 15, isStuck, ...ofToolkit }
  const speaks = Object.freeze({
    map: (flags & KEEPS_MAP) !== 0,
    links: port === 0 ? undefined : Object.freeze(links),
  })
  return { meta: bytes.subarray(0, end - length), speaks }
}

/** Whether this may be a toolkit member before 0.5, whose vote gives up an acceptor at its `fail`. */
export function takesFailureAsProof(meta: Uint8Array): boolean {
  const hasLinks = splitMeta(meta).speaks?.links !== undefined
  return hasLinks && (meta[meta.length - SPEAKS_BYTES] & DOUBTS_VERDICTS) === 0
}

/**
 * The application's metadata with the record behind it, if there is something to say.
 * @param room the store tag is left out rather than take room from the application
 */
export function joinMeta(
  meta: Uint8Array,
  speaks: Speaks | undefined,
  room = Number.POSITIVE_INFINITY,
): Uint8Array {
  if (speaks === undefined) return copyBytes(meta)
  const { map, links } = speaks
  const { port = 0, storeUse = 0, storeTag } = links ?? {}
  const front = meta.length === 0 ? [...NO_TAGS] : []
  const fits = meta.length + front.length + STORE_TAG_BYTES + SPEAKS_BYTES <= room
  const hasTag = storeTag !== undefined && fits
  if (hasTag) front.push(storeTag >> 8, storeTag & 0xff)
  const ofLinks = links === undefined ? 0 : DOUBTS_VERDICTS | (links.isStuck ? IS_STUCK : 0)
  const ofStore = (storeUse << STORE_USE_SHIFT) | (hasTag ? HAS_STORE_TAG : 0)
  const flags = (map ? KEEPS_MAP : 0) | ofLinks | ofStore
  const versions = links === undefined ? 0 : (links.lowest << 4) | links.highest
  const fields = [flags, versions, port >> 8, port & 0xff]
  return Uint8Array.of(...meta, ...front, ...fields, front.length + FIELDS, ...MARK)
}

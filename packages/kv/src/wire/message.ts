import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'
import { kvLimits } from '../limits.ts'
import { GROUPS, LEAVES_OF_GROUP } from '../replica/hash-tree.ts'
import type { RefusalReason } from '../store.ts'
import {
  type Field,
  flag,
  list,
  optional,
  record,
  text,
  times,
  uint,
  type ValueOf,
} from './fields.ts'
import { history } from './history.ts'
import { originId, writes } from './write.ts'

const VERSION = 1

/** Comparisons and handovers both send `compare`. A range of numbers for each keeps the answers apart. */
export const FIRST_COMPARISON_REQUEST = 2 ** 41
export const FIRST_HANDOVER_REQUEST = 2 ** 42
/** Adding this to the number of a `compare` also asks for `copied`, `unfinished` and `awaited`. */
export const WANTS_COPIES = 2 ** 43

/** Adding this to the `question` of a `status` also asks for `isOutOfTouch`. */
export const WANTS_TOUCH = 2 ** 43
/** Adding this to the number of a `propose` says that its sender understands `decline`. */
export const WANTS_DECLINES = 2 ** 43

export const MAX_TICKET = 2 ** 48

const numbers = list(uint())

/**
 * During a comparison, these fields tell the requester whether it can trust the responder's
 * answers. `originId` changes if the responder restarts. The responder has expired keys up to the
 * time `discardedUntil`, so a time in the future shows that its clock is ahead.
 */
const responder = { originId, discardedUntil: uint() }
export type Responder = { readonly originId: string; readonly discardedUntil: number }

/** The fields of each type of message, in their order on the wire. */
const bodies = {
  /**
   * Summarizes the sender's state. `sum` is a checksum of its entries, and `historySum` is a
   * checksum of the record of writes that it has received. `clockMs` is its current time.
   */
  status: record({
    sum: uint(),
    historySum: uint(),
    clockMs: uint(),
    /** A number that the answer repeats in `answerTo`, or 0 if no answer is wanted. */
    question: uint(),
    answerTo: uint(),
    evidence: optional(record({ endSum: uint() })),
    /** Left out if the sender is in touch, and unless the question has `WANTS_TOUCH`. */
    isOutOfTouch: optional(flag),
  }),
  /**
   * Carries the sender's new writes, or answers a `fetch`. Writes without their values are
   * announcements, and the receiver fetches the values that it lacks.
   */
  push: record({
    /** The indexes of the writes that the receiver must confirm once it has stored them. */
    toConfirm: numbers,
    writes,
  }),
  /** The sender has stored the writes with these digests, or later writes of the same keys. */
  confirm: record({ digests: numbers }),
  /** Requests the writes of these keys, with their values. */
  fetch: record({ keys: list(text(kvLimits.keyBytes)) }),
  /**
   * Starts a comparison, which finds the writes that the sender lacks. The sender's hash tree
   * divides its writes into 64 groups. This request has each group's checksum, and asks which
   * groups differ.
   */
  compare: record({ request: uint(), wantsHistory: flag, sums: times(GROUPS, uint()) }),
  /** The answer to `compare`, with the sums of the leaves in all groups that differ. */
  differences: record({
    request: uint(),
    groups: list(
      record({ group: uint(GROUPS - 1), sums: times(LEAVES_OF_GROUP, uint()) }),
      1 + LEAVES_OF_GROUP,
    ),
    history,
    /**
     * `writes` saves a new member a round trip. If the responder's store is small, it sends its
     * writes at once for each hash tree group that is empty at the requester.
     */
    evidence: record({ ...responder, writes }),
    /** The members that the responder has copied, and how long ago it first and last caught up. */
    copied: optional(
      list(record({ name: text(kvLimits.nameBytes), firstMs: uint(), lastMs: uint() }), 3),
    ),
    /** The members whose keys the responder has copied only in part. It comes with `copied`. */
    unfinished: optional(list(text(kvLimits.nameBytes))),
    /** The unfinished copies that keep the responder from being ready. */
    awaited: optional(list(text(kvLimits.nameBytes))),
  }),
  /**
   * Asks for the writes that the sender lacks in some leaves of the hash tree. For each leaf, it
   * lists the digests (hashes) of the writes that the sender already knows. This request follows
   * `compare`, and is repeated as needed.
   */
  lack: record({
    request: uint(),
    room: uint(),
    leaves: list(record({ leaf: uint(GROUPS * LEAVES_OF_GROUP - 1), digests: numbers }), 2),
  }),
  /** The answer to `lack`, with the writes whose digests the request did not list. */
  missing: record({
    request: uint(),
    /**
     * How many of the requested leaves this answer covers completely. The others must be requested
     * again.
     */
    doneLeaves: uint(),
    /** False if a write was left out because the requester has no room for it. */
    isWhole: flag,
    writes,
    /**
     * `surplus` lists the digests that were in the request but match no write of the responder. It
     * covers only the first `doneLeaves` leaves of the request.
     */
    evidence: record({ ...responder, surplus: numbers }),
  }),
  /**
   * Tells a peer that some of the writes that it sent us are obsolete. We once had these writes,
   * but their keys were deleted long ago. The values are left out.
   */
  deleted: record({ writes }),
  /**
   * The sender wants to make conditional writes of these keys. Only members that announce
   * `answersConditions` get this message. `digest` identifies the sender's write of the key, or is 0.
   */
  propose: record({
    request: uint(),
    keys: list(
      record({ key: text(kvLimits.keyBytes), digest: uint(), ticket: uint(MAX_TICKET) }),
      3,
    ),
    /** The sender's writes of these keys whose deletion could be forgotten by now, without values. */
    old: writes,
  }),
  /** The answer to `propose`, with the responder's writes of those keys where they differ. */
  opinion: record({
    request: uint(),
    /** The indexes of the keys that the sender of `propose` must not write yet. */
    objections: numbers,
    writes,
  }),
  /** The sender cannot confirm the writes with these digests: it is full, or its disk is failing. */
  decline: record({ digests: numbers }),
}

type Bodies = typeof bodies
type Type = keyof Bodies
const types = Object.keys(bodies) as Type[]

export type MessageOf<Of extends Type> = { readonly type: Of } & Readonly<ValueOf<Bodies[Of]>>
export type KvMessage = { [Of in Type]: MessageOf<Of> }[Type]

/**
 * Encodes a message in this layout:
 *
 *     message   version u8 = 1 | type u8 | body
 */
export function encodeMessage(message: KvMessage): Uint8Array {
  const writer = new ByteWriter(sizeHint(message))
  writer.byte(VERSION)
  writer.byte(types.indexOf(message.type))
  const body = bodies[message.type] as Field<object>
  body.write(writer, message)
  return writer.take()
}

function sizeHint(message: KvMessage): number {
  let bytes = 512
  if (!('writes' in message)) return bytes
  for (const { key, valueBytes } of message.writes) bytes += 64 + key.length + valueBytes
  return bytes
}

export type Decoded = { readonly message: KvMessage } | { readonly refusal: RefusalReason }

/**
 * Decodes a message, or returns the reason why it is refused. It never throws, whatever the bytes
 * are.
 */
export function decodeMessage(bytes: Uint8Array): Decoded {
  const reader = new ByteReader(bytes)
  if (reader.byte() !== VERSION) return { refusal: 'version' }
  const type = types[reader.byte()]
  if (type === undefined || reader.failed) return { refusal: 'malformed' }
  const message = { type, ...bodies[type].read(reader) } as KvMessage
  if (reader.failed || reader.left > 0) return { refusal: 'malformed' }
  return { message }
}

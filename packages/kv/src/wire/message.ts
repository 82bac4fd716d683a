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

/** A request with this number or a higher one asks for the field `evidence` in its answer. */
export const WANTS_EVIDENCE = 2 ** 41

const numbers = list(uint())

/** Whether the responder's history can be relied on: see `ReplicaState.self` and `discardedUntil`. */
const responder = { originId, discardedUntil: uint() }
export type Responder = { readonly originId: string; readonly discardedUntil: number }

/** The fields of each type of message, in their order on the wire. */
const bodies = {
  /** A summary of what a member holds and has ever received, and the time of its clock. */
  status: record({
    sum: uint(),
    historySum: uint(),
    clockMs: uint(),
    /** The answer repeats this number. 0 asks for no answer. */
    question: uint(),
    answerTo: uint(),
    evidence: optional(record({ endSum: uint() })),
  }),
  /** The sender's own new writes, or writes that we have fetched. */
  push: record({
    /** Indexes of the writes to confirm once they are stored. */
    toConfirm: numbers,
    writes,
  }),
  /** The sender has stored these writes, or later ones of their keys. */
  confirm: record({ digests: numbers }),
  /** Asks for the writes of these keys, with their values. */
  fetch: record({ keys: list(text(kvLimits.keyBytes)) }),
  /** Starts a comparison: which groups differ? The sums are those of the sender. */
  compare: record({ request: uint(), wantsHistory: flag, sums: times(GROUPS, uint()) }),
  /** The answer: the sums of the leaves in all groups that differ. */
  differences: record({
    request: uint(),
    groups: list(
      record({ group: uint(GROUPS - 1), sums: times(LEAVES_OF_GROUP, uint()) }),
      1 + LEAVES_OF_GROUP,
    ),
    history,
    /** A small store sends its `writes` for the asker's empty groups at once. */
    evidence: optional(record({ ...responder, writes })),
  }),
  /** The second request, repeated as needed: these are my writes in these leaves. Which do I lack? */
  lack: record({
    request: uint(),
    room: uint(),
    leaves: list(record({ leaf: uint(GROUPS * LEAVES_OF_GROUP - 1), digests: numbers }), 2),
  }),
  /** The answer: the writes that were not among the digests. */
  missing: record({
    request: uint(),
    /** How many leaves this answer covers. Ask for the others again. */
    doneLeaves: uint(),
    /** False if something was left out because the other side has no room for it. */
    isWhole: flag,
    writes,
    /** `surplus` has the digests of the covered leaves that the responder does not hold. */
    evidence: optional(record({ ...responder, surplus: numbers })),
  }),
  /** The sender once had these writes, and their keys were deleted long ago. Without values. */
  deleted: record({ writes }),
}

type Bodies = typeof bodies
type Type = keyof Bodies
const types = Object.keys(bodies) as Type[]

export type MessageOf<Of extends Type> = { readonly type: Of } & Readonly<ValueOf<Bodies[Of]>>
export type KvMessage = { [Of in Type]: MessageOf<Of> }[Type]

/**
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

/** Never throws, whatever the bytes are. */
export function decodeMessage(bytes: Uint8Array): Decoded {
  const reader = new ByteReader(bytes)
  if (reader.byte() !== VERSION) return { refusal: 'version' }
  const type = types[reader.byte()]
  if (type === undefined || reader.failed) return { refusal: 'malformed' }
  const message = { type, ...bodies[type].read(reader) } as KvMessage
  if (reader.failed || reader.left > 0) return { refusal: 'malformed' }
  return { message }
}

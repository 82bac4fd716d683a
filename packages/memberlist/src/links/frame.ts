import { Buffer } from 'node:buffer'
import { ByteReader, ByteWriter } from '../wire/bytes.ts'
import { linkLimits } from './limits.ts'
import {
  decodeRequests,
  decodeResponses,
  REQUESTS_TYPE,
  RESPONSES_TYPE,
  type ReceivedResponse,
} from './requests/codec.ts'
import type { Request } from './requests/types.ts'
import { decodeRuns, RUNS_TYPE, type Run } from './topics/codec.ts'

// The frames that a link carries, and their encoding:
//
// frame     length u32 big-endian (of type and body) | type u8 | body
//
// Integers are unsigned varints in their shortest form, except for a few one-byte fields such as
// `version`. Text is preceded by its length. New fields are added at the end of a body, and a
// reader ignores any bytes after the fields that it knows. That does not work for a body that ends
// with a payload, which takes all the remaining bytes.

/**
 * Why a link is closed. `protocol` means an invalid or unexpected frame, `limit` an exceeded limit.
 */
export const byeReasons = ['leaving', 'protocol', 'limit'] as const

/** Informs a publisher of a subscription, and of the messages that the subscriber already has. */
export interface Announcement {
  readonly topic: string
  /** The subscription's id. A later subscription to the same topic has a different id. */
  readonly id: number
  /**
   * The sequence number of the last message that the subscriber has on this topic from the
   * publisher's current process, or undefined if it has none.
   */
  readonly have: number | undefined
  /** The age of the subscription. */
  readonly elapsedMs: number
}

/** The body of each type of frame. An instance id identifies a process, with 8 bytes in hex. */
interface Bodies {
  hello: { from: string; to: string; instanceId: string; version: number }
  welcome: { instanceId: string; version: number }
  /**
   * A batch of subscriptions. It is the first frame that each side sends after `hello` and
   * `welcome`, and may be sent again later.
   */
  subscriptions: { announcements: readonly Announcement[]; hasMore: boolean }
  subscribe: { announcement: Announcement }
  unsubscribe: { subscriptionId: number }
  position: {
    topicId: number
    subscriptionId: number
    /** The sequence number after which the subscription's messages continue. */
    number: number
    /**
     * The age of the message whose sequence number is `number`, or undefined if there is no such
     * message.
     */
    ageMs: number | undefined
  }
  /** Asks the peer's links for a sign of life, which is `probed`. */
  probe: object
  probed: object
  /**
   * One frame carries many message batches (`runs`), requests or responses. `encodeFrame` does not
   * handle these three types, which have their own encoders.
   */
  runs: { runs: readonly Run[] }
  requests: { requests: readonly Request[] }
  responses: { responses: readonly ReceivedResponse[] }
  cancel: { id: number }
  /** A piece of a large frame. */
  part: {
    /**
     * The lane, which is one of the link's queues for large frames. The parts in one lane arrive in
     * order.
     */
    lane: number
    /**
     * How many bytes of the large frame are still to come. A part with `left: 0` and no data
     * cancels the frame.
     */
    left: number
    data: Uint8Array
  }
  /**
   * Acknowledges `bytes` bytes of large-frame parts, so that the peer may send that many more bytes
   * in the same lane. With 0 bytes, it reports that an incomplete frame is arriving slowly.
   */
  taken: { lane: number; bytes: number }
  ping: object
  /**
   * Asks the peer to answer at once with `reached`, which confirms all earlier frames. `isSlow` says
   * that the sender's data is waiting for a slow line.
   */
  checkpoint: { isSlow: boolean }
  reached: object
  /**
   * Sent when a link opens, and whenever it stops being idle. `number` is new each time. `seen` is
   * the number of the last such frame from the recipient's process, on any link, or else 0.
   */
  resume: { number: number; seen: number }
  /** Whether the sender's application is behind in handling received messages. */
  backlog: { hasBacklog: boolean }
  bye: {
    reason: (typeof byeReasons)[number]
    /**
     * Set if the sender's process is exiting. It may still run code until its kernel closes this
     * connection.
     */
    isExiting?: true
    /**
     * The highest id of a request that the leaving sender has accepted on this link, or 0. It runs
     * no later request.
     */
    lastRequestId?: number
  }
}

export type FrameOf<Type extends keyof Bodies> = {
  [Each in Type]: { readonly type: Each } & Readonly<Bodies[Each]>
}[Type]
export type Frame = FrameOf<keyof Bodies>
export type OutgoingFrame = FrameOf<Exclude<keyof Bodies, 'runs' | 'requests' | 'responses'>>

/**
 * A frame of an unknown type is skipped if its type is at least this value. Otherwise it closes the
 * link.
 */
export const FIRST_OPTIONAL_TYPE = 128
/** Release 0.16 sends requests for locks in frames of this type. We skip them. */
const RETIRED_TYPE = 19

const writer = new ByteWriter(8_192)

/** Encodes a frame, including its length prefix. */
export function encodeFrame(frame: OutgoingFrame): Uint8Array {
  return writeBody(writer.beginFrame(), frame).takeFrame()
}

/**
 * Decodes a frame without its length prefix. Returns `unknown` for a frame that may be skipped, and
 * undefined for a malformed one. Any `data` in the result is a view of `bytes`.
 */
export function decodeFrame(bytes: Uint8Array): Frame | 'unknown' | undefined {
  const type = bytes[0]
  if (type >= RUNS_TYPE && type <= RESPONSES_TYPE) return decodeBatch(type, bytes)
  const reader = new ByteReader(bytes, 1)
  if (type >= FIRST_OPTIONAL_TYPE || type === RETIRED_TYPE) return 'unknown'
  const frame = readBody(reader, type)
  return reader.failed ? undefined : frame
}

function decodeBatch(type: number, bytes: Uint8Array): Frame | undefined {
  if (type === RUNS_TYPE) {
    const runs = decodeRuns(bytes)
    return runs && { type: 'runs', runs }
  }
  if (type === REQUESTS_TYPE) {
    const requests = decodeRequests(bytes)
    return requests && { type: 'requests', requests }
  }
  const responses = decodeResponses(bytes)
  return responses && { type: 'responses', responses }
}

// Encoding and decoding are both written out by hand. A table of fields would be shorter, but V8
// cannot compile that to fast code.

function writeBody(out: ByteWriter, frame: OutgoingFrame): ByteWriter {
  switch (frame.type) {
    case 'hello':
      out.byte(1).text(frame.from).text(frame.to)
      return out.raw(Buffer.from(frame.instanceId, 'hex')).byte(frame.version)
    case 'welcome':
      return out.byte(2).raw(Buffer.from(frame.instanceId, 'hex')).byte(frame.version)
    case 'subscriptions':
      frame.announcements.reduce(writeAnnouncement, out.byte(3).uint(frame.announcements.length))
      return out.byte(Number(frame.hasMore))
    case 'subscribe':
      return writeAnnouncement(out.byte(4), frame.announcement)
    case 'unsubscribe':
      return out.byte(5).uint(frame.subscriptionId)
    case 'position':
      out.byte(6).uint(frame.topicId).uint(frame.subscriptionId).uint(frame.number)
      return writeOptional(out, frame.ageMs)
    case 'probe':
      return out.byte(8)
    case 'probed':
      return out.byte(9)
    case 'cancel':
      return out.byte(10).uint(frame.id)
    case 'part':
      return out.byte(11).uint(frame.lane).uint(frame.left).raw(frame.data)
    case 'taken':
      return out.byte(12).uint(frame.lane).uint(frame.bytes)
    case 'ping':
      return out.byte(13)
    case 'backlog':
      return out.byte(15).byte(Number(frame.hasBacklog))
    case 'checkpoint':
      return out.byte(20).byte(Number(frame.isSlow))
    case 'reached':
      return out.byte(21)
    case 'resume':
      return out.byte(22).uint(frame.number).uint(frame.seen)
    case 'bye':
      out.byte(14).byte(byeReasons.indexOf(frame.reason))
      out.byte(Number(frame.isExiting === true))
      return frame.lastRequestId === undefined ? out : out.uint(frame.lastRequestId)
  }
}

function readBody(from: ByteReader, type: number): Frame | undefined {
  switch (type) {
    case 1:
      return { type: 'hello', from: readName(from), to: readName(from), ...readGreeting(from) }
    case 2:
      return { type: 'welcome', ...readGreeting(from) }
    case 3:
      return {
        type: 'subscriptions',
        announcements: readAnnouncements(from),
        hasMore: from.byte() === 1,
      }
    case 4:
      return { type: 'subscribe', announcement: readAnnouncement(from) }
    case 5:
      return { type: 'unsubscribe', subscriptionId: from.uint() }
    case 6:
      return {
        type: 'position',
        topicId: from.uint(),
        subscriptionId: from.uint(),
        number: from.uint(),
        ageMs: readOptional(from),
      }
    case 8:
      return { type: 'probe' }
    case 9:
      return { type: 'probed' }
    case 10:
      return { type: 'cancel', id: from.uint() }
    case 11:
      return { type: 'part', lane: from.uint(), left: from.uint(), data: from.rest() }
    case 12:
      return { type: 'taken', lane: from.uint(), bytes: from.uint() }
    case 13:
      return { type: 'ping' }
    case 14:
      return {
        type: 'bye',
        reason: byeReasons.at(from.byte()) ?? 'protocol',
        ...(from.byte() === 1 && { isExiting: true }),
        ...(from.left > 0 && { lastRequestId: from.uint() }),
      }
    case 15:
      return { type: 'backlog', hasBacklog: from.byte() === 1 }
    case 20:
      return { type: 'checkpoint', isSlow: from.byte() === 1 }
    case 21:
      return { type: 'reached' }
    case 22:
      return { type: 'resume', number: from.uint(), seen: from.uint() }
    default:
      return undefined
  }
}

function writeAnnouncement(
  out: ByteWriter,
  { topic, id, have, elapsedMs }: Announcement,
): ByteWriter {
  return writeOptional(out.text(topic).uint(id), have).uint(elapsedMs)
}

function readAnnouncement(from: ByteReader): Announcement {
  return {
    topic: readName(from),
    id: from.uint(),
    have: readOptional(from),
    elapsedMs: from.uint(),
  }
}

function readAnnouncements(from: ByteReader): Announcement[] {
  const announcements: Announcement[] = []
  for (let left = from.count(5); left > 0 && !from.failed; left--)
    announcements.push(readAnnouncement(from))
  return announcements
}

/** Writes 0 for undefined, and otherwise the value plus one. */
function writeOptional(out: ByteWriter, value: number | undefined): ByteWriter {
  return out.uint(value === undefined ? 0 : value + 1)
}

function readOptional(from: ByteReader): number | undefined {
  const value = from.uint()
  return value === 0 ? undefined : value - 1
}

function readName(from: ByteReader): string {
  return from.text(linkLimits.nameBytes)
}

function readGreeting(from: ByteReader): Bodies['welcome'] {
  return { instanceId: Buffer.from(from.raw(8)).toString('hex'), version: from.byte() }
}

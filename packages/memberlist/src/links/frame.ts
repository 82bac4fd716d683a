import { Buffer } from 'node:buffer'
import { ByteReader, ByteWriter } from '../wire/bytes.ts'
import { linkLimits } from './limits.ts'

// frame     length u32 big-endian (of type and body) | type u8 | body
//
// Integers are unsigned varints in their shortest form; text has its length before it. New fields
// are added at the end of a body, and readers pass over what they do not know.

/** `value`: what the handler returned; `threw`: what it threw. The others ran nothing. */
export const askOutcomes = ['value', 'threw', 'no-handler', 'overload', 'not-owner'] as const

/** `protocol`: what came is not of this protocol; `limit`: it is more than we take. */
export const byeReasons = ['leaving', 'protocol', 'limit'] as const

/** That a member listens to a topic, and how far it got. */
export interface Wish {
  readonly topic: string
  /** Names this subscription: a later one of the same topic has another. */
  readonly ticket: number
  /** The last number that it had from this life of the publisher; undefined: none yet. */
  readonly have: number | undefined
  /** How long ago it subscribed. */
  readonly elapsedMs: number
}

interface Content {
  /** How `data` is to be read; the protocol does not look at it. */
  readonly form: number
  readonly data: Uint8Array
}

/** Messages of one topic that were published in one turn, numbered from `first`. */
export interface Run extends Content {
  readonly topicId: number
  readonly first: number
  readonly count: number
}

/** A run to be sent. Its data may be text, which is then encoded right into the frame. */
export interface OutgoingRun extends Omit<Run, 'data'> {
  readonly data: Uint8Array | string
}

export interface Ask extends Content {
  readonly id: number
  readonly handler: string
  /** The peer is asked because it owns this key; undefined: it is meant itself. */
  readonly key: string | undefined
  /** For how long the answer is of use. */
  readonly timeoutMs: number
}

/** What is in a frame of each type. A `life` is 8 bytes, as hex. */
interface Bodies {
  hello: { from: string; to: string; life: string; version: number }
  welcome: { life: string; version: number }
  /** Topics that the sender listens to. The first frame of both sides on every link. */
  listens: { wishes: readonly Wish[]; hasMore: boolean }
  listen: { wish: Wish }
  unlisten: { ticket: number }
  position: {
    topicId: number
    ticket: number
    /** The messages that follow have greater numbers. */
    number: number
    /** Since the message with that number was published; undefined: nothing was, before. */
    ageMs: number | undefined
  }
  messages: Run
  ask: Ask
  answer: { id: number; outcome: (typeof askOutcomes)[number] } & Content
  cancel: { id: number }
  /** A piece of a frame that is too large to travel at once. */
  part: {
    /** Parts of one lane come one after the other, and so do the frames in it. */
    lane: number
    /** Bytes of the frame that are still to come. Nothing here and nothing to come: it was given up. */
    left: number
    data: Uint8Array
  }
  /** So many more bytes may follow in that lane. */
  taken: { lane: number; bytes: number }
  ping: object
  /** Whether the sender's application is behind with its messages. From version 2 on. */
  backlog: { hasBacklog: boolean }
  bye: { reason: (typeof byeReasons)[number] }
}

export type FrameOf<Type extends keyof Bodies> = {
  [Each in Type]: { readonly type: Each } & Readonly<Bodies[Each]>
}[Type]
export type Frame = FrameOf<keyof Bodies>
type OutgoingFrame = Frame | ({ readonly type: 'messages' } & OutgoingRun)

/** Frames of a type from here on may be passed over; an unknown one below closes the link. */
export const FIRST_OPTIONAL_TYPE = 128

// Small frames share memory with those that live as long: messages stay in the log for a while.
const logged = new ByteWriter(8_192)
const brief = new ByteWriter(8_192)

/** With its length before it, as it goes on the wire. */
export function encodeFrame(frame: OutgoingFrame): Uint8Array {
  const writer = frame.type === 'messages' ? logged : brief
  return writeBody(writer.beginFrame(), frame).takeFrame()
}

/**
 * What is in a frame, from its type byte on. `unknown` may be passed over; undefined is not of this
 * protocol. `data` is a view of the bytes.
 */
export function decodeFrame(bytes: Uint8Array): Frame | 'unknown' | undefined {
  const reader = new ByteReader(bytes)
  const type = reader.byte()
  if (type >= FIRST_OPTIONAL_TYPE) return 'unknown'
  const frame = readBody(reader, type)
  return reader.failed ? undefined : frame
}

// Both directions are spelt out. A table of fields is shorter, but Node cannot compile it to fast code.

function writeBody(out: ByteWriter, frame: OutgoingFrame): ByteWriter {
  switch (frame.type) {
    case 'hello':
      out.byte(1).text(frame.from).text(frame.to)
      return out.raw(Buffer.from(frame.life, 'hex')).byte(frame.version)
    case 'welcome':
      return out.byte(2).raw(Buffer.from(frame.life, 'hex')).byte(frame.version)
    case 'listens':
      frame.wishes.reduce(writeWish, out.byte(3).uint(frame.wishes.length))
      return out.byte(Number(frame.hasMore))
    case 'listen':
      return writeWish(out.byte(4), frame.wish)
    case 'unlisten':
      return out.byte(5).uint(frame.ticket)
    case 'position':
      out.byte(6).uint(frame.topicId).uint(frame.ticket).uint(frame.number)
      return writeOptional(out, frame.ageMs)
    case 'messages':
      out.byte(7).uint(frame.topicId).uint(frame.first).uint(frame.count).byte(frame.form)
      return typeof frame.data === 'string' ? out.utf8(frame.data) : out.raw(frame.data)
    case 'ask':
      out.byte(8).uint(frame.id).text(frame.handler)
      if (frame.key === undefined) out.byte(0)
      else out.byte(1).text(frame.key)
      return out.uint(frame.timeoutMs).byte(frame.form).raw(frame.data)
    case 'answer':
      out.byte(9).uint(frame.id).byte(askOutcomes.indexOf(frame.outcome))
      return out.byte(frame.form).raw(frame.data)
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
    case 'bye':
      return out.byte(14).byte(byeReasons.indexOf(frame.reason))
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
        type: 'listens',
        wishes: readWishes(from),
        hasMore: from.left > 0 && from.byte() === 1,
      }
    case 4:
      return { type: 'listen', wish: readWish(from) }
    case 5:
      return { type: 'unlisten', ticket: from.uint() }
    case 6:
      return {
        type: 'position',
        topicId: from.uint(),
        ticket: from.uint(),
        number: from.uint(),
        ageMs: readOptional(from),
      }
    case 7:
      return {
        type: 'messages',
        topicId: from.uint(),
        first: from.uint(),
        count: from.uint(),
        form: from.byte(),
        data: from.rest(),
      }
    case 8:
      return {
        type: 'ask',
        id: from.uint(),
        handler: readName(from),
        key: from.byte() === 0 ? undefined : readName(from),
        timeoutMs: from.uint(),
        form: from.byte(),
        data: from.rest(),
      }
    case 9:
      return {
        type: 'answer',
        id: from.uint(),
        // One of a later release means at least that nothing ran.
        outcome: askOutcomes.at(from.byte()) ?? 'overload',
        form: from.byte(),
        data: from.rest(),
      }
    case 10:
      return { type: 'cancel', id: from.uint() }
    case 11:
      return { type: 'part', lane: from.uint(), left: from.uint(), data: from.rest() }
    case 12:
      return { type: 'taken', lane: from.uint(), bytes: from.uint() }
    case 13:
      return { type: 'ping' }
    case 14:
      return { type: 'bye', reason: byeReasons.at(from.byte()) ?? 'protocol' }
    case 15:
      return { type: 'backlog', hasBacklog: from.byte() === 1 }
    default:
      return undefined
  }
}

function writeWish(out: ByteWriter, { topic, ticket, have, elapsedMs }: Wish): ByteWriter {
  return writeOptional(out.text(topic).uint(ticket), have).uint(elapsedMs)
}

function readWish(from: ByteReader): Wish {
  return {
    topic: readName(from),
    ticket: from.uint(),
    have: readOptional(from),
    elapsedMs: from.uint(),
  }
}

function readWishes(from: ByteReader): Wish[] {
  const wishes: Wish[] = []
  for (let left = from.count(5); left > 0 && !from.failed; left--) wishes.push(readWish(from))
  return wishes
}

/** 0: none; else the value and one. */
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
  return { life: Buffer.from(from.raw(8)).toString('hex'), version: from.byte() }
}

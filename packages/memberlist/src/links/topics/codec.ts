// Encodes and decodes the `runs` frame, which carries published messages.
//
// A run is a batch of consecutive messages of one topic. In the frame, each run has a head, which
// describes it, and a payload, which only the application can read. All heads come first:
//
//   frame   length u32 | type 16 | is JSON u8 | number of runs | head … head | body
//   head    topic id | number of the first message | number of messages | form u8
//           | headers as text, which may be empty | length of the payload
//   body    "[" payload "," payload … "]"
//
// The form is a number that tells the application how the payload is encoded. If every payload is
// JSON, the body is a JSON array, which the receiver parses in one call.

import { Buffer } from 'node:buffer'
import { ByteReader, ByteWriter } from '../../wire/bytes.ts'
import { parseArray } from '../content.ts'
import { linkLimits } from '../limits.ts'

export const RUNS_TYPE = 16
const LENGTH_BYTES = 4
/**
 * The offset in a frame of the byte that says whether all payloads are JSON. It follows the frame's
 * length and type.
 */
const IS_JSON_OFFSET = LENGTH_BYTES + 1
/**
 * The minimum size of a run (a batch of one topic's messages) in a frame: one byte for each of its
 * six header fields, and a separator.
 */
const MIN_RUN_BYTES = 7
const [OPEN, COMMA, CLOSE] = Buffer.from('[,]')

/** Consecutive messages of one topic, encoded together as one payload. */
export interface Messages {
  readonly count: number
  /** A number that tells the application how `data` is encoded. */
  readonly form: number
  /** The payload. A string must be JSON text. */
  readonly data: Uint8Array | string
  /** Opaque text for the subscriber. */
  readonly headers?: string | undefined
  /** The parsed value of `data`, if it arrived in a frame whose payloads are all JSON. */
  readonly parsed?: unknown
  /** The length of `data`, if that is known without creating a view of it. */
  readonly length?: number
}

/**
 * A received batch of consecutive messages of one topic. It is valid only during the call that
 * delivers it.
 */
export interface Run extends Messages {
  readonly topicId: number
  /** The sequence number of the first message. */
  readonly first: number
  readonly data: Uint8Array
}

/** The topic of an outgoing batch of messages, and the sequence number of its last message. */
interface NumberedRun {
  readonly topic: { readonly id: number }
  readonly last: number
}

/** The offsets in a frame at which a batch of messages has its head and its payload. */
export interface RunPosition {
  headStart: number
  /** The offset of the "[" or "," before the payload. */
  payloadStart: number
}

/** An encoded frame, and the position in it of each batch of messages. */
interface EncodedRuns {
  readonly frame: Buffer
  readonly positions: readonly RunPosition[]
}

const writer = new ByteWriter(32 * 1024)

/**
 * Encodes one frame, in which `runs[i]` has the payload `messages[i]`.
 * @param allocate returns the memory for the frame
 */
export function encodeRuns(
  runs: readonly NumberedRun[],
  messages: readonly Messages[],
  allocate: (bytes: number) => Buffer,
): EncodedRuns {
  const json = joinJson(messages)
  // If the whole body is ASCII, each payload's size in bytes equals its string length, which saves
  // a call of `Buffer.byteLength` per payload.
  const isAscii = json !== undefined && Buffer.byteLength(json) === json.length
  const positions = new Array<RunPosition>(runs.length)
  let bodyBytes = 0
  beginFrame(Number(json !== undefined), runs.length)
  for (let index = 0; index < runs.length; index++) {
    const { topic, last } = runs[index]
    const { count, form, data, headers = '' } = messages[index]
    const first = last - count + 1
    const length = isAscii || typeof data !== 'string' ? data.length : Buffer.byteLength(data)
    positions[index] = { headStart: writer.length, payloadStart: bodyBytes }
    writer.uint(topic.id).uint(first).uint(count).byte(form).text(headers).uint(length)
    bodyBytes += 1 + length
  }

  // The offsets in the body were relative to its start, which is only known now.
  const bodyStart = writer.length
  for (const position of positions) position.payloadStart += bodyStart

  const frame = allocate(bodyStart + bodyBytes + 1)
  copyHeads(frame)
  if (json === undefined) writeBody(frame, bodyStart, messages)
  else frame.write(json, bodyStart, isAscii ? 'latin1' : 'utf8')
  return { frame, positions }
}

/**
 * Copies the runs with these indexes into a new frame, without encoding them again. A peer that
 * subscribes to only some of a frame's topics gets such a copy. `indexes` must not be empty.
 */
export function selectRuns(
  frame: Buffer,
  positions: readonly RunPosition[],
  indexes: readonly number[],
): Buffer {
  // The frame has the heads (headers) of all runs, and then their payloads between "[" and "]". We
  // find the end of a head or payload from the start of the next one. The last run has no next one,
  // so `last` supplies its two ends.
  const last = { headStart: positions[0].payloadStart, payloadStart: frame.length - 1 }
  let bodyBytes = 0
  beginFrame(frame[IS_JSON_OFFSET], indexes.length)
  for (const index of indexes) {
    const { headStart, payloadStart } = positions[index]
    const next = positions.at(index + 1) ?? last
    for (let at = headStart; at < next.headStart; at++) writer.byte(frame[at])
    bodyBytes += next.payloadStart - payloadStart
  }

  const bodyStart = writer.length
  const selected = Buffer.allocUnsafe(bodyStart + bodyBytes + 1)
  copyHeads(selected)
  let end = bodyStart
  for (const index of indexes) {
    const next = positions.at(index + 1) ?? last
    end += frame.copy(selected, end, positions[index].payloadStart, next.payloadStart)
  }
  selected[bodyStart] = OPEN
  selected[end] = CLOSE
  return selected
}

/**
 * Decodes a `runs` frame, given without its length prefix, into its batches of messages. Returns
 * undefined if the header of a batch is malformed, or if the payload lengths in the headers do not
 * add up to the size of the frame's body.
 */
export function decodeRuns(frame: Uint8Array): Run[] | undefined {
  const reader = new ByteReader(frame, 1)
  const isJson = reader.byte() === 1
  const count = reader.count(MIN_RUN_BYTES)
  const body = new Body(frame, isJson ? count : 0)
  const runs: Run[] = []
  // The first payload follows the "[", and each payload is followed by a "," or the "]".
  let offset = 1
  while (runs.length < count && !reader.failed) {
    const run = new ReceivedRun(reader, body, runs.length, offset)
    offset += run.length + 1
    runs.push(run)
  }
  body.start = frame.length - reader.left
  return reader.failed || offset !== reader.left ? undefined : runs
}

/**
 * The payloads of a received frame. Their JSON is parsed only when the first value is read, because
 * an application that is behind queues the raw bytes and does not need the values yet.
 */
class Body {
  readonly frame: Uint8Array
  /**
   * The offset of the payloads in the frame. It is set once the headers before them have been read.
   */
  start = 0
  private values: readonly unknown[] | undefined
  /** The number of values in the JSON array, or 0 if the body is not JSON. */
  private readonly jsonValues: number

  constructor(frame: Uint8Array, jsonValues: number) {
    this.frame = frame
    this.jsonValues = jsonValues
  }

  valueAt(index: number): unknown {
    if (this.jsonValues === 0) return undefined
    this.values ??= parseArray(this.frame, this.start, this.jsonValues) ?? []
    return this.values[index]
  }
}

/**
 * A received batch of messages. Its view of `data` is created on demand, since most batches are
 * read through `parsed`.
 */
class ReceivedRun implements Run {
  readonly topicId: number
  readonly first: number
  readonly count: number
  readonly form: number
  readonly headers: string | undefined
  readonly length: number
  private readonly body: Body
  private readonly index: number
  private readonly offset: number

  /**
   * Reads the header of the next batch from `reader`. `offset` is the position of the batch's
   * payload in the frame's body.
   */
  constructor(reader: ByteReader, body: Body, index: number, offset: number) {
    this.topicId = reader.uint()
    this.first = reader.uint()
    this.count = reader.uint()
    this.form = reader.byte()
    this.headers = reader.text(linkLimits.headersBytes) || undefined
    this.length = reader.uint()
    this.body = body
    this.index = index
    this.offset = offset
  }

  get data(): Uint8Array {
    const start = this.body.start + this.offset
    return this.body.frame.subarray(start, start + this.length)
  }

  get parsed(): unknown {
    return this.body.valueAt(this.index)
  }
}

/** Starts a frame in `writer`. The frame's length is left open for `copyHeads` to fill in. */
function beginFrame(isJson: number, runCount: number): void {
  writer.beginFrame().byte(RUNS_TYPE).byte(isJson).uint(runCount)
}

/** Moves the bytes in `writer` to the start of `frame`, and fills in the frame's length. */
function copyHeads(frame: Buffer): void {
  frame.set(writer.take())
  frame.writeUInt32BE(frame.length - LENGTH_BYTES)
}

/** Joins the payloads into a JSON array. Returns undefined if any of them is bytes. */
function joinJson(messages: readonly Messages[]): string | undefined {
  let json = ''
  for (const { data } of messages) {
    if (typeof data !== 'string') return undefined
    json += json === '' ? `[${data}` : `,${data}`
  }
  return `${json}]`
}

/** Writes the body payload by payload, which is necessary if any of them is bytes. */
function writeBody(frame: Buffer, start: number, messages: readonly Messages[]): void {
  let end = start
  for (const { data } of messages) {
    frame[end] = end === start ? OPEN : COMMA
    end++
    if (typeof data === 'string') end += frame.write(data, end)
    else {
      frame.set(data, end)
      end += data.length
    }
  }
  frame[end] = CLOSE
}

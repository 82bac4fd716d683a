import { Buffer } from 'node:buffer'
import { ByteReader, ByteWriter } from '../../wire/bytes.ts'
import { parseArray } from '../content.ts'
import { linkLimits } from '../limits.ts'

// 16 runs   is JSON u8 | count | count x head | "[" data "," data … "]"
//    head   topic id | first number | count | form u8 | headers text, may be empty | length of its data
//
// If the data of every run is JSON, so is the frame from "[" on, and the receiver parses it once.

export const RUNS_TYPE = 16
const LENGTH_BYTES = 4
const [OPEN, COMMA, CLOSE] = Buffer.from('[,]')

/** Consecutive messages of one topic, in one encoding. */
export interface Messages {
  readonly count: number
  /** Tells the application how to read `data`. */
  readonly form: number
  /** A string must be JSON text. */
  readonly data: Uint8Array | string
  /** Opaque text for the subscriber. Peers before version 3 get the messages without it. */
  readonly headers?: string | undefined
  /** The result of parsing `data`, if that came with others and could be parsed with them. */
  readonly parsed?: unknown
  /** The length of `data`, if that is known without making a view of it. */
  readonly length?: number
}

/** Messages as they were read. They are valid only until the call that got them returns. */
export interface Run extends Messages {
  readonly topicId: number
  /** The number of the first message. */
  readonly first: number
  readonly data: Uint8Array
}

/** Where a run's head and data end in its frame. They begin where those of the run before it end. */
export interface Extent {
  readonly headEnd: number
  /** Includes the separator. */
  readonly dataEnd: number
}

/** A run that has its numbers. `encodeRuns` sets its extent. */
export interface NumberedRun {
  readonly topic: { readonly id: number }
  readonly last: number
  headEnd: number
  dataEnd: number
}

const heads = new ByteWriter(32 * 1024)

/** @param allocate returns that many bytes, which become the frame */
export function encodeRuns(
  runs: readonly NumberedRun[],
  messages: readonly Messages[],
  allocate: (bytes: number) => Buffer,
): Buffer {
  const json = joinJson(messages)
  const isAscii = json !== undefined && Buffer.byteLength(json) === json.length
  heads
    .beginFrame()
    .byte(RUNS_TYPE)
    .byte(Number(json !== undefined))
    .uint(runs.length)
  let bodyBytes = 1
  for (let index = 0; index < runs.length; index++) {
    const run = runs[index]
    const { count, form, data, headers = '' } = messages[index]
    const length = isAscii || typeof data !== 'string' ? data.length : Buffer.byteLength(data)
    heads
      .uint(run.topic.id)
      .uint(run.last - count + 1)
      .uint(count)
    heads.byte(form).text(headers).uint(length)
    bodyBytes += length + 1
    run.headEnd = heads.length
    run.dataEnd = bodyBytes
  }
  const head = heads.take()
  const frame = allocate(head.length + bodyBytes)
  frame.set(head)
  frame.writeUInt32BE(frame.length - LENGTH_BYTES)
  for (const run of runs) run.dataEnd += head.length
  if (json === undefined) writeEach(frame, head.length, messages)
  else frame.write(json, head.length, isAscii ? 'latin1' : 'utf8')
  return frame
}

/** Copies some runs of a frame into a new one, without encoding their messages again. */
export function selectRuns(
  frame: Buffer,
  extents: readonly Extent[],
  indexes: readonly number[],
): Uint8Array {
  const reader = new ByteReader(frame, LENGTH_BYTES + 2)
  reader.uint()
  const start = {
    headEnd: frame.length - reader.left,
    dataEnd: extents[extents.length - 1].headEnd + 1,
  }
  heads
    .beginFrame()
    .byte(RUNS_TYPE)
    .byte(frame[LENGTH_BYTES + 1])
    .uint(indexes.length)
  let bodyBytes = 1
  for (const index of indexes) {
    const before = index === 0 ? start : extents[index - 1]
    for (let at = before.headEnd; at < extents[index].headEnd; at++) heads.byte(frame[at])
    bodyBytes += extents[index].dataEnd - before.dataEnd
  }
  const head = heads.take()
  const selected = Buffer.allocUnsafe(head.length + bodyBytes)
  selected.set(head)
  selected.writeUInt32BE(selected.length - LENGTH_BYTES)
  let end = head.length
  selected[end++] = OPEN
  for (const index of indexes) {
    const before = index === 0 ? start : extents[index - 1]
    end += frame.copy(selected, end, before.dataEnd, extents[index].dataEnd)
  }
  selected[end - 1] = CLOSE
  return selected
}

/** From the type byte on. Returns undefined if the heads are malformed or do not match the data. */
export function decodeRuns(frame: Uint8Array): Run[] | undefined {
  const reader = new ByteReader(frame, 1)
  const isJson = reader.byte() === 1
  const count = reader.count(7)
  const body = new Body(frame, isJson ? count : 0)
  const runs: Run[] = []
  let offset = 1
  while (runs.length < count && !reader.failed) {
    const run = new ReceivedRun(reader, body, runs.length, offset)
    offset += run.length + 1
    runs.push(run)
  }
  body.start = frame.length - reader.left
  return reader.failed || offset !== reader.left ? undefined : runs
}

/** The data of all runs of a frame. It is parsed only when a run is, since it may go to a backlog. */
class Body {
  readonly frame: Uint8Array
  start = 0
  private values: readonly unknown[] | undefined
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

/** Most runs are read through `parsed`, so the view of their bytes is made on demand. */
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

/** Returns undefined if some of the data is bytes. */
function joinJson(messages: readonly Messages[]): string | undefined {
  let json = ''
  for (const { data } of messages) {
    if (typeof data !== 'string') return undefined
    json += json === '' ? `[${data}` : `,${data}`
  }
  return `${json}]`
}

function writeEach(frame: Buffer, start: number, messages: readonly Messages[]): void {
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

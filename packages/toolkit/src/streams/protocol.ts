/**
 * A stream is a log in the memory of one process, and readers pull pages of it by request.
 *
 * What must hold, and what would break it:
 * - Exact chunks. A pull names a generation and an index, so repeating it is harmless, and chunks of
 *   a replaced stream cannot mix with those of the new one.
 * - An end that cannot get lost. It is part of the last page, and every other way out is an error.
 * - No hang. The holder answers each pull within `POLL_MS`, also with nothing, so silence means trouble.
 * - No false "unknown". The holder lists the stream in its member state, but that takes a moment to
 *   spread. So whoever finds no entry asks all processes.
 * - One stream per id. Generations are ordered, and a process that learns of a later one drops its own.
 */

import { Buffer } from 'node:buffer'
import { shown } from '@hearsay/memberlist'
import { linkLimits } from '@hearsay/memberlist/links'
import { decodeOne, encodeValue } from '../codec/values.ts'
import { type ErrorCode, errorCodes, HearsayError } from '../common/errors.ts'
import { amount, fields, integer, optional, text, where } from '../common/shapes.ts'
import type { Thrown } from '../node/requests/responses.ts'

// The names of the requests, and the prefix of the member state. They are part of the wire.
export const FIND = 'hearsay:stream-find'
export const PULL = 'hearsay:stream-pull'
export const CANCEL = 'hearsay:stream-cancel'
export const REPLACE = 'hearsay:stream-replace'
export const ADOPT = 'hearsay:stream-adopt'
export const COPY = 'hearsay:stream-copy'
export const STREAM = 'stream:'

export const POLL_MS = 2_000
export const PAGE_BYTES = 256 * 1024
/** A longer chunk is kept as bytes, which need no escaping, and gets a page to itself. */
export const LARGE_CHUNK_BYTES = 1024 * 1024
/** The room that a response needs for the page around its only chunk. */
const ENVELOPE_BYTES = 1024

export const streamLimits = {
  chunkBytes: linkLimits.requestBytes - ENVELOPE_BYTES,
  envelopeBytes: ENVELOPE_BYTES,
  /** What a chunk costs besides its data. */
  chunkOverheadBytes: 64,
  /** Every heap allows a stream of this size. It moves in one request, in which escaping can double it. */
  smallStreamBytes: 8 * 1024 * 1024,
  /** The memory that a larger stream may take, if that is at most half of the share. */
  streamBytes: 64 * 1024 * 1024,
  streams: 10_000,
  /**
   * Calls and readers that wait for an answer. They must leave room on the links for other requests.
   * One stream gets half of what the others leave.
   */
  waiting: 10_000,
} as const

/** JSON text, or the form and the bytes of a value that JSON cannot hold. */
export type Chunk = string | readonly [form: number, data: Uint8Array]

/** How a stream ended: as the producer meant it to, or with an error for its readers. */
export type End = 'done' | Failure

export interface Failure {
  readonly code: ErrorCode
  readonly message: string
  /** What the producer threw. */
  readonly cause?: Thrown
}

export interface StreamId {
  readonly key: string
  /** Sorts after that of every stream which this one replaces. */
  readonly generation: string
}

export interface Pull extends StreamId {
  readonly from: number
  /** The page ends with the chunk that reaches this size. Default `PAGE_BYTES`. */
  readonly maxBytes?: number
}

export interface Page {
  readonly chunks: readonly Chunk[]
  /** Only the last page has it. */
  readonly end?: End | undefined
  /** No further chunk exists yet. Releases up to 0.4 do not say so. */
  readonly isCurrent?: boolean | undefined
}

export interface Transfer extends StreamId, Page {
  readonly keepMs: number
}

/** Asks a successor to pull a stream that is too large for one request. Releases up to 0.6 cannot. */
export interface Offer extends StreamId {
  readonly keepMs: number
  readonly memoryBytes: number
}

const BINARY_CHUNK_BYTES = 320
const TIME_DIGITS = 9
const GENERATION = /^[0-9a-z]{17}$/
const CURSOR = /^([0-9a-z]{17})-([1-9]\d{0,8})$/

/** The wall time orders generations that know nothing of each other, as after a split. */
export function generationAfter(former: string, wallMs: number, instanceId: string): string {
  const formerMs = Number.parseInt(former.slice(0, TIME_DIGITS), 36) || 0
  const time = Math.max(Math.floor(wallMs), formerMs + 1)
  return time.toString(36).padStart(TIME_DIGITS, '0') + instanceId.slice(0, 8)
}

export function isGeneration(value: unknown): value is string {
  return typeof value === 'string' && GENERATION.test(value)
}

/** A position in a stream: the number of chunks that a reader has had. */
export interface Cursor {
  readonly generation: string
  readonly count: number
}

export function formatCursor(generation: string, count: number): string {
  return `${generation}-${count}`
}

/** A missing header is undefined, null or empty, by framework. @throws HearsayError ERR_CONFIG */
export function parseCursor(text: unknown): Cursor | undefined {
  if (text === undefined || text === null || text === '') return undefined
  const match = typeof text === 'string' ? CURSOR.exec(text) : null
  if (match !== null) return { generation: match[1], count: Number(match[2]) }
  const given = shown(text, "'")
  throw new HearsayError('ERR_CONFIG', `\`after\` must be the id of a chunk, not: ${given}`)
}

/** @throws HearsayError ERR_DATA */
export function encodeChunk(value: unknown): Chunk {
  // A refusal would end the whole stream, and its producer often only passes on what others computed.
  const encoded = encodeValue(value, true)
  if (!('text' in encoded)) return [encoded.form, encoded.data]
  const { form, text } = encoded
  return text.length <= LARGE_CHUNK_BYTES ? text : [form, Buffer.from(`[${text}]`)]
}

export function decodeChunk(chunk: Chunk): unknown {
  if (typeof chunk === 'string') return JSON.parse(chunk)
  return decodeOne({ form: chunk[0], data: chunk[1] })
}

export function sizeOf(chunk: Chunk): number {
  return typeof chunk === 'string' ? Buffer.byteLength(chunk) : chunk[1].length
}

/** What a chunk takes in memory. Text with one character beyond Latin-1 takes two bytes for each. */
export function memoryOf(chunk: Chunk): number {
  const size = sizeOf(chunk)
  if (typeof chunk !== 'string') return size + BINARY_CHUNK_BYTES
  return (size === chunk.length ? size : 2 * chunk.length) + streamLimits.chunkOverheadBytes
}

const streamId = { key: text, generation: isGeneration }
export const isStreamId = fields<StreamId>(streamId)
export const isOffer = fields<Offer>({ ...streamId, keepMs: amount, memoryBytes: amount })
export const isPull = fields<Pull>({
  ...streamId,
  from: where(integer, amount),
  maxBytes: optional(amount),
})

export function isTransfer(value: unknown): value is Transfer & { readonly end: End } {
  if (!isStreamId(value) || !isPage(value) || value.end === undefined) return false
  const { keepMs } = value as Partial<Transfer>
  return typeof keepMs === 'number' && keepMs >= 0
}

export function isPage(value: unknown): value is Page {
  const { chunks, end } = (value ?? {}) as Partial<Page>
  const isChunk = (chunk: Chunk | null): boolean =>
    typeof chunk === 'string' || chunk?.[1] instanceof Uint8Array
  const isEnd = end === undefined || end === 'done' || errorCodes.includes(end?.code)
  return Array.isArray(chunks) && chunks.every(isChunk) && isEnd
}

import { Buffer } from 'node:buffer'
import { types } from 'node:util'
import { type Content, type Messages, PARSED } from '@hearsay/memberlist/links'
import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'
import { HearsayError, messageOf } from '../common/errors.ts'

// How values of the application are encoded. The `form` of a run of messages is one of these:
//
//   0  a JSON array of `count` values
//   1  one Uint8Array
//   2  JSON text | count uint | so many bytes, each with its length. What JSON lacks stands in the text
//      as a string: "\0" and a number for these bytes, "\0d" and the milliseconds for a Date, "\0n" and
//      the digits for a bigint, "\0f" and the name of a number that is not finite (releases up to 0.6
//      read that as undefined). A string of the application that begins with \0 gets one more.
//   3  `count` Uint8Arrays, each with its length
//   4  a JSON array of `count` values, marked as in form 2, but without bytes
//
// Forms 3 and 4 go only to peers that speak version 2 of the links.

export const JSON_VALUES = 0
export const BYTES = 1
export const MARKED_JSON = 2
export const BYTES_LIST = 3
const MARKED_VALUES = 4

/** A value, ready to be sent. */
export type Encoded =
  | { readonly form: typeof JSON_VALUES; readonly text: string }
  | { readonly form: typeof BYTES | typeof MARKED_JSON; readonly data: Uint8Array }

/** A value, ready to become part of a run. With the form `BYTES`, `data` is the value, not a copy. */
export type Piece = Encoded | { readonly form: typeof MARKED_VALUES; readonly text: string }

/** The deepest nesting. A deeper value probably contains itself. */
const MAX_DEPTH = 1_000
const MARK = '\0'
const HIDDEN = 'is an iterator, or an instance without public fields or toJSON'
/** JSON would turn these into empty objects. */
const emptied = [Map, Set, WeakMap, WeakSet, Promise, RegExp, Error, ArrayBuffer]

/**
 * @param anyNumber whether NaN and the infinities are sent, and not refused
 * @throws HearsayError ERR_DATA: the value cannot be sent. The message says what, and where.
 */
export function encodeValue(value: unknown, anyNumber = false): Encoded {
  const piece = encodePiece(value, anyNumber)
  if (piece.form === BYTES) return { form: BYTES, data: copyOf(piece.data) }
  return piece.form === MARKED_VALUES ? withAttachments(piece.text, []) : piece
}

/** @throws HearsayError ERR_DATA */
export function encodePiece(value: unknown, anyNumber = false): Piece {
  if (value instanceof Uint8Array) return { form: BYTES, data: value }
  if (isPlain(value, anyNumber)) return { form: JSON_VALUES, text: textOf(value) }
  const marks: Marks = { attached: [], count: 0, anyNumber }
  const text = textOf(value, marks)
  const { attached, count } = marks
  if (count === 0) return { form: JSON_VALUES, text }
  return attached.length === 0 ? { form: MARKED_VALUES, text } : withAttachments(text, attached)
}

function withAttachments(text: string, attached: readonly Uint8Array[]): Encoded {
  const writer = new ByteWriter(text.length + 64)
  writer.text(text)
  writer.uint(attached.length)
  for (const bytes of attached) writer.bytes(bytes)
  return { form: MARKED_JSON, data: writer.take() }
}

/** The values of a run in order. Undefined if the data does not come from `encodeValue`. */
export function decodeValues(messages: Messages): unknown[] | undefined {
  const { form, count } = messages
  if (form === JSON_VALUES || form === MARKED_VALUES) return decodeJson(messages)
  const { data } = messages
  if (typeof data === 'string') return undefined
  if (form === BYTES) return count === 1 ? [copyOf(data)] : undefined
  if (form === MARKED_JSON) return count === 1 ? decodeMarked(data) : undefined
  return form === BYTES_LIST ? readByteArrays(new ByteReader(data), count) : undefined
}

function decodeJson(messages: Messages): unknown[] | undefined {
  const values = messages.parsed ?? parse(textIn(messages.data))
  if (!Array.isArray(values) || values.length !== messages.count) return undefined
  return (messages.form === MARKED_VALUES ? revived(values, []) : values) as unknown[] | undefined
}

function textIn(data: Uint8Array | string): string {
  if (typeof data === 'string') return data
  return (Buffer.isBuffer(data) ? data : Buffer.from(data)).toString()
}

/** A single value. Undefined is encoded as an empty array. */
export function encodeOne(value: unknown): { readonly form: number; readonly data: Uint8Array } {
  if (value === undefined) return { form: JSON_VALUES, data: Buffer.from('[]') }
  const encoded = encodeValue(value)
  if (encoded.form !== JSON_VALUES) return encoded
  return { form: JSON_VALUES, data: Buffer.from(`[${encoded.text}]`) }
}

export function decodeOne({ form, data, value }: Content): unknown {
  if (form === PARSED) return value
  return decodeValues({ form, data, count: 1 })?.at(0)
}

/** The value as another process would get it. @throws HearsayError ERR_DATA */
export function copyValue(value: unknown): unknown {
  return decodeOne(encodeOne(value))
}

function decodeMarked(data: Uint8Array): unknown[] | undefined {
  const reader = new ByteReader(data)
  const text = reader.text(data.length)
  const attached = readByteArrays(reader, reader.count(1))
  const value = attached && revived(parse(text), attached)
  return value === undefined ? undefined : [value]
}

function readByteArrays(reader: ByteReader, count: number): Uint8Array[] | undefined {
  const all: Uint8Array[] = []
  while (all.length < count && !reader.failed) all.push(copyOf(reader.bytes(reader.left)))
  return reader.failed ? undefined : all
}

/** The copy has an ArrayBuffer of its own, so that the application may use or transfer `buffer`. */
function copyOf(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes)
}

/** Freezes values that several listeners share, so that a write to one shows up in development. */
export const share =
  process.env['NODE_ENV'] === 'production' ? (value: unknown): unknown => value : frozen

export function frozen(value: unknown): unknown {
  const isOpen = typeof value === 'object' && value !== null && !Object.isFrozen(value)
  if (!isOpen || value instanceof Uint8Array) return value
  for (const each of Object.values(value)) frozen(each)
  return Object.freeze(value)
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** Returns undefined for a value that is nested too deeply. */
function revived(value: unknown, attached: readonly Uint8Array[]): unknown {
  try {
    return revive(value, attached)
  } catch {
    return undefined
  }
}

/** Replaces the marks in place. A reviver would make `JSON.parse` several times slower. */
function revive(value: unknown, attached: readonly Uint8Array[]): unknown {
  if (typeof value === 'string') return isMarked(value) ? unmark(value, attached) : value
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((each) => revive(each, attached))
  const fields = value as Record<string, unknown>
  for (const key in fields) {
    const each = fields[key]
    const restored = revive(each, attached)
    if (restored !== each) fields[key] = restored
  }
  return value
}

function isMarked(text: string): boolean {
  return text.length > 0 && text.charCodeAt(0) === 0
}

function unmark(text: string, attached: readonly Uint8Array[]): unknown {
  const rest = text.slice(2)
  if (text[1] === MARK) return text.slice(1)
  if (text[1] === 'd') return new Date(rest === '' ? Number.NaN : Number(rest))
  if (text[1] === 'f') return Number(rest)
  if (text[1] === 'n') return /^-?\d+$/.test(rest) ? BigInt(rest) : undefined
  return attached[Number(text.slice(1))]
}

/** Whether plain JSON is known to preserve the value. Cheaper than a replacer for `JSON.stringify`. */
function isPlain(value: unknown, anyNumber: boolean): boolean {
  try {
    return isPlainAt(value, 0, anyNumber)
  } catch {
    // Once more, to say where the reason is.
    return isPlainAt(value, 0, anyNumber, [])
  }
}

/** @param path the keys that lead to the value; undefined: nobody needs them yet */
function isPlainAt(value: unknown, depth: number, anyNumber: boolean, path?: string[]): boolean {
  if (typeof value === 'string') return !isMarked(value)
  if (typeof value === 'bigint') return false
  if (typeof value === 'function' || typeof value === 'symbol') throw notData(value, path)
  // JSON would turn these into null.
  if (isNotFinite(value)) {
    if (anyNumber) return false
    throw notData(value, path)
  }
  if (typeof value !== 'object' || value === null) return true
  if (depth > MAX_DEPTH) throw notData(value, path)
  if (!isOrdinary(value)) {
    if (value instanceof Date || value instanceof Uint8Array) return false
    if (ArrayBuffer.isView(value) || emptied.some((each) => value instanceof each)) {
      throw notData(value, path)
    }
  }
  // `mark` looks at what it returns, so that it is called only once.
  if (hasToJson(value)) return false
  let plain = true
  if (Array.isArray(value) && path === undefined) {
    for (const each of value) if (!isPlainAt(each, depth + 1, anyNumber, path)) plain = false
    return plain
  }
  let isEmpty = true
  for (const key in value) {
    isEmpty = false
    path?.push(key)
    const each: unknown = (value as Record<string, unknown>)[key]
    if (!isPlainAt(each, depth + 1, anyNumber, path)) plain = false
    path?.pop()
  }
  if ((isEmpty || !isOrdinary(value)) && hidesContent(value)) throw notData(value, path, HIDDEN)
  return plain
}

/** Whether JSON would miss what the object holds: it is an iterator, or has methods and no fields. */
function hidesContent(value: object): boolean {
  if (Array.isArray(value) || types.isBoxedPrimitive(value)) return false
  if (Symbol.asyncIterator in value) return true
  if (Object.keys(value).length > 0) return false
  if (Symbol.iterator in value) return true
  // The last prototype is `Object.prototype`, perhaps that of another realm, as in Jest.
  let prototype = Object.getPrototypeOf(value) as object | null
  while (prototype !== null) {
    const next = Object.getPrototypeOf(prototype) as object | null
    if (next !== null && Reflect.ownKeys(prototype).some((key) => key !== 'constructor'))
      return true
    prototype = next
  }
  return false
}

/** An array or a plain object, as most are: what else it may be need not be asked. */
function isOrdinary(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === Array.prototype
}

/** What `mark` has replaced in a value. */
interface Marks {
  readonly attached: Uint8Array[]
  count: number
  readonly anyNumber: boolean
}

/** A copy in which JSON can hold everything. Like JSON, it calls `toJSON` once for each key. */
function mark(given: unknown, key: string | number, marks: Marks): unknown {
  const value = hasToJson(given) && !isBeyondJson(given) ? given.toJSON(String(key)) : given
  if (isBeyondJson(value) || (marks.anyNumber && isNotFinite(value))) {
    marks.count++
    return MARK + markOf(value, marks.attached)
  }
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((each, index) => mark(each, index, marks))
  if (!isOrdinary(value) && types.isBoxedPrimitive(value)) return value
  const copy: Record<string, unknown> = { ...value }
  for (const name in copy) {
    const each = copy[name]
    // JSON leaves functions out, but would call one that is named `toJSON`.
    const marked = typeof each === 'function' ? undefined : mark(each, name, marks)
    if (marked !== each) copy[name] = marked
  }
  return copy
}

function isBeyondJson(value: unknown): value is string | bigint | Date | Uint8Array {
  if (typeof value === 'string') return isMarked(value)
  return typeof value === 'bigint' || value instanceof Date || value instanceof Uint8Array
}

function isNotFinite(value: unknown): value is number {
  return typeof value === 'number' && !Number.isFinite(value)
}

function markOf(
  value: string | number | bigint | Date | Uint8Array,
  attached: Uint8Array[],
): string {
  if (typeof value === 'string') return value
  if (typeof value === 'number') return `f${value}`
  if (typeof value === 'bigint') return `n${value}`
  if (value instanceof Uint8Array) return `${attached.push(value) - 1}`
  const time = value.getTime()
  return `d${Number.isNaN(time) ? '' : time}`
}

function hasToJson(value: unknown): value is { toJSON(key: string): unknown } {
  return typeof value === 'object' && typeof (value as Partial<Date> | null)?.toJSON === 'function'
}

/** @param marks given if the value may need any */
function textOf(value: unknown, marks?: Marks): string {
  try {
    // Its type does not say that it returns undefined for undefined.
    const text = JSON.stringify(marks ? mark(value, '', marks) : value) as string | undefined
    if (text !== undefined) return text
  } catch (cause) {
    // A `toJSON` may throw, or return what holds itself.
    const why = messageOf(cause)
    throw new HearsayError('ERR_DATA', `The value cannot be sent: ${why}. Nothing was sent.`, cause)
  }
  throw notData(value)
}

function notData(value: unknown, path: readonly string[] = [], reason?: string): HearsayError {
  const kind = Array.isArray(value)
    ? 'Array'
    : Object.prototype.toString.call(value).slice('[object '.length, -1)
  const isTooDeep = reason === undefined && (kind === 'Object' || kind === 'Array')
  const keys = isTooDeep ? path.slice(0, 3) : path
  const where = keys.length === 0 ? 'The value' : `\`${keys.join('.').slice(0, 100)}\``
  const why = isTooDeep
    ? 'holds itself, or is nested too deeply'
    : `is ${typeof value === 'number' || value === undefined ? value : `of type ${kind}`}`
  return new HearsayError(
    'ERR_DATA',
    `${where} ${reason ?? why}, which cannot be sent. ` +
      'Send what JSON can hold, or Uint8Array, Date and bigint. Nothing was sent.',
  )
}

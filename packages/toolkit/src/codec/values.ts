import { Buffer } from 'node:buffer'
import { types } from 'node:util'
import { foreignClassOf, isBytes, isDate, ownBuffer, tagOf } from '@hearsay/memberlist/internal'
import { type Content, type Messages, PARSED } from '@hearsay/memberlist/links'
import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'
import { HearsayError, messageOf } from '../common/errors.ts'
import {
  isCarried,
  isPerformanceRecord,
  isRawJson,
  type Note,
  noteOf,
  withBuiltIns,
} from './built-ins.ts'

// How the application's values are encoded. Each batch of messages has one of these forms:
//
//   0  a JSON array of `count` values
//   1  one Uint8Array
//   2  one value: JSON text, then the number of attached byte arrays as a uint, then each array
//      with its length. In the text, a marker string replaces each value that JSON cannot represent:
//        "\0" and an index            an attached byte array
//        "\0d" and milliseconds       a Date
//        "\0n" and digits             a bigint
//        "\0f" and the number's name  NaN or an infinity
//      An application's string that begins with \0 is escaped with a second \0.
//      If the value has a URL or a Temporal type, a second JSON text follows: see `built-ins.ts`.
//   3  `count` Uint8Arrays, each with its length
//   4  a JSON array of `count` values, marked as in form 2, but without bytes

export const JSON_VALUES = 0
export const BYTES = 1
export const MARKED_JSON = 2
export const BYTES_LIST = 3
const MARKED_VALUES = 4

/** An encoded value that is ready to be sent. */
export type Encoded =
  | { readonly form: typeof JSON_VALUES; readonly text: string }
  | { readonly form: typeof BYTES | typeof MARKED_JSON; readonly data: Uint8Array }

/**
 * An encoded value that can be added to a batch of messages. In the form `BYTES`, `data` is the
 * application's own array, not a copy.
 */
export type Piece = Encoded | { readonly form: typeof MARKED_VALUES; readonly text: string }

/** The maximum nesting depth. A deeper value probably has a circular reference. */
const MAX_DEPTH = 1_000
const MARK = '\0'
const HIDDEN = 'is an iterator, or an instance without public fields or toJSON'
/** `JSON.stringify` would turn instances of these classes into empty objects. */
const emptied = [Map, Set, WeakMap, WeakSet, Promise, RegExp, Error, ArrayBuffer]

/**
 * @param anyNumber whether to encode NaN and the infinities instead of rejecting them
 * @throws HearsayError ERR_DATA if the value cannot be sent. The message names the offending field.
 */
export function encodeValue(value: unknown, anyNumber = false): Encoded {
  const piece = encodePiece(value, anyNumber)
  if (piece.form === BYTES) return { form: BYTES, data: new Uint8Array(piece.data) }
  return piece.form === MARKED_VALUES ? withAttachments(piece.text, [], []) : piece
}

/** @throws HearsayError ERR_DATA */
export function encodePiece(value: unknown, anyNumber = false): Piece {
  if (isBytes(value)) return { form: BYTES, data: value }
  if (isPlain(value, anyNumber)) return { form: JSON_VALUES, text: textOf(value) }
  const { text, marks } = markedText(value, anyNumber)
  const { attached, notes, count } = marks
  if (attached.length > 0 || notes.length > 0) return withAttachments(text, attached, notes)
  return { form: count === 0 ? JSON_VALUES : MARKED_VALUES, text }
}

/**
 * Whether the value needs no marks. A `URL` or a Temporal value then has its text in the JSON.
 * @throws HearsayError ERR_DATA
 */
export function fitsJson(value: unknown): boolean {
  return isPlain(value, false) || markedText(value, false).marks.count === 0
}

function markedText(value: unknown, anyNumber: boolean): { text: string; marks: Marks } {
  const marks: Marks = { attached: [], notes: [], path: [], count: 0, anyNumber }
  return { text: textOf(value, marks), marks }
}

function withAttachments(
  text: string,
  attached: readonly Uint8Array[],
  notes: readonly Note[],
): Encoded {
  const writer = new ByteWriter(text.length + 64)
  writer.text(text)
  writer.uint(attached.length)
  for (const bytes of attached) writer.bytes(bytes)
  if (notes.length > 0) writer.text(JSON.stringify(notes))
  return { form: MARKED_JSON, data: writer.take() }
}

/**
 * Decodes the values of a batch of messages, in order. Returns undefined if the data is malformed.
 */
export function decodeValues(messages: Messages): unknown[] | undefined {
  const { form, count } = messages
  if (form === JSON_VALUES || form === MARKED_VALUES) return decodeJson(messages)
  const { data } = messages
  if (typeof data === 'string') return undefined
  if (form === BYTES) return count === 1 ? [ownBuffer(data)] : undefined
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

/** Encodes a single value. Undefined is encoded as an empty array. */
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

/**
 * Returns a copy of the value as another process would receive it.
 * @throws HearsayError ERR_DATA
 */
export function copyValue(value: unknown): unknown {
  return decodeOne(encodeOne(value))
}

function decodeMarked(data: Uint8Array): unknown[] | undefined {
  const reader = new ByteReader(data)
  const text = reader.text(data.length)
  const attached = readByteArrays(reader, reader.count(1))
  const notes = reader.left > 0 ? reader.text(reader.left) : undefined
  const value = attached && revived(parse(text), attached, notes)
  return value === undefined ? undefined : [value]
}

function readByteArrays(reader: ByteReader, count: number): Uint8Array[] | undefined {
  const all: Uint8Array[] = []
  while (all.length < count && !reader.failed) all.push(ownBuffer(reader.bytes(reader.left)))
  return reader.failed ? undefined : all
}

/**
 * Outside production, freezes a value that several listeners share, so that an accidental change is
 * noticed. Byte arrays cannot be frozen, and stay writable.
 */
export const share =
  process.env['NODE_ENV'] === 'production' ? (value: unknown): unknown => value : frozen

export function frozen(value: unknown): unknown {
  const isOpen = typeof value === 'object' && value !== null && !Object.isFrozen(value)
  if (!isOpen || isBytes(value)) return value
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

/**
 * Calls `revive`, and returns undefined if the notes are malformed, or if the value is nested so
 * deeply that the stack overflows.
 */
function revived(value: unknown, attached: readonly Uint8Array[], notes?: string): unknown {
  try {
    const whole = revive(value, attached)
    return notes === undefined ? whole : withBuiltIns(whole, JSON.parse(notes) as Note[])
  } catch {
    return undefined
  }
}

/**
 * Replaces the marker strings in parsed JSON with the dates, bigints and bytes that they stand for.
 * Passing a reviver to `JSON.parse` would be several times slower.
 */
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
    // Repeat the check while tracking the path, so that the error names the offending field.
    return isPlainAt(value, 0, anyNumber, [])
  }
}

/**
 * @param path the keys that lead to the value, or undefined on the fast first pass, which does not
 * track them
 */
function isPlainAt(value: unknown, depth: number, anyNumber: boolean, path?: string[]): boolean {
  if (typeof value === 'string') return !isMarked(value)
  if (typeof value === 'bigint') return false
  if (typeof value === 'function' || typeof value === 'symbol') throw notData(value, path)
  // `JSON.stringify` would turn NaN and the infinities into null.
  if (isNotFinite(value)) {
    if (anyNumber) return false
    throw notData(value, path)
  }
  if (typeof value !== 'object' || value === null) return true
  if (depth > MAX_DEPTH) throw notData(value, path)
  if (!isOrdinary(value)) {
    if (isDate(value) || isBytes(value)) return false
    if (ArrayBuffer.isView(value) || isEmptied(value) || isPerformanceRecord(value)) {
      throw notData(value, path)
    }
    if (isRawJson(value)) throw notData(value, path, 'is raw JSON')
    if (types.isBoxedPrimitive(value) && !hasToJson(value)) {
      return isPlainAt(value.valueOf(), depth, anyNumber, path)
    }
  }
  // Do not call `toJSON` to inspect its result here. `mark` calls it later, and it should run only
  // once.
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

function isEmptied(value: object): boolean {
  // A class that only borrows the tag, such as MobX's map, can keep its content with `toJSON`.
  const name = foreignClassOf(value) ?? (hasToJson(value) ? undefined : tagOf(value))
  return emptied.some((each) => value instanceof each || each.name === name)
}

/**
 * Whether JSON would lose the object's content. That is the case for any async iterable, and for an
 * object that has no enumerable fields but is iterable, has a tag, or inherits methods from a class.
 */
function hidesContent(value: object): boolean {
  if (Array.isArray(value)) return false
  if (Symbol.asyncIterator in value) return true
  if (Object.keys(value).length > 0) return false
  if (Symbol.iterator in value || Symbol.toStringTag in value) return true
  // Look for methods along the prototype chain. Skip the last prototype, which is
  // `Object.prototype`, possibly that of another realm, as in Jest.
  let prototype = Object.getPrototypeOf(value) as object | null
  while (prototype !== null) {
    const next = Object.getPrototypeOf(prototype) as object | null
    if (next !== null && Reflect.ownKeys(prototype).some((key) => key !== 'constructor'))
      return true
    prototype = next
  }
  return false
}

/**
 * Whether the value is an array or a plain object. This common case can skip the checks for special
 * classes.
 */
function isOrdinary(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === Array.prototype
}

/**
 * The state of one `mark` pass: the byte arrays it has extracted, its notes on built-in values, and
 * how many markers it has written.
 */
interface Marks {
  readonly attached: Uint8Array[]
  readonly notes: Note[]
  /** The keys that lead to the current value. */
  readonly path: (string | number)[]
  count: number
  readonly anyNumber: boolean
}

/**
 * Copies a value, replacing everything that JSON cannot represent with a marker string. Like
 * `JSON.stringify`, it calls `toJSON` once for each key.
 */
function mark(given: unknown, key: string | number, marks: Marks): unknown {
  const isConverted = hasToJson(given) && !isBeyondJson(given) && !isCarried(given)
  const value = isConverted ? given.toJSON(String(key)) : given
  if (isBeyondJson(value) || (marks.anyNumber && isNotFinite(value))) {
    marks.count++
    return MARK + markOf(value, marks.attached)
  }
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((each, index) => markField(each, index, marks))
  if (!isOrdinary(value)) {
    if (types.isBoxedPrimitive(value)) return mark(value.valueOf(), key, marks)
    if (isCarried(value)) {
      marks.notes.push(noteOf(value, marks.path))
      return value.toString()
    }
  }
  const copy: Record<string, unknown> = { ...value }
  for (const name in copy) {
    const each = copy[name]
    // Drop functions here. `JSON.stringify` omits them too, but would call one named `toJSON`.
    const marked = typeof each === 'function' ? undefined : markField(each, name, marks)
    if (marked !== each) copy[name] = marked
  }
  return copy
}

function markField(value: unknown, key: string | number, marks: Marks): unknown {
  marks.path.push(key)
  const marked = mark(value, key, marks)
  marks.path.pop()
  return marked
}

function isBeyondJson(value: unknown): value is string | bigint | Date | Uint8Array {
  if (typeof value === 'string') return isMarked(value)
  return typeof value === 'bigint' || isDate(value) || isBytes(value)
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
  if (isBytes(value)) return `${attached.push(value) - 1}`
  const time = value.getTime()
  return `d${Number.isNaN(time) ? '' : time}`
}

export function hasToJson(value: unknown): value is { toJSON(key?: string): unknown } {
  // oxlint-disable-next-line typescript/no-unnecessary-type-assertion -- `object` has no `toJSON`.
  return typeof value === 'object' && typeof (value as Partial<Date> | null)?.toJSON === 'function'
}

/** @param marks must be passed if the value may contain something that JSON cannot represent */
function textOf(value: unknown, marks?: Marks): string {
  try {
    // `JSON.stringify(undefined)` returns undefined, although its declared type is string.
    const text = JSON.stringify(marks ? mark(value, '', marks) : value) as string | undefined
    if (text !== undefined) return text
  } catch (cause) {
    // A `toJSON` method may throw, or return a circular structure.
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
    ? 'contains itself, or is nested too deeply'
    : `is ${typeof value === 'number' || value === undefined ? value : `of type ${kind}`}`
  return new HearsayError(
    'ERR_DATA',
    `${where} ${reason ?? why}, which cannot be sent. ` +
      'Only JSON values, Uint8Array, Date, bigint, URL and the Temporal types are supported. Nothing was sent.',
  )
}

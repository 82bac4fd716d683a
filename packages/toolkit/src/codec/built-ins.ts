import { PerformanceEntry, performance } from 'node:perf_hooks'
import { isDeepStrictEqual } from 'node:util'
import { isBytes, tagOf } from '@hearsay/memberlist/internal'

// `URL` and the Temporal types have a `toJSON` method, so JSON turns them into strings. We send that
// string, which is all that 0.16 reads, and beside the JSON a note that says how to restore the
// value.

/**
 * The keys that lead to a string, the name of its type, and the constructor's arguments if the
 * string alone would not restore the value.
 */
export type Note = readonly [path: readonly string[], type: string, ...parts: unknown[]]

type Fields = Readonly<Record<string, unknown>>

interface Carried extends Fields {
  readonly [Symbol.toStringTag]: string
  toString(): string
}

interface BuiltIn {
  partsOf?(value: Fields): unknown[]
  restore(text: string, parts: readonly unknown[]): unknown
}

interface TemporalClass {
  new (...parts: readonly unknown[]): unknown
  from(text: string): unknown
}

const TEMPORAL = 'Temporal.'
const UNITS = [
  ...['years', 'months', 'weeks', 'days', 'hours', 'minutes', 'seconds'],
  ...['milliseconds', 'microseconds', 'nanoseconds'],
]

/** Looks the class up at each call, because a program may install a polyfill after our import. */
function temporal(name: string): TemporalClass {
  return (globalThis as unknown as { Temporal: Record<string, TemporalClass> }).Temporal[name]
}

const parsed = (name: string): [string, BuiltIn] => [
  TEMPORAL + name,
  { restore: (text) => temporal(name).from(text) },
]

/** By `Symbol.toStringTag`, which is the same in every realm and polyfill. */
const carried = new Map<unknown, BuiltIn>([
  ['URL', { restore: (text) => new URL(text) }],
  ...['Instant', 'PlainDate', 'PlainTime', 'PlainDateTime'].map(parsed),
  ...['PlainYearMonth', 'PlainMonthDay'].map(parsed),
  [
    `${TEMPORAL}Duration`,
    {
      // The text turns 1,500 milliseconds into 1 second and 500 milliseconds.
      partsOf: (value) => UNITS.map((unit) => value[unit]),
      restore: (_, parts) => new (temporal('Duration'))(...parts),
    },
  ],
  [
    `${TEMPORAL}ZonedDateTime`,
    {
      // A host with other time zone rules would refuse the offset in the text.
      partsOf: (value) => [
        String(value['epochNanoseconds']),
        value['timeZoneId'],
        value['calendarId'],
      ],
      restore: (_, [time, ...rest]) =>
        new (temporal('ZonedDateTime'))(BigInt(time as string), ...rest),
    },
  ],
])

/**
 * Whether the value is a `URL` or of a Temporal type, and the application has given neither the
 * value nor its subclass a `toJSON` method of its own.
 */
export function isCarried(value: unknown): value is Carried {
  if (!carried.has(tagOf(value))) return false
  let owner = value as object | null
  while (owner !== null && !Object.hasOwn(owner, 'toJSON')) {
    owner = Object.getPrototypeOf(owner) as object | null
  }
  return owner !== null && Object.hasOwn(owner, Symbol.toStringTag)
}

/** Whether the value is one of the other globals with a `toJSON` method, which we cannot restore. */
export function isPerformanceRecord(value: object): boolean {
  return value instanceof PerformanceEntry || value === performance
}

export function isRawJson(value: object): value is { readonly rawJSON: string } {
  return (JSON as JSON & { isRawJSON(value: unknown): boolean }).isRawJSON(value)
}

export function noteOf(value: Carried, path: readonly (string | number)[]): Note {
  const type = value[Symbol.toStringTag]
  return [path.map(String), type, ...(carried.get(type)?.partsOf?.(value) ?? [])]
}

/**
 * Replaces the strings that the notes name with the values that they stand for.
 * @throws if the notes are malformed
 */
export function withBuiltIns(value: unknown, notes: readonly Note[]): unknown {
  const root = { value }
  for (const [path, type, ...parts] of notes) {
    let holder: Record<string, unknown> = root
    let key = 'value'
    for (const next of path) {
      holder = holder[key] as Record<string, unknown>
      key = next
      if (!Object.hasOwn(holder, key)) throw new Error('The path leads out of the value.')
    }
    const text = holder[key]
    if (typeof text !== 'string') throw new Error('The path does not lead to a string.')
    try {
      holder[key] = carried.get(type)?.restore(text, parts) ?? text
    } catch {
      // This runtime has no Temporal, or lacks the time zone, so the text has to do.
    }
  }
  return root.value
}

/** Compares two decoded values. For `isDeepStrictEqual`, all values of a Temporal type are equal. */
export function isSameValue(one: unknown, other: unknown): boolean {
  return isDeepStrictEqual(one, other) && hasSameTexts(one, other)
}

function hasSameTexts(one: unknown, other: unknown): boolean {
  if (typeof one !== 'object' || one === null || isBytes(one)) return true
  if (isCarried(one)) return one.toString() === String(other)
  return Object.entries(one).every(([key, each]) => hasSameTexts(each, (other as Fields)[key]))
}

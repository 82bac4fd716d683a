import { Buffer } from 'node:buffer'

/** A binary payload. `form` is a number that tells the application how the bytes are encoded. */
export interface Bytes {
  readonly form: number
  readonly data: Uint8Array
}

/**
 * The payload of an outgoing request or response. A string is the JSON text of one value, and
 * `form` is then ignored. The JSON values of one frame are sent as one array, and parsed together.
 */
export interface OutgoingContent {
  readonly form: number
  readonly data: Uint8Array | string
}

/** A received payload. It is in `value` if `form` is `PARSED`, and otherwise in `data`. */
export interface Content extends Bytes {
  readonly value?: unknown
}

/** The `form` of a payload whose bytes are a JSON array. */
export const JSON_ARRAY = 0
export const PARSED = -1
export const NO_BYTES = new Uint8Array(0)

/** Converts a payload to bytes, for applications that read bytes. */
export function toBytes({ form, data, value }: OutgoingContent & Pick<Content, 'value'>): Bytes {
  if (form === PARSED) return { form: JSON_ARRAY, data: Buffer.from(arrayText(value)) }
  return typeof data === 'string'
    ? { form: JSON_ARRAY, data: Buffer.from(`[${data}]`) }
    : { form, data }
}

function arrayText(value: unknown): string {
  try {
    return JSON.stringify([value])
  } catch {
    // A value from a peer can be nested too deeply for `JSON.stringify`.
    return '[]'
  }
}

/**
 * Parses the bytes from `start` as a JSON array of `length` values. Returns undefined otherwise.
 */
export function parseArray(
  bytes: Uint8Array,
  start: number,
  length: number,
): unknown[] | undefined {
  const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes)
  try {
    const values: unknown = JSON.parse(buffer.toString('utf8', start))
    return Array.isArray(values) && values.length === length ? values : undefined
  } catch {
    return undefined
  }
}

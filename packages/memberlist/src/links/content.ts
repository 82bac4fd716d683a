import { Buffer } from 'node:buffer'

/** Bytes, and a number that tells the application how to read them. */
export interface Bytes {
  readonly form: number
  readonly data: Uint8Array
}

/**
 * The data of a request or response that is to be sent. A string is the JSON text of one value, and
 * the form is then ignored. Such values travel in one array and are parsed together.
 */
export interface OutgoingContent {
  readonly form: number
  readonly data: Uint8Array | string
}

/** With the form `PARSED` the content is `value`, and with any other it is `data`. */
export interface Content extends Bytes {
  readonly value?: unknown
}

/** The form of bytes that hold a JSON array. */
export const JSON_ARRAY = 0
export const PARSED = -1
export const NO_BYTES = new Uint8Array(0)

/** For peers before version 3, and for applications that read bytes. */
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
    // A peer can send what is nested too deeply to be written again.
    return '[]'
  }
}

/** Returns undefined unless the bytes from `start` on are a JSON array of that length. */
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

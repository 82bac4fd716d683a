import { isDate, tagOf } from '@hearsay/memberlist/internal'
import { isCarried, isRawJson } from '../../codec/built-ins.ts'
import { hasToJson } from '../../codec/values.ts'

/**
 * Converts a value as JSON would, but keeps bytes, dates, URLs and the Temporal types. The libraries
 * that we adapt pass on any value that the application gives them.
 */
export function asJson(value: unknown): unknown {
  if (typeof value === 'function' || typeof value === 'symbol') return undefined
  if (typeof value === 'number') return Number.isFinite(value) ? value : null
  if (typeof value !== 'object' || value === null) return value
  if (tagOf(value) === 'ArrayBuffer') return new Uint8Array(value as ArrayBuffer)
  if (ArrayBuffer.isView(value)) {
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
  }
  if (isDate(value) && !Number.isNaN(value.getTime())) return value
  if (isCarried(value)) return value
  if (hasToJson(value)) return asJson(value.toJSON())
  if (isRawJson(value)) return JSON.parse(value.rawJSON)
  if (Array.isArray(value)) return value.map((each) => asJson(each) ?? null)
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, asJson(each)]))
}

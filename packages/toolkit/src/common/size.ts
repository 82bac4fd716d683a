import { foreignClassOf } from '@hearsay/memberlist/internal'
import { isCarried } from '../codec/built-ins.ts'

/** Matches characters beyond Latin-1. V8 stores a string without them in one byte per character. */
const WIDE = /[\u0100-\uffff]/
/**
 * Field names up to this length are not counted, since objects of one shape share them. Longer
 * names are probably data.
 */
const FIELD_NAME_LENGTH = 16

/** Estimates the memory that a decoded value uses, in bytes. Circular references are allowed. */
export function sizeOf(value: unknown): number {
  if (!isObject(value)) return ownSize(value)
  let bytes = 0
  const objects = new Set([value])
  for (const each of objects) {
    bytes += ownSize(each)
    for (const part of partsOf(each)) {
      if (isObject(part)) objects.add(part)
      else bytes += ownSize(part)
    }
  }
  return bytes
}

/**
 * Copies a name that hearsay keeps. V8 stores a part of a string as a view, so an id that was cut
 * out of a request would keep the whole request in memory, without being counted.
 */
export function ownCopy(name: string): string {
  return typeof name === 'string' ? ` ${name}`.slice(1) : name
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

function isBinary(value: unknown): value is ArrayBuffer | ArrayBufferView {
  return (
    ArrayBuffer.isView(value) ||
    value instanceof ArrayBuffer ||
    foreignClassOf(value) === 'ArrayBuffer'
  )
}

function ownSize(value: unknown): number {
  if (typeof value === 'string') return 24 + (WIDE.test(value) ? 2 : 1) * value.length
  if (isBinary(value)) return 128 + value.byteLength
  return isObject(value) ? 48 : 16
}

function partsOf(value: object): Iterable<unknown> {
  if (isBinary(value)) return []
  if (value instanceof Map || value instanceof Set || Array.isArray(value)) return value
  if (isCarried(value)) return [value.toString()]
  const foreign = foreignClassOf(value)
  if (foreign === 'Map' || foreign === 'Set') return value as Iterable<unknown>
  const longNames = Object.keys(value).filter((name) => name.length > FIELD_NAME_LENGTH)
  return (Object.values(value) as unknown[]).concat(longNames)
}

import { shown } from '@hearsay/memberlist/internal'
import { linkLimits } from '@hearsay/memberlist/links'
import { encodeOne } from '../codec/values.ts'
import { HearsayError } from './errors.ts'

// Argument validation for the public API, so that a mistake is reported by the call that made it.

/** Names with this prefix are reserved for hearsay. */
export const RESERVED = 'hearsay:'
/** The maximum encoded size of one presence entry: its key and its metadata. */
const MAX_TRACKED_BYTES = 8_192

/** Validates a presence entry. Its size is limited because it is replicated to other processes. */
export function checkTracked(key: string, meta: unknown): void {
  const { length } = encodeOne({ key, meta }).data
  if (length <= MAX_TRACKED_BYTES) return
  throw new HearsayError(
    'ERR_TOO_LARGE',
    `The presence key and its metadata have ${length} bytes. The limit is ${MAX_TRACKED_BYTES}, because every process stores them.`,
  )
}

/**
 * Rejects the durations and signals that `calls` lets pass: negative numbers, and null. A timeout of
 * null would expire immediately.
 */
export function checkTiming(what: string, options: object): void {
  for (const name in options) {
    if (name !== 'signal' && !name.endsWith('Ms')) continue
    const given: unknown = Reflect.get(options, name)
    if (given === null) {
      throw new HearsayError('ERR_CONFIG', `The option ${name} of ${what} cannot be null.`)
    }
    if (typeof given === 'number' && given < 0) {
      const text = `The option ${name} of ${what} cannot be negative, but it is ${given}.`
      throw new HearsayError('ERR_CONFIG', text)
    }
  }
}

/** Rejects keys that are not strings. Otherwise `undefined` would be accepted as a key. */
export function checkKey(key: unknown): void {
  if (typeof key === 'string') return
  throw new HearsayError('ERR_CONFIG', `A key must be text, not: ${shown(key)}`)
}

/**
 * Whether the text is short enough for a name. A UTF-16 code unit needs at most three bytes in
 * UTF-8, so short names skip the byte count.
 */
export function fitsName(text: string): boolean {
  return 3 * text.length <= linkLimits.nameBytes || Buffer.byteLength(text) <= linkLimits.nameBytes
}

export function checkName(name: unknown): void {
  const isText = typeof name === 'string' && name !== ''
  if (!isText || !fitsName(name)) {
    throw new HearsayError(
      'ERR_NAME',
      `A name must be text of 1 to ${linkLimits.nameBytes} bytes, not: ${shown(name, "'")}`,
    )
  }
  if (name.startsWith(RESERVED)) {
    throw new HearsayError(
      'ERR_NAME',
      `Names that begin with ${RESERVED} are reserved for hearsay.`,
    )
  }
}

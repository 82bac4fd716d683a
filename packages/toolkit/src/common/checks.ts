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
  checkKey(key)
  const { length } = encodeOne({ key, meta }).data
  if (length <= MAX_TRACKED_BYTES) return
  throw new HearsayError(
    'ERR_TOO_LARGE',
    `The presence key and its metadata have ${length} bytes. The limit is ${MAX_TRACKED_BYTES}, because every process stores them.`,
  )
}

/**
 * Rejects unknown options, and invalid durations and signals. Without this check, a misspelt option
 * would be ignored silently: a value that is set with a misspelt `ttlMs` would never expire. A
 * timeout that is a string or NaN would expire immediately.
 */
export function checkOptionsOf(what: string, options: object, ...known: readonly string[]): void {
  const refuse = (text: string): never => {
    throw new HearsayError('ERR_CONFIG', `${what} ${text}`)
  }
  for (const name of Object.keys(options)) {
    const given = (options as Record<string, unknown>)[name]
    if (!known.includes(name))
      refuse(`has no option "${name}"; its options are ${known.join(', ')}.`)
    if (given === undefined) continue
    if (name.endsWith('Ms') && typeof given === 'number' && given < 0) {
      const text = `The option ${name} of ${what} cannot be negative, but it is ${given}.`
      throw new HearsayError('ERR_CONFIG', text)
    }
    if (name.endsWith('Ms') && !(typeof given === 'number' && given >= 0)) {
      refuse(`takes ${name} as a number of milliseconds, not: ${shown(given, "'")}`)
    }
    if (name === 'signal' && !(given instanceof EventTarget)) {
      refuse('takes the signal of an AbortController as `signal`.')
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

/**
 * @throws HearsayError ERR_CONFIG if the caller passed a plain value instead of an options object
 */
export function checkIsOptions(what: string, options: unknown, example: string): void {
  if (typeof options === 'object' || options === undefined) return
  const text = `${what} takes options such as ${example}, not a ${typeof options}.`
  throw new HearsayError('ERR_CONFIG', text)
}

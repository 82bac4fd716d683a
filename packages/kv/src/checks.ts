import { Buffer } from 'node:buffer'
import { shown, shownData } from '@hearsay/memberlist/internal'
import { KvError } from './errors.ts'
import { kvLimits } from './limits.ts'
import { MAX_MS } from './replica/write.ts'
import type { WriteOptions } from './store.ts'

const DEFAULT_TIMEOUT_MS = 2_000

export function checkKey(key: string): void {
  const bytes = typeof key === 'string' ? Buffer.byteLength(key) : 0
  if (bytes >= 1 && bytes <= kvLimits.keyBytes && key.isWellFormed()) return
  const what =
    bytes === 0
      ? 'The key is empty.'
      : bytes > kvLimits.keyBytes
        ? `The key has ${bytes} bytes of UTF-8.`
        : 'The key is not well-formed Unicode.'
  throw new KvError('ERR_KV_KEY', `${what} A key is 1 to ${kvLimits.keyBytes} bytes of UTF-8.`, {
    bytes,
    limit: kvLimits.keyBytes,
  })
}

export function checkPrefix(prefix: string): void {
  if (prefix !== '') checkKey(prefix)
}

/**
 * Returns the bytes of a value, with a string encoded as UTF-8. Throws if the value is too large.
 */
export function valueBytes(value: Uint8Array | string): Uint8Array {
  const bytes = typeof value === 'string' ? Buffer.from(value) : value
  if (bytes.length <= kvLimits.valueBytes) return bytes
  throw new KvError(
    'ERR_KV_TOO_LARGE',
    `The value has ${bytes.length} bytes; the limit is ${kvLimits.valueBytes} (16 MiB).`,
    { bytes: bytes.length, limit: kvLimits.valueBytes },
  )
}

export function checkWriteOptions(options: WriteOptions) {
  const { ttlMs, expiresAt, acks = 0, timeoutMs = DEFAULT_TIMEOUT_MS, trace = false } = options
  if (ttlMs !== undefined) checkRange('ttlMs', ttlMs, 1, kvLimits.ttlMs)
  if (expiresAt !== undefined) checkRange('expiresAt', expiresAt, 1, MAX_MS)
  // The numbers in this range would be in 1970 as milliseconds, and are from 2001 to 2286 as seconds.
  if (expiresAt !== undefined && expiresAt >= 1e9 && expiresAt < 1e10) {
    throw optionError('expiresAt', expiresAt, 'in milliseconds, as from Date.now(), not in seconds')
  }
  if (ttlMs !== undefined && expiresAt !== undefined) {
    throw new KvError('ERR_KV_OPTION', 'Give a time to live or an expiry time, not both.')
  }
  checkRange('acks', acks, 0, 1_000_000)
  if (!Number.isInteger(acks)) throw optionError('acks', acks, 'a whole number of members')
  checkRange('timeoutMs', timeoutMs, 1, kvLimits.askMs)
  if (options.ifAbsent === true && options.ifVersion !== undefined) {
    throw new KvError(
      'ERR_KV_OPTION',
      'Give ifVersion or ifAbsent, not both: they exclude each other.',
    )
  }
  return { ttlMs: ttlMs ?? 0, expiresAt, acks, timeoutMs, isTraced: trace }
}

/**
 * Refuses `{ ifVersion: entry?.version }` for a key that does not exist, because that write would
 * have no condition. With `ifAbsent`, it has one.
 * @throws KvError ERR_KV_OPTION
 */
export function checkVersionGiven(options: WriteOptions): WriteOptions {
  // `keys.map(store.delete, store)` passes an index in place of the options.
  if (typeof options.ifVersion === 'string' || !('ifVersion' in Object(options))) return options
  if (options.ifVersion === undefined && options.ifAbsent === true) return options
  throw new KvError(
    'ERR_KV_OPTION',
    `ifVersion is ${options.ifVersion}, so nothing was written. To change a key that may not exist, use store.update(key, change). ` +
      'To create a key, give ifAbsent: true. To write without a condition, leave ifVersion out.',
    { name: 'ifVersion' },
  )
}

/**
 * Checks a write's `ifAbsent` or `ifVersion` against the key's current version.
 * @param version undefined if the key does not exist
 * @throws KvError ERR_KV_CONDITION
 */
export function checkCondition(
  key: string,
  version: string | undefined,
  { ifAbsent, ifVersion }: WriteOptions,
): void {
  const isMet =
    ifAbsent === true ? version === undefined : ifVersion === undefined || ifVersion === version
  if (isMet) return
  const now = version === undefined ? 'does not exist' : `has version ${version}`
  throw new KvError('ERR_KV_CONDITION', `"${key}" ${now}. Read the key again before you retry.`, {
    key,
    version,
    ifVersion: shownData(ifVersion),
  })
}

export function abortedError(key: string, version: string | undefined): KvError {
  const what =
    version === undefined ? 'Nothing was written.' : 'The key is written, and still replicates.'
  return new KvError('ERR_KV_ABORTED', `Writing "${key}" was aborted by the caller. ${what}`, {
    key,
    ...(version !== undefined && { version }),
  })
}

export function checkRange(name: string, value: number, min: number, max: number): void {
  if (Number.isFinite(value) && value >= min && value <= max) return
  throw optionError(name, value, `a number from ${min} to ${max}`)
}

function optionError(name: string, value: unknown, wanted: string): KvError {
  return new KvError('ERR_KV_OPTION', `${name} is ${shown(value, '"')}; it must be ${wanted}.`, {
    name,
    value: shownData(value),
  })
}

import { Buffer } from 'node:buffer'
import { checkKey, checkValue } from '../checks.ts'
import { KvError } from '../errors.ts'
import type { WriteOptions } from '../store.ts'

/** Like the native store, except that the example allows an empty key. */
export function checkExampleKey(key: string): void {
  if (key !== '') checkKey(key)
}

/**
 * Values are JSON strings on this wire, so they must be UTF-8. Go would replace other bytes by
 * U+FFFD.
 * @throws KvError ERR_KV_UNSUPPORTED, ERR_KV_TOO_LARGE
 */
export function checkText(value: Uint8Array): void {
  checkValue(value)
  try {
    new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value)
  } catch (error) {
    throw new KvError(
      'ERR_KV_UNSUPPORTED',
      'The value is not UTF-8 text. The wire of the Go example can carry nothing else. Encode it, for instance in base64, or use the native wire.',
      { bytes: Buffer.byteLength(value) },
      error,
    )
  }
}

/** @throws KvError ERR_KV_UNSUPPORTED: on this wire nobody confirms writes, and no key expires */
export function checkOptions({ ttlMs, expiresAt, acks = 0, trace = false }: WriteOptions): void {
  const given = {
    ttlMs: ttlMs !== undefined,
    expiresAt: expiresAt !== undefined,
    acks: acks > 0,
    trace,
  }
  const option = Object.entries(given).find(([, isGiven]) => isGiven)?.[0]
  if (option === undefined) return
  throw new KvError(
    'ERR_KV_UNSUPPORTED',
    `The wire of the Go example has no ${option}: its messages have only keys and values. Leave it out, or use the native wire.`,
    { option },
  )
}

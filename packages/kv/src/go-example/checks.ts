import { Buffer } from 'node:buffer'
import { checkKey } from '../checks.ts'
import { KvError } from '../errors.ts'
import type { WriteOptions } from '../store.ts'

/**
 * Validates a key as the native store does, except that the Go example also allows an empty key.
 */
export function checkExampleKey(key: string): void {
  if (key !== '') checkKey(key)
}

/**
 * Checks that a value is valid UTF-8. The Go example's protocol sends values as JSON strings, and
 * Go would replace invalid bytes by U+FFFD.
 * @throws KvError ERR_KV_UNSUPPORTED
 */
export function checkText(value: Uint8Array): void {
  try {
    new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value)
  } catch (error) {
    throw new KvError(
      'ERR_KV_UNSUPPORTED',
      "The value is not UTF-8 text, and the Go example's protocol carries only text. Encode it, for instance in base64, or use the native wire.",
      { bytes: Buffer.byteLength(value) },
      error,
    )
  }
}

/**
 * Rejects the options that the Go example's protocol cannot support: it has no acknowledgements and
 * no expiry.
 * @throws KvError ERR_KV_UNSUPPORTED
 */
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
    `The Go example's protocol does not support ${option}: its messages have only keys and values. Leave it out, or use the native wire.`,
    { option },
  )
}

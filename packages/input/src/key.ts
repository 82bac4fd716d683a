import { Buffer } from 'node:buffer'

/** The lengths of a key for AES-128, AES-192 and AES-256, in bytes. */
export const KEY_LENGTHS: readonly number[] = [16, 24, 32]

/**
 * Decodes a gossip key from base64 or hexadecimal, and returns undefined for any other text. The
 * caller checks the length. 32 hexadecimal digits could also be 24 bytes in base64. A random 24-byte
 * key looks like that once in 2^49, so they are read as hexadecimal.
 */
export function decodeKey(given: string): Uint8Array | undefined {
  const text = given.trim()
  if (!/^[A-Za-z0-9+/_-]*={0,2}$/.test(text)) return undefined
  const isHex = /^[0-9a-f]+$/i.test(text) && KEY_LENGTHS.includes(text.length / 2)
  return Uint8Array.from(Buffer.from(text, isHex ? 'hex' : 'base64'))
}

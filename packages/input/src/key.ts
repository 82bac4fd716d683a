import { Buffer } from 'node:buffer'

/** The lengths of a key for AES-128, AES-192 and AES-256, in bytes. */
export const KEY_LENGTHS: readonly number[] = [16, 24, 32]

/**
 * Decodes a gossip key from base64 or hexadecimal, and returns undefined for any other text. The
 * caller checks the length. A string of 32 hexadecimal digits is also valid base64 for 24 bytes. We
 * read it as hexadecimal, because only one random 24-byte key in 2^49 looks like that.
 */
export function decodeKey(given: string): Uint8Array | undefined {
  const text = given.trim()
  if (!/^[A-Za-z0-9+/_-]*={0,2}$/.test(text)) return undefined
  const isHex = /^[0-9a-f]+$/i.test(text) && KEY_LENGTHS.includes(text.length / 2)
  return Uint8Array.from(Buffer.from(text, isHex ? 'hex' : 'base64'))
}

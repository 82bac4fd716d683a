import { Buffer } from 'node:buffer'
import { MemberlistError } from '../errors.ts'

const KEY_BYTES = [16, 24, 32]

/**
 * Reads a gossip key. A string must be exact base64, because Node's decoder skips invalid
 * characters and would turn many a passphrase into a key. The error never contains the value.
 * @throws MemberlistError ERR_KEY
 */
export function keyBytes(given: Uint8Array | string, name = 'secretKey'): Uint8Array {
  if (given instanceof Uint8Array) return given
  // A key that was read from a file usually ends with a line break.
  const text = typeof given === 'string' ? given.trim() : ''
  const key = Buffer.from(text, 'base64')
  // Refuse a hexadecimal key. 32 hex digits are valid base64 too, but the agent reads them as
  // hexadecimal, so the same text would give two different keys.
  const isBase64 = key.toString('base64') === text && !/^[\da-f]+$/i.test(text)
  if (isBase64 && KEY_BYTES.includes(key.length)) return key
  throw new MemberlistError(
    'ERR_KEY',
    `${name} must be 16, 24 or 32 bytes, as a Uint8Array or in base64; \`openssl rand -base64 32\` makes such a key.`,
    { data: { name, expected: [...KEY_BYTES] } },
  )
}

import { decodeKey, KEY_LENGTHS, keyId } from '@hearsay/memberlist/internal'
import { Refusal } from './refusal.ts'

export { keyId }

const takes = '16, 24 or 32 bytes in base64 or hexadecimal (`hearsay keygen` makes one)'

export function readKey(text: string): Uint8Array {
  const bytes = decodeKey(text)
  if (bytes === undefined) {
    throw new Refusal(takes, `${text.trim().length} characters that are not base64`, 'ERR_KEY')
  }
  if (!KEY_LENGTHS.includes(bytes.length)) {
    throw new Refusal(takes, `a key of ${bytes.length} bytes`, 'ERR_KEY')
  }
  return bytes
}

export function keyText(key: Uint8Array): string {
  return Buffer.from(key).toString('base64')
}

/** Returns undefined for an invalid key. */
export function idOfKeyText(text: string): string | undefined {
  const bytes = decodeKey(text)
  return bytes && KEY_LENGTHS.includes(bytes.length) ? keyId(bytes) : undefined
}

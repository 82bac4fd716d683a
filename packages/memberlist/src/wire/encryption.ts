import { createCipheriv, createDecipheriv, randomFillSync } from 'node:crypto'
import type { Keyring } from './keyring.ts'
import { INDIRECT_PING } from './message-type.ts'
import type { RejectionReason } from './rejection.ts'

// encrypted = version u8, nonce 12, ciphertext, tag 16
//   version 1: the ciphertext is as long as the text
//   version 0: the text is padded as in PKCS#7 to a multiple of 16, by 1 to 16 bytes
//
// The cipher is AES-GCM. For a packet, the additional authenticated data is the label. For a stream,
// it is the five bytes before the encrypted data, followed by the label.

export type EncryptionVersion = 0 | 1

const NONCE_LENGTH = 12
export const TAG_LENGTH = 16
export const HEADER_LENGTH = 1 + NONCE_LENGTH
const BLOCK_LENGTH = 16

/** The maximum size that encryption adds: 29 bytes, plus up to 16 bytes of padding in version 0. */
export function encryptionOverhead(version: EncryptionVersion): number {
  return HEADER_LENGTH + TAG_LENGTH + (version === 0 ? BLOCK_LENGTH : 0)
}

export function encryptedLength(version: EncryptionVersion, length: number): number {
  return HEADER_LENGTH + length + TAG_LENGTH + paddingLength(version, length)
}

function paddingLength(version: EncryptionVersion, length: number): number {
  return version === 0 ? BLOCK_LENGTH - (length % BLOCK_LENGTH) : 0
}

/**
 * Guesses whether a packet that we cannot decrypt is encrypted or plaintext. An encrypted packet
 * starts with its version, 0 or 1, but those are also the types of the two ping messages. So we
 * look further: a ping continues with a msgpack map, and an encrypted packet with a random nonce.
 *
 * About one encrypted packet in 60 has a nonce that looks like the start of a ping. Such a packet
 * is rejected as an invalid ping, so the operator is not told about the missing key.
 */
export function looksEncrypted(bytes: Uint8Array, start: number, end: number): boolean {
  if (bytes[start] > INDIRECT_PING || end - start < encryptedLength(1, 0)) return false
  const lead = bytes[start + 1]
  if (lead === 0xde || lead === 0xdf) return false
  const isMap = lead > 0x80 && lead <= 0x8f
  return !isMap || !isTextLead(bytes[start + 2])
}

/** Whether this byte can start a msgpack string, in any of the encodings that we accept. */
function isTextLead(lead: number): boolean {
  return (lead & 0xe0) === 0xa0 || (lead >= 0xd9 && lead <= 0xdb) || (lead >= 0xc4 && lead <= 0xc6)
}

const paddings = Array.from({ length: BLOCK_LENGTH + 1 }, (_, n) => new Uint8Array(n).fill(n))

export function paddingFor(version: EncryptionVersion, length: number): Uint8Array {
  return paddings[paddingLength(version, length)]
}

/**
 * A pool of random nonces, since generating 6,000 bytes costs about as much as generating 12. Each
 * nonce is used once. As in Go, nonces are random. With counters, members that share a key would
 * use the same nonces.
 */
const nonces = new Uint8Array(512 * NONCE_LENGTH)
let nextNonce = nonces.length

/** Returns 12 random bytes. Use or copy them at once, since the pool is refilled in place. */
export function takeNonce(): Uint8Array {
  if (nextNonce === nonces.length) {
    randomFillSync(nonces)
    nextNonce = 0
  }
  const nonce = nonces.subarray(nextNonce, nextNonce + NONCE_LENGTH)
  nextNonce += NONCE_LENGTH
  return nonce
}

/**
 * Encrypts with the primary key into `target` at `offset`, which must have room for
 * `encryptedLength` bytes. Returns the position after them. Input and output must not overlap.
 */
export function encryptInto(
  keyring: Keyring,
  version: EncryptionVersion,
  text: Uint8Array,
  additional: Uint8Array,
  target: Uint8Array,
  offset: number,
): number {
  const key = keyring.prepared[0]
  if (key === undefined) throw new Error('encryption was asked for with an empty keyring')
  const nonce = takeNonce()
  const cipher = createCipheriv(key.cipher, key.secret, nonce)
  if (additional.length > 0) cipher.setAAD(additional)
  target[offset] = version
  target.set(nonce, offset + 1)
  let position = offset + HEADER_LENGTH
  target.set(cipher.update(text), position)
  position += text.length
  const padding = paddingFor(version, text.length)
  if (padding.length > 0) {
    target.set(cipher.update(padding), position)
    position += padding.length
  }
  cipher.final()
  target.set(cipher.getAuthTag(), position)
  return position + TAG_LENGTH
}

/**
 * Decrypts with the first key that works, starting with the primary key. Unlike Go, this checks the
 * padding of version 0. Invalid padding crashes a Go process.
 */
export function decrypt(
  keyring: Keyring,
  bytes: Uint8Array,
  additional: Uint8Array,
): Uint8Array | RejectionReason {
  if (bytes.length === 0) return 'empty'
  const version = bytes[0]
  if (version !== 0 && version !== 1) return 'encryption-version'
  if (keyring.size === 0) return 'no-key'
  if (bytes.length < encryptedLength(version, 0)) return 'truncated'
  const sealed = bytes.subarray(HEADER_LENGTH, bytes.length - TAG_LENGTH)
  for (const { cipher, secret } of keyring.prepared) {
    const decipher = createDecipheriv(cipher, secret, bytes.subarray(1, HEADER_LENGTH))
    if (additional.length > 0) decipher.setAAD(additional)
    decipher.setAuthTag(bytes.subarray(bytes.length - TAG_LENGTH))
    const text = decipher.update(sealed)
    try {
      decipher.final()
      return version === 1 ? text : unpad(text)
    } catch {
      // The key is wrong or the data was modified, so try the next key.
    }
  }
  return 'undecryptable'
}

function unpad(text: Uint8Array): Uint8Array | RejectionReason {
  const padding = text[text.length - 1]
  const length = text.length - padding
  if (padding < 1 || padding > BLOCK_LENGTH || length < 0) return 'padding'
  for (let index = length; index < text.length; index++) {
    if (text[index] !== padding) return 'padding'
  }
  return text.subarray(0, length)
}

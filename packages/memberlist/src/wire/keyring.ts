import { createSecretKey, type KeyObject, timingSafeEqual } from 'node:crypto'
import { MemberlistError } from '../errors.ts'
import { keyBytes } from './secret-key.ts'
import { copyBytes, ownBuffer } from './span.ts'

export type AesCipher = 'aes-128-gcm' | 'aes-192-gcm' | 'aes-256-gcm'

/** A key that has been imported into a `KeyObject` once, to save that work for each packet. */
export interface PreparedKey {
  readonly cipher: AesCipher
  readonly secret: KeyObject
}

interface Entry extends PreparedKey {
  readonly bytes: Uint8Array
}

/**
 * The keys of a cluster (Go: `Keyring`). The primary key encrypts. All keys decrypt, beginning with
 * the primary key. To rotate a key without interruption, go through all members three times: add
 * the new key everywhere, use it everywhere, then remove the old one everywhere.
 *
 * The number of keys is not limited. For a packet that was encrypted with a later key, each earlier
 * key costs one failed decryption.
 *
 * The methods also take keys in base64.
 */
export class Keyring {
  /**
   * The keys, with the primary key first. `add` appends a key, and `use` moves one to the front.
   */
  private entries: readonly Entry[] = []

  /**
   * @param keys the keys, each of 16, 24 or 32 bytes (AES-128, -192 or -256), or their base64.
   * They are copied.
   * @param primary the key to encrypt with, added if it is not in `keys`. Default: the first key.
   * @throws MemberlistError ERR_KEY: a key is invalid
   */
  constructor(
    keys: readonly (Uint8Array | string)[] = [],
    primary: Uint8Array | string | undefined = keys[0],
  ) {
    if (primary !== undefined) this.add(decoded(primary))
    for (const key of keys) this.add(decoded(key))
  }

  get size(): number {
    return this.entries.length
  }

  /** Copies of the keys, the primary key first. */
  get keys(): readonly Buffer[] {
    return this.entries.map((entry) => ownBuffer(entry.bytes))
  }

  /** A copy of the primary key. Undefined if there is no key. */
  get primary(): Buffer | undefined {
    return this.keys[0]
  }

  /** The imported keys, with the primary key first. Each change creates a new array. */
  get prepared(): readonly PreparedKey[] {
    return this.entries
  }

  has(key: Uint8Array | string): boolean {
    return this.find(key) !== undefined
  }

  /**
   * Adds a key at the end, unless it is already in the keyring. The first key that is added becomes
   * the primary key.
   * @throws MemberlistError ERR_KEY: the key does not have 16, 24 or 32 bytes
   */
  add(key: Uint8Array | string): void {
    const given = decoded(key)
    const cipher = cipherFor(given)
    if (this.has(given)) return
    const bytes = copyBytes(given)
    this.entries = [...this.entries, { cipher, secret: createSecretKey(bytes), bytes }]
  }

  /**
   * Makes a key the primary key.
   * @throws MemberlistError ERR_KEY: the key is not in the keyring
   */
  use(key: Uint8Array | string): void {
    const found = this.find(key)
    if (found === undefined) {
      throw new MemberlistError(
        'ERR_KEY',
        'This key is not in the keyring, so it cannot become the primary. ' +
          'Add it first, on every member.',
        { data: { keys: this.size } },
      )
    }
    this.entries = [found, ...this.entries.filter((entry) => entry !== found)]
  }

  /**
   * Removes a key. Does nothing if it is not there.
   * @throws MemberlistError ERR_KEY: it is the primary key
   */
  remove(key: Uint8Array | string): void {
    const found = this.find(key)
    if (found === undefined) return
    if (found === this.entries[0]) {
      throw new MemberlistError(
        'ERR_KEY',
        'The primary key cannot be removed: nothing could be encrypted. ' +
          'Make another key the primary first, on every member.',
        { data: { keys: this.size } },
      )
    }
    this.entries = this.entries.filter((entry) => entry !== found)
  }

  private find(given: Uint8Array | string): Entry | undefined {
    const key = decoded(given)
    return this.entries.find(
      (entry) => entry.bytes.length === key.length && timingSafeEqual(entry.bytes, key),
    )
  }
}

/** Objects pass unchanged, because bytes from another realm are no instance of `Uint8Array`. */
function decoded(key: Uint8Array | string): Uint8Array {
  return typeof key === 'object' && key !== null ? key : keyBytes(key, 'key')
}

function cipherFor(key: Uint8Array): AesCipher {
  switch (key.length) {
    case 16:
      return 'aes-128-gcm'
    case 24:
      return 'aes-192-gcm'
    case 32:
      return 'aes-256-gcm'
    default:
      throw new MemberlistError(
        'ERR_KEY',
        `A key of ${key.length} bytes was given; AES takes 16, 24 or 32. ` +
          'Generate one with `hearsay keygen`, and pass its base64 as a string.',
        { data: { length: key.length, expected: [16, 24, 32] } },
      )
  }
}

import { type EncryptionVersion, encryptionOverhead } from './encryption.ts'
import type { Keyring } from './keyring.ts'
import { labelOverhead } from './label.ts'

/** Not in `checksum.ts`, which loads zlib: a thread that has only links needs no checksum. */
export const CHECKSUM_LENGTH = 5

/**
 * How we protect packets and streams, and what we require of peers. The fields are read at each
 * use.
 */
export interface PacketSecurity {
  /** The cluster's label, of at most 255 bytes. It is empty if there is none. */
  label: Uint8Array
  /**
   * Set if a proxy in front of us removes labels. Incoming packets and streams must then have no
   * label. They are treated as if they had our label.
   */
  skipInboundLabelCheck: boolean
  /** The gossip keys. If the keyring is undefined or empty, nothing is encrypted. */
  keyring: Keyring | undefined
  /**
   * Whether to reject plaintext when we have a key. If false, input that we cannot decrypt is read
   * as plaintext, unless it looks encrypted.
   */
  verifyIncoming: boolean
  verifyOutgoing: boolean
  /** The encryption version: 1, or 0 for a cluster that uses protocol version 1. */
  encryptionVersion: EncryptionVersion
  /**
   * Whether to compress packets and streams. Data that compresses badly may still be sent as it is.
   */
  compression: boolean
}

export function isSealing(security: Pick<PacketSecurity, 'verifyOutgoing' | 'keyring'>): boolean {
  return security.verifyOutgoing && security.keyring !== undefined && security.keyring.size > 0
}

/** The room for messages in a packet of `maxBytes`. Unlike Go, we also allow for the checksum. */
export function messageBudget(security: PacketSecurity, maxBytes: number): number {
  const encryption = isSealing(security) ? encryptionOverhead(security.encryptionVersion) : 0
  return Math.max(0, maxBytes - labelOverhead(security.label) - encryption - CHECKSUM_LENGTH)
}
